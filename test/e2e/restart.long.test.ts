/** `quorate run --restart` with several instances, and with a server behind a launcher. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import type { ConfigClient } from '../../src/client/index.js';
import { TestCluster } from '../support/cluster.js';
import { type RunningCommand, start } from '../support/command.js';
import { freePorts } from '../support/ports.js';
import { until } from '../support/until.js';

/** Logs when it serves. After SIGTERM it keeps its port for a moment. "fatal" also breaks every later start. */
const server = `
import { appendFileSync, existsSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
const { PHASE, PORT, QUORATE_INSTANCE } = process.env;
const note = (event) => appendFileSync(QUORATE_INSTANCE.split('/')[1] + '.log', event + ' ' + PHASE + '\\n');
if (PHASE === 'fatal') writeFileSync(PORT + '.broken', '');
if (PHASE === 'crash' || existsSync(PORT + '.broken')) { note('crash'); process.exit(9); }
process.once('SIGTERM', () => { note('down'); setTimeout(() => { note('exit'); process.exit(); }, 500); });
createServer((socket) => socket.on('error', () => {}).end()).listen(PORT, '127.0.0.1', () => note('up'));
`;

let cluster: TestCluster;
let config: ConfigClient;
const started: RunningCommand[] = [];

function events(name: string): string[] {
  const file = path.join(cluster.directory, `${name}.log`);
  return existsSync(file) ? readFileSync(file, 'utf8').trim().split('\n') : [];
}

async function runInstances(name: string, count: number, launcher = '"$0" server.mjs; true'): Promise<void> {
  await config.put(`prod/${name}/phase`, 'one');
  const options = `--service prod/${name} --address 127.0.0.1 --env prod/${name} --restart`.split(' ');
  for (const port of await freePorts(count))
    started.push(
      start(cluster, 'run', ...options, '--port', String(port), '--', 'sh', '-c', launcher, process.execPath),
    );
  await until('all are registered', () => started.every(({ errors }) => errors.includes('registered at')));
}

const reporting = (text: string) => started.filter(({ errors }) => errors.includes(text)).length;

beforeAll(async () => {
  cluster = await TestCluster.start({ members: 1 });
  config = cluster.client().config;
  writeFileSync(path.join(cluster.directory, 'server.mjs'), server);
});
afterEach(async () => {
  for (const each of started) each.signal('SIGTERM');
  await Promise.all(started.splice(0).map((each) => each.ended()));
});
afterAll(() => cluster?.stop());

const launchers = { shell: '"$0" server.mjs; true', session: 'setsid "$0" server.mjs & wait' };

it.each(Object.entries(launchers).slice(0, process.platform === 'linux' ? 2 : 1))(
  'waits for a server that outlives its launcher: %s',
  async (name, launcher) => {
    await runInstances(name, 1, launcher);
    await config.put(`prod/${name}/phase`, 'two');
    await until('it is back', () => reporting('back in service') === 1);
    started[0]?.signal('SIGTERM');
    await started[0]?.ended();
    expect(events(name)).toEqual(['up one', 'down one', 'exit one', 'up two', 'down two', 'exit two']);
  },
);

it('restarts one instance at a time, and tries a bad change on only one', async () => {
  await runInstances('turns', 3);
  await config.put('prod/turns/phase', 'two');
  await until('all are back', () => reporting('back in service') === 3);
  expect(events('turns').slice(3)).toEqual(Array(3).fill(['down one', 'exit one', 'up two']).flat());

  await config.put('prod/turns/phase', 'crash');
  await until('the others refuse it', () => reporting('failed to start with this configuration') === 2);
  await until('the first is back', () => events('turns').length === 16);
  expect(events('turns').slice(12)).toEqual(['down two', 'exit two', 'crash crash', 'up two']);

  await config.put('prod/turns/phase', 'fixed');
  await until('all have the fix', () => events('turns').length === 25);
  expect(events('turns').slice(16)).toEqual(Array(3).fill(['down two', 'exit two', 'up fixed']).flat());
});

it('stops if an instance does not come back', async () => {
  await runInstances('lost', 3);
  await config.put('prod/lost/phase', 'fatal');
  await until('one has ended', () => reporting('deregistered') === 1);
  // The others try again after 5 s.
  await until('the others still refuse it', () => reporting('did not come back') === 2);
  expect(events('lost').slice(3)).toEqual(['down one', 'exit one', 'crash fatal', 'crash one']);
});

it('an instance that receives a change late does not try it after another was lost', async () => {
  await runInstances('late', 2);
  const [first, late] = started;
  late?.signal('SIGSTOP');
  try {
    await config.put('prod/late/phase', 'fatal');
    await first?.ended();
  } finally {
    late?.signal('SIGCONT');
  }
  await until('the other decides', () => reporting('did not come back') === 1 || events('late').length > 6);
  expect(events('late').slice(2)).toEqual(['down one', 'exit one', 'crash fatal', 'crash one']);
});

it('config env stops the children of a shell', async () => {
  await config.put('prod/env/phase', 'one');
  const line = 'PORT=0 QUORATE_INSTANCE=prod/env "$0" server.mjs; true';
  const run = start(cluster, 'config', 'env', 'prod/env', '--', 'sh', '-c', line, process.execPath);
  started.push(run);
  await until('it runs', () => events('env').length === 1);
  run.signal('SIGTERM');
  await run.ended();
  expect(events('env')).toEqual(['up one', 'down one', 'exit one']);
});
