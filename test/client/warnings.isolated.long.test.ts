/** What a program without a logger prints and reports, with a real cluster. */
import { writeFile } from 'node:fs/promises';
import { BlockList } from 'node:net';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { connect, type QuorateClient, ServicePicker } from '../../src/client/index.js';
import { startCluster, type TemporaryCluster } from '../../src/testing/index.js';
import { UserProject } from '../docs/user-project.js';
import { until } from '../support/until.js';
import { captureWarnings } from './warnings.js';

let cluster: TemporaryCluster;
let operator: QuorateClient;
beforeAll(async () => {
  cluster = await startCluster({ members: 3 });
  operator = connect({ endpoints: cluster.endpoints, timeoutMs: 60_000 });
});
afterAll(async () => {
  await operator?.close();
  await cluster?.dispose();
});

function program(): QuorateClient {
  const client = connect({ endpoints: cluster.endpoints, consumer: { name: 'app' }, timeoutMs: 60_000 });
  onTestFinished(() => client.close());
  return client;
}

test('a BlockList follows its document, and does not change if that is published again', async () => {
  const schema = z.array(z.string()).transform((addresses) => {
    const list = new BlockList();
    for (const address of addresses) list.addAddress(address);
    return list;
  });
  await operator.config.put('p/blocked', ['10.0.0.1']);
  const binding = program().config.bind('p', { key: 'blocked' }, schema);
  const first = await binding.ready();
  await operator.config.put('p/blocked', ['10.0.0.1'], { waitMs: 60_000 });
  expect(binding.current).toBe(first);
  await operator.config.put('p/blocked', ['10.0.0.2'], { waitMs: 60_000 });
  expect(['10.0.0.1', '10.0.0.2'].map((address) => binding.current.check(address))).toEqual([false, true]);
});

describe("a binding's listener", () => {
  const refusal = async (name: string) => (await operator.config.consumers(name)).consumers[0]?.refusal;
  const applied = async (name: string, value: string) =>
    (await operator.config.put(name, value, { waitMs: 60_000 })).uptake?.current === 1;

  test.each(['throw', 'reject'])('that fails by %s stops a canary release, and others still run', async (bad) => {
    captureWarnings();
    await operator.config.put('canary/mode', 'good');
    const binding = program().config.bind('canary', { key: 'mode' }, z.string());
    binding.onChange(({ current }) => {
      if (current === 'throw') throw new Error('no such mode');
      return current === 'reject' ? Promise.reject(new Error('no such mode')) : undefined;
    });
    const heard: string[] = [];
    binding.onChange(({ current }) => heard.push(current));
    await binding.ready();
    expect(await applied('canary/mode', bad)).toBe(false);
    expect(await applied('canary/mode', 'good')).toBe(true);
    const release = await operator.config.release('canary/mode', bad, { steps: [{ count: 1, forMs: 600_000 }] });
    const ended = await release.ended();
    expect([ended.state, JSON.stringify(ended)]).toEqual(['TAKEN_BACK', expect.stringContaining('no such mode')]);
    await until('the stable version counts as applied', async () => (await refusal('canary/mode')) === '');
    expect(heard).toEqual([bad, 'good', bad, 'good']);
  });

  test('that rejects late blames only the document that caused it, and only while that is applied', async () => {
    const warnings = captureWarnings();
    const binding = program().config.bind('late', '', z.record(z.string(), z.string()));
    const pending: ((error: Error) => void)[] = [];
    binding.onChange(() => new Promise((_, reject) => pending.push(reject)));
    await binding.ready();
    for (const [key, value] of ['a1', 'a2', 'b1', 'c1']) expect(await applied(`late/${key}`, `${value}`)).toBe(true);
    pending[0]?.(new Error('superseded'));
    pending[2]?.(new Error('of b'));
    await until('b is rejected', async () => (await refusal('late/b')) === 'an onChange listener failed: of b');
    expect([await refusal('late/a'), await refusal('late/c'), warnings.length]).toEqual(['', '', 1]);
    expect(await applied('late/c', '2')).toBe(true);
    expect(await refusal('late/b')).not.toBe('');
    expect(await applied('late/b', '2')).toBe(true);
  });

  test('that fails only when it is called again causes a warning, and no rejection', async () => {
    const warnings = captureWarnings();
    const binding = program().config.bind('again', '', z.record(z.string(), z.string()));
    const calls: { resolve(value: unknown): void; reject(error: Error): void }[] = [];
    binding.onChange(() => new Promise((resolve, reject) => calls.push({ resolve, reject })));
    await binding.ready();
    for (const [key, value] of ['a1', 'a2']) expect(await applied(`again/${key}`, `${value}`)).toBe(true);
    for (const call of [calls[1], calls[0]]) call?.resolve(undefined);
    (await until('it is called again', () => calls[2])).reject(new Error('EADDRINUSE'));
    await until('it warns', () => warnings.some((each) => each.includes('EADDRINUSE')));
    // The report of this rejection would include the other.
    expect(await applied('again/b', '1')).toBe(true);
    calls[3]?.reject(new Error('of b'));
    await until('b is rejected', async () => (await refusal('again/b'))?.endsWith('of b'));
    expect(await refusal('again/a')).toBe('');
  });

  test('that rejects a referenced secret blames that, without quoting it', async () => {
    captureWarnings();
    await operator.config.put('refs/password', 'old');
    await operator.config.put('refs/app', { $secret: 'refs/password' });
    const binding = program().config.bind('refs', { key: 'app' }, z.string(), { secrets: ['refs/password'] });
    binding.onChange(({ current }) => Promise.reject(new Error(`cannot log in with ${current}`)));
    await binding.ready();
    await operator.config.put('refs/password', 'new');
    const reason = 'an onChange listener failed: Error (message withheld: it may quote a secret)';
    await until('it is rejected', async () => (await refusal('refs/password')) === reason);
    expect(await refusal('refs/app')).toBe('');
  });
});

