import { Resolver } from 'node:dns/promises';
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { connect } from '../../src/client/index.js';
import { type ClusterOptions, startCluster } from '../../src/testing/index.js';
import { runCli } from '../cli/run-cli.js';
import { alive } from '../cli/up/up-process.js';
import { collect, launch, runOrThrow, stop } from '../compat/processes.js';
import { until } from '../support/until.js';

async function start(options: ClusterOptions) {
  const cluster = await startCluster(options);
  const quorate = connect({ endpoints: cluster.endpoints, timeoutMs: 60_000 });
  onTestFinished(async () => {
    await quorate.close();
    await cluster.dispose();
  });
  return { cluster, quorate };
}

test('a cluster stores a secret, fails over, restarts with its data, and is disposed', async () => {
  const { cluster, quorate } = await start({
    members: 3,
    settings: { raft: { heartbeat: '100ms', election: '500ms' } },
  });
  expect((await quorate.changes.list()).changes.filter(({ kind }) => kind === 'encryption')).toEqual([]);
  await quorate.config.put('prod/a', 'kept', { secret: true });
  const addresses = ['--client', '127.0.0.1:1', '--peer', '127.0.0.1:2'];
  const replaced = await runCli(['cluster', 'replace', 'n3', 'n4', ...addresses], {
    endpoints: cluster.endpoints,
  });
  expect(replaced.errors).toContain('the cluster has secrets, so copy secrets.keys from another member to n4');
  await quorate.cluster.removeMember('n4');
  const first = await cluster.killLeader();
  expect(alive(cluster.pid(first))).toBe(false);
  expect(await cluster.killLeader()).not.toBe(first);
  await expect(cluster.leader()).rejects.toThrow('1 of 3 members are running');
  await expect(cluster.kill('n9')).rejects.toThrow('the members are n1, n2, n3');
  for (const { name } of cluster.members) await cluster.kill(name);
  for (const { name } of cluster.members) await cluster.restart(name);
  expect((await quorate.config.get('prod/a'))?.text()).toBe('kept');
  expect(readFileSync(path.join(cluster.directory, 'n1.log'), 'utf8')).toContain('"level":"info"');

  await cluster[Symbol.asyncDispose]();
  expect(cluster.members.filter(({ name }) => alive(cluster.pid(name)))).toEqual([]);
  expect(existsSync(cluster.directory)).toBe(false);
  await expect(cluster.restart('n1')).rejects.toThrow('disposed');
});

test('a paused leader is silent, is replaced, and follows its successor when it resumes', async () => {
  const { cluster, quorate } = await start({
    members: 3,
    settings: { raft: { heartbeat: '100ms', election: '500ms' } },
  });
  const first = await cluster.pauseLeader();
  const pid = cluster.pid(first);
  let hasResponded = false;
  const address = cluster.members.find(({ name }) => name === first)?.client;
  const request = fetch(`http://${address}/version`).finally(() => {
    hasResponded = true;
  });
  expect(await cluster.leader()).not.toBe(first);
  await quorate.config.put('prod/a', 'meanwhile');
  expect(hasResponded).toBe(false);

  const second = await cluster.pauseLeader();
  await expect(cluster.leader()).rejects.toThrow(/1 of 3 members are running \(paused: n\d, n\d\)/);
  await cluster.resume(first);
  expect((await request).status).toBe(200);
  expect(await cluster.leader()).not.toBe(second);
  expect(cluster.pid(first)).toBe(pid);

  await cluster.kill(second);
  await expect(cluster.pause(second)).rejects.toThrow(`cannot pause ${second}, because it is not running`);
  await expect(cluster.resume(second)).rejects.toThrow(`cannot resume ${second}, because it is not running`);
  await expect(cluster.pause('n9')).rejects.toThrow('the members are n1, n2, n3');
  // Both members that are left must count as running again.
  await cluster.pause(first);
  await cluster.restart(first);
  await cluster.leader();
  expect((await quorate.config.get('prod/a'))?.text()).toBe('meanwhile');

  await cluster.pauseLeader();
  await cluster.dispose();
  expect(cluster.members.filter(({ name }) => alive(cluster.pid(name)))).toEqual([]);
});

test('pausing is rejected on Windows, and the member keeps running', async () => {
  const windows = new URL('../support/emulated-platform.mjs?win32', import.meta.url).href;
  const script = `import { startCluster } from 'quorate/testing';
    const cluster = await startCluster();
    await cluster.pauseLeader().catch((error) => console.log(error.message));
    console.log(await cluster.leader());
    process.exit();`;
  expect(await runOrThrow([process.execPath, '--import', windows, '--input-type=module', '-e', script])).toBe(
    'cannot pause n1, because Windows has no SIGSTOP; use kill(), or run the test in WSL 2\nn1\n',
  );
});

test('the additional listeners are open', async () => {
  const { cluster, quorate } = await start({ listeners: ['dns', 'nacos', 'xds'] });
  await quorate.registry.register({ namespace: 'default', service: 'web', id: 'w', address: '127.0.0.1', port: 80 });
  const resolver = new Resolver();
  resolver.setServers(cluster.members.map(({ dns = '' }) => dns));
  expect(await resolver.resolve4('web.service.consul')).toEqual(['127.0.0.1']);
  expect((await fetch(`http://${cluster.members[0]?.nacos}/nacos/v1/ns/instance/list?serviceName=web`)).status).toBe(
    200,
  );
});

test('concurrent processes get different ports', async () => {
  const script = `import { freePorts } from 'quorate/testing';
    console.log((await freePorts(200)).join()); process.stdin.resume();`;
  const outputs = [1, 2, 3, 4].map(() => {
    const child = launch([process.execPath, '--input-type=module', '-e', script], {});
    onTestFinished(async () => void (await stop(child)));
    return collect(child.stdout);
  });
  await until('all have their ports', () => outputs.every((output) => output().endsWith('\n')));
  // Without locks, about 12 would collide.
  expect(new Set(outputs.flatMap((output) => output().trim().split(','))).size).toBe(800);
});
