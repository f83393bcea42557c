/** A Vitest pool that runs each test file in a network namespace of its own, so that files can use the same ports. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import type { PoolRunnerInitializer } from 'vitest/node';

const name = 'own-network';

export const ownNetwork: PoolRunnerInitializer = {
  name,
  createPoolWorker({ distPath, execArgv, env }) {
    const worker = fork(path.join(distPath, 'workers/forks.js'), {
      execPath: 'unshare',
      execArgv: ['--net', process.execPath, ...execArgv],
      env,
      serialization: 'advanced',
    });
    const exited = once(worker, 'exit');
    return {
      name,
      on: (event, listener) => worker.on(event, listener),
      off: (event, listener) => worker.off(event, listener),
      send: (message) => worker.send(message),
      deserialize: (message) => message,
      start: async () => {},
      stop: async () => {
        worker.kill('SIGKILL');
        await exited;
      },
    };
  },
};