test('arguments that do something else than they seem to keep their behavior, and warn once', async () => {
  const warnings = captureWarnings();
  const { config, registry } = program();
  await config.put('usage/app.json', {});
  await registry.grant(
    { namespace: 'usage', service: 'other', id: 'i', address: '127.0.0.1', port: 1 },
    { ttlMs: 600_000 },
  );
  const [misnamed, oneService] = [
    { hosts: cluster.endpoints, consumer: false as const },
    { namespace: 'usage', service: 'web' },
  ];
  for (let round = 0; round < 2; round++) {
    // This client never connects.
    await connect(misnamed).close();
    for await (const event of registry.watch(oneService)) {
      expect(event).toMatchObject({ items: [{ service: 'other' }] });
      break;
    }
    for (const at of ['app.json', 'app.json/', 'app', 'none'])
      expect(await config.bind('usage', at, z.unknown()).ready()).toEqual({});
  }
  expect(warnings).toEqual([
    expect.stringMatching(/^QUORATE_USAGE connect\(\) ignores "hosts".*endpoints/),
    expect.stringMatching(/^QUORATE_USAGE registry.watch\(\) ignores "service".*services: \[/),
    expect.stringMatching(/^QUORATE_USAGE config.bind\(\).*\{ key: 'app.json' \}/),
  ]);
});

test('the warning about a prefix is printed before a rejected ready() ends the process', async () => {
  await operator.config.put('crash/app.json', {});
  const project = await UserProject.make();
  onTestFinished(() => project.remove());
  const code = `import { connect } from 'quorate';
    import { z } from 'zod';
    await connect({ endpoints: '${cluster.endpoints}' }).config.bind('crash', 'app.json', z.object({ a: z.number() })).ready();`;
  await writeFile(path.join(project.directory, 'app.js'), code);
  await expect(project.run('app')).rejects.toMatchObject({
    stderr: expect.stringMatching(/QUORATE_USAGE.*CONFIG_INVALID/s),
  });
});

test("a healthy program prints no warning, also through a leader's failover", async () => {
  const warnings = captureWarnings();
  const client = program();
  const instance = { namespace: 'healthy', service: 'web', id: 'i', address: '127.0.0.1', port: 1 };
  await client.registry.register(instance, { ttlMs: 600_000 });
  const start = () => ({
    binding: client.config.bind('healthy', 'app', z.object({ value: z.string().optional() })),
    view: client.config.view({ namespace: 'healthy' }),
    picked: new ServicePicker(client.registry, { namespace: 'healthy' }).pick('web', undefined, { timeoutMs: 60_000 }),
  });
  const before = start();
  await Promise.all([before.binding.ready(), before.view.ready(), before.picked]);
  await cluster.killLeader();
  const during = start();
  await client.config.put('healthy/app/value', 'new');
  for (const { binding, view, picked } of [before, during]) {
    await Promise.all([binding.ready(), picked]);
    await until('it has the change', () => binding.current.value === 'new' && view.current.size === 1);
  }
  await client.close();
  expect(warnings).toEqual([]);
});
