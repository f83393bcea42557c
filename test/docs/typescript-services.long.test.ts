/** Runs the TypeScript guide's services. `verify -- servers` adds the frameworks, PM2 and releases. */
import { once } from 'node:events';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { freePort, until } from '../../src/testing/index.js';
import { collect, launch, stop } from '../compat/processes.js';
import { greetOnce } from '../drills/servers/greeter-channel.js';
import { quorate } from '../drills/servers/recipe.js';
import { guideProgram, guideProject } from '../drills/servers/recipes/node.js';
import { TestCluster } from '../support/cluster.js';
import { httpGet } from '../support/http-get.js';

const callers = {
  'node:http': (port: number) => httpGet(`http://127.0.0.1:${port}/`, { connection: 'close' }),
  'grpc-js': (port: number) => greetOnce(port, ''),
};

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.start({ members: 1 });
  await cluster.client().config.put('demo/greeter.json', { message: 'Hello' });
});
afterAll(() => cluster?.stop());

it.for(['node:http', 'grpc-js'] as const)('the %s service has at most ten lines besides its imports', (server) => {
  const lines = guideProgram(server).split('\n');
  expect(lines.filter((line) => line && !line.startsWith('import ')).length).toBeLessThanOrEqual(10);
});

it.for([
  ['node:http', 'SIGINT', false],
  ['grpc-js', 'SIGUSR2', false],
  ['node:http', 'SIGTERM', true],
] as const)('the %s service drains on %s (under quorate run: %s)', async ([server, signal, isRun]) => {
  const { registry } = cluster.client();
  const port = await freePort();
  const prefix = isRun ? `${quorate} run --service demo/greeter --id supervised --port ${port} --` : '';
  const child = launch(['sh', '-c', `exec 2>&1 ${prefix} '${process.execPath}' server.mjs`], {
    cwd: guideProject(cluster.directory, guideProgram(server)),
    env: { PATH: process.env.PATH, QUORATE_ENDPOINTS: cluster.endpoints.join(), PORT: String(port) },
  });
  onTestFinished(async () => void (await stop(child)));
  const log = collect(child.stdout);
  const view = registry.view('demo/greeter');
  onTestFinished(() => view.close());
  await view.ready();
  await until('it is registered', () => view.current.size > 0 || child.exitCode !== null);
  const id = isRun ? 'supervised' : `127.0.0.1-${port}`;
  expect(await callers[server](port).catch(log)).toBe(`Hello from ${id}`);

  const seen = new Set<string>();
  view.onChange(() => {
    for (const each of view.current.values()) seen.add(`${each.id} ${each.status}`);
  });
  child.kill(signal);
  expect(await once(child, 'exit'), log()).toEqual([0, null]);
  expect([[...seen], await registry.listInstances('demo/greeter')]).toEqual([[`${id} DRAINING`], []]);
  if (!isRun) expect(log()).toBe('');
});
