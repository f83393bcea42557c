import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { limits } from '../../src/base/limits.js';
import { Connections } from '../../src/net/connections/connections.js';
import { Listener } from '../../src/server/listener.js';

const systemAllows = process.platform === 'linux' ? Number(readFileSync('/proc/sys/net/core/somaxconn', 'utf8')) : 0;

it.skipIf(systemAllows < limits.listenBacklog)(
  'loses no connection from a burst that arrives while the member is busy',
  async () => {
    const listener = new Listener('127.0.0.1:0', Connections.unbounded(), (socket) => socket.end('welcome'));
    await listener.open();
    const burst = 2_000;
    const client = `
      let connected = 0;
      for (let i = 0; i < ${burst}; i++)
        require('node:net').connect(${listener.port}, '127.0.0.1', () => ++connected === ${burst} && process.exit(0));
      setTimeout(() => { console.log(connected); process.exit(1); }, 10_000)`;
    // spawnSync blocks the event loop, so no connection is accepted in the meantime.
    const { status, stdout } = spawnSync(process.execPath, ['-e', client], { encoding: 'utf8' });
    expect({ status, stdout }).toEqual({ status: 0, stdout: '' });
    listener.destroy();
  },
  30_000,
);
