/** The long-running commands outlast the expiry of their client certificate, say why, and recover after its renewal. */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { CertificateFolder } from '../../src/cli/pki/folder.js';
import { connect } from '../../src/client/index.js';
import { TestAgent } from '../support/agent.js';
import { TestCluster } from '../support/cluster.js';
import { quorate, start } from '../support/command.js';
import { freePort } from '../support/ports.js';
import { until } from '../support/until.js';

const waitMs = 60_000;
const server = "require('node:net').createServer((socket) => socket.destroy()).listen(process.env.PORT, '127.0.0.1')";

it('commands keep their state, report the expiry, and follow again', { timeout: 240_000 }, async () => {
  const cluster = await TestCluster.prepare({ members: 1, tls: { clients: 'required' } });
  onTestFinished(() => cluster.stop());
  const folder = new CertificateFolder(path.join(cluster.directory, 'certs'));
  const [own, app] = [await folder.addClient('admin'), await folder.addClient('app')];
  const flags = ['--cacert', folder.file('ca.crt'), '--cert', app.cert, '--key', app.key];
  const admin = connect({
    endpoints: cluster.endpoints,
    tls: { ...cluster.tls, certFile: own.cert, keyFile: own.key },
    timeoutMs: waitMs,
  });
  onTestFinished(() => admin.close());
  cluster.boot('n1');
  await admin.config.put('prod/app/value', 'one');

  const instance = async (service: string) => [service, '--port', String(await freePort()), '--ttl', '2s'];
  const line = (words: string, ...rest: string[]) => start(cluster, ...words.split(' '), ...flags, ...rest);
  const program = ['--address', '127.0.0.1', '--', process.execPath, '-e', server];
  const commands = {
    run: line(
      'run --sync prod/app --sync-dir run --no-restart',
      '--service',
      ...(await instance('prod/web')),
      ...program,
    ),
    plainRun: line('run', '--service', ...(await instance('prod/plain')), ...program),
    sync: line('config sync prod/app synced'),
    watch: line('config watch prod/app/value'),
    changes: line('changes --follow'),
  };
  const agent = await TestAgent.prepare(cluster, ...flags, '--node', 'host', '--address', '127.0.0.1');
  onTestFinished(async () => {
    for (const each of Object.values(commands)) each.signal('SIGTERM');
    await Promise.all([agent.stop(), ...Object.values(commands).map((each) => each.ended())]);
  });
  agent.boot();
  const fileIn = (directory: string) =>
    readFile(path.join(cluster.directory, directory, 'value'), 'utf8').catch(String);
  const registered = async () =>
    (await Promise.all(['web', 'plain'].map((name) => admin.registry.listInstances('prod', name))))
      .flat()
      .filter(({ health }) => health === 'PASSING').length;
  const untilFollowing = async (value: string) => {
    for (const directory of ['run', 'synced'])
      await until(`${directory} has ${value}`, async () => (await fileIn(directory)) === value, waitMs);
    await until(`the watch prints ${value}`, () => commands.watch.output.includes(value), waitMs);
    await until('the programs are registered', async () => (await registered()) === 2, waitMs);
  };
  await untilFollowing('one');
  await until('the agent is ready', () => agent.output.includes('the agent is ready'), waitMs);
  await until('the timeline is listed', () => commands.changes.output.includes('prod/app/value'), waitMs);
  const listed = await agent.request('GET health/service/web?ns=prod');
  expect(listed.json).toHaveLength(1);

  // A connection outlives its certificate, so the expiry shows only when the member restarts.
  await folder.addClient('app', -0.5);
  await cluster.kill('n1');
  cluster.boot('n1');
  await admin.config.put('prod/app/value', 'two');
  await admin.config.put('prod/other', 'during the expiry');
  for (const [name, command] of Object.entries(commands))
    await until(`${name} says why`, () => command.errors.includes('has expired'), waitMs);
  await until('the agent says why', () => agent.output.includes('has expired'), waitMs);
  await until('the leases expire', async () => (await registered()) === 0, waitMs);
  expect([await fileIn('run'), await fileIn('synced')]).toEqual(['one', 'one']);
  expect(await agent.request('GET health/service/web?ns=prod')).toMatchObject({ status: 200, json: listed.json });
  expect(await quorate(cluster, 'config', 'watch', 'prod', ...flags)).toMatchObject({
    code: 1,
    errors: expect.stringContaining('has expired'),
  });
  const second = await TestAgent.prepare(cluster, ...flags, '--node', 'second', '--address', '127.0.0.1');
  expect(await second.boot().ended()).toMatchObject({ code: 6, errors: expect.stringContaining('has expired') });

  await folder.addClient('app');
  await untilFollowing('two');
  await until('the timeline continues', () => commands.changes.output.includes('prod/other'), waitMs);
  await until('the agent forwards again', async () => (await agent.request('GET kv/none')).status === 404, waitMs);
  expect(commands.sync.errors.match(/has expired/g)).toHaveLength(1);
  expect(commands.run.errors).not.toContain('QuorateWarning');
});
