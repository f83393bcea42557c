/** Apollo's unmodified Java client, with RoundRobin.java as its load balancer. Its only server is the test cluster, on loopback. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import path from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { connect, type QuorateClient } from '../../../src/client/index.js';
import { writeKeyFile } from '../../fuzz/key-file.js';
import { zipOf } from '../../programs/import/zip-of.js';
import { TestCluster } from '../../support/cluster.js';
import { quorate } from '../../support/command.js';
import { buildProject, JavaPrograms, missingJava, type Properties } from '../../support/java.js';
import { freePorts } from '../../support/ports.js';
import { runTool } from '../../support/tool.js';

const project = path.join(import.meta.dirname, 'java');
const settings = 'apollo: { enabled: true, publicNamespaces: [infra/T.db] }';
const application = 'pro/shop/application.properties';
const [password, accessKey] = ['not-a-secret', 'df23df3f59884980844ff3dada30fa97'];
const odd = { 'a b:c': ' C:\\x\n=你好' };

const items = (values: Readonly<Record<string, string>>) =>
  JSON.stringify(Object.entries(values).map(([key, value], at) => ({ namespaceId: 0, lineNum: at + 1, key, value })));
const archive = zipOf({
  'infra+T.db.appnamespace.metadata': '{"name":"T.db","appId":"infra","isPublic":true}',
  'ann/infra/PRO/infra+default+T.db.properties': items({ url: 'pg', pool: '1' }),
  'ann/infra/PRO/infra+eu+T.db.properties': items({ url: 'pg-eu', pool: '2' }),
  'ann/shop/PRO/shop+default+T.db.properties': items({ pool: '9' }),
  'ann/shop/PRO/shop+default+application.properties': items({ limit: '1', ...odd }),
  'ann/shop/PRO/shop+eu+application.properties': items({}),
  'ann/shop/PRO/shop+default+app.yml': items({ content: 'log:\n  level: info\n' }),
  'ann/shop/PRO/shop+eu+app.yml': items({ content: 'log:\n  level: debug\n' }),
  'ann/shop/PRO/shop+default+file.json': items({ content: '{"a":1}' }),
  'ann/shop/PRO/shop+default+file.xml': items({ content: '<a>é</a>' }),
  'ann/shop/PRO/shop+default+file.txt': items({ content: 'one\ntwo' }),
});

class Readers extends JavaPrograms {
  constructor(private readonly cluster: TestCluster) {
    super(cluster.directory);
  }

  /** Starts a reader, and waits until it has read everything. */
  async add(name: string, ip: string, more: Properties, scheme?: string): Promise<void> {
    await this.untilUp(this.launch(name, ip, more, scheme), () => this.valuesOf(name) !== undefined);
  }

  launch(name: string, ip: string, more: Properties, scheme = 'http'): ChildProcess {
    return this.run(project, 'verify.Reader', {
      name,
      'app.id': 'shop',
      'host.ip': ip,
      'file.encoding': 'UTF-8',
      'apollo.meta': `${scheme}://${this.cluster.endpoints[0]}/apollo/pro`,
      'apollo.cache-dir': path.join(this.cluster.directory, `cache-${name}`),
      ...more,
    });
  }

  valuesOf(name: string): Record<string, string> | undefined {
    const line = [...this.output.matchAll(new RegExp(`^values ${name} (.*)\\n`, 'gm'))].at(-1)?.[1];
    return line === undefined ? undefined : JSON.parse(line);
  }
}

describe.skipIf(missingJava).each(['off', 'on'])("Apollo's Java client with authentication %s", (authentication) => {
  const names = ['plain', 'gray'];
  let cluster: TestCluster;
  let root: QuorateClient;
  let readers: Readers;
  const limits = () => names.map((name) => readers.valuesOf(name)?.['application limit']);
  const adopted = () => expect.poll(() => root.config.consumers(application)).toMatchObject({ total: 2, current: 2 });
  const command = async (...line: string[]) => {
    const result = await quorate(cluster, ...line);
    expect(result).toMatchObject({ code: 0 });
    return result;
  };

  beforeAll(async () => {
    await buildProject(project);
    cluster = await TestCluster.start({ settings, timers: 'default' });
    root = cluster.client();
    readers = new Readers(cluster);
  });
  afterEach(({ task }) => readers.report({ task }));
  afterAll(async () => {
    await readers?.endAll();
    await root?.close();
    await cluster?.stop();
  });

  it('imports an export', async () => {
    await writeFile(path.join(cluster.directory, 'export.zip'), archive);
    const { errors } = await command('import', '--from-apollo', 'export.zip', '--yes');
    expect(errors).toContain('apollo.publicNamespaces: [infra/T.db]');
  });

  if (authentication === 'on')
    it('rejects a client with a wrong access key', async () => {
      await writeKeyFile(cluster.directory);
      await command('secrets', 'use', 'fuzz');
      await root.config.put('apollo-keys/pro/shop', accessKey, { secret: true });
      await command('role', 'add', 'shop', '--grant', 'config read pro/shop/*', '--grant', 'config read pro/infra/*');
      await command('user', 'add', 'apollo/pro/shop', '--role', 'shop', '--no-password');
      await root.auth.enable('root', password);
      root = connect({ endpoints: cluster.endpoints, token: (await root.auth.login('root', password)).session });
      const stranger = new Readers(cluster);
      onTestFinished(() => stranger.endAll());
      const program = stranger.launch('stranger', '127.0.0.4', { 'apollo.access-key.secret': 'wrong' });
      await stranger.untilUp(program, () => stranger.output.includes('Init Apollo Local Config failed'));
      expect(stranger.output).toMatch(/code: 401/);
    });

  it('reads every format, its cluster, and a public namespace with overrides', async () => {
    const key: Properties = authentication === 'on' ? { 'apollo.access-key.secret': accessKey } : {};
    await Promise.all([
      readers.add('plain', '127.0.0.2', key),
      readers.add('gray', '127.0.0.3', { ...key, 'apollo.cluster': 'eu', 'apollo.label': 'gray' }),
    ]);
    const common = {
      'application limit': '1',
      'application a b:c': odd['a b:c'],
      'T.db pool': '9',
      json: '{"a":1}',
      xml: '<a>é</a>',
      txt: 'one\ntwo',
    };
    expect(readers.valuesOf('plain')).toEqual({ ...common, 'T.db url': 'pg', 'app.yml log.level': 'info' });
    expect(readers.valuesOf('gray')).toEqual({ ...common, 'T.db url': 'pg-eu', 'app.yml log.level': 'debug' });
  });

  it('is notified of changes, and listed as a consumer', async () => {
    await root.config.put(application, 'limit=2');
    await expect.poll(limits).toEqual(['2', '2']);
    await root.config.put('pro/infra/T.db.properties', 'url=new');
    await expect.poll(() => readers.valuesOf('plain')?.['T.db url']).toBe('new');
    await adopted();
  });

  it('misses no change while each member in turn is killed', async () => {
    for (const { name } of cluster.members) {
      await cluster.kill(name);
      await root.config.put(application, `limit=${name}`);
      await expect.poll(limits).toEqual([name, name]);
      cluster.boot(name);
      await expect.poll(async () => (await root.config.consumers(application)).silentMembers).toEqual([]);
    }
  });

  it('gets a release by label, and one by percentage', async () => {
    await root.config.put(application, 'limit=3');
    await expect.poll(limits).toEqual(['3', '3']);
    await adopted();
    const byLabel = { steps: [{ count: 1, expressions: ['label=gray'] }], manual: true };
    const first = await root.config.release(application, 'limit=4', byLabel);
    await expect.poll(limits).toEqual(['3', '4']);
    await adopted();
    await root.config.releases.abort(first);
    await expect.poll(limits).toEqual(['3', '3']);
    const second = await root.config.release(application, 'limit=5', { steps: [{ percent: 50 }], manual: true });
    await expect.poll(() => limits().sort()).toEqual(['3', '5']);
    await root.config.releases.promote(second);
    await expect.poll(limits).toEqual(['5', '5']);
  });

  it("is rolled back when its instance's health check fails", async () => {
    const [port = 0] = await freePorts(1);
    const server = createServer((socket) => socket.destroy()).listen(port, '127.0.0.3');
    onTestFinished(() => void server.close());
    await once(server, 'listening');
    const instance = { namespace: 'pro', service: 'shop', id: 'gray' };
    const checks = [{ kind: 'tcp' as const, intervalMs: 1_000, timeoutMs: 500, rise: 1, fall: 1 }];
    await root.registry.grant({ ...instance, address: '127.0.0.3', port, checks }, { ttlMs: 3_600_000 });
    await expect.poll(() => root.registry.listInstances('pro', 'shop')).toMatchObject([{ health: 'PASSING' }]);
    const steps = [{ count: 1, expressions: ['label=gray'] }];
    const release = await root.config.release(application, 'limit=6', { steps });
    await expect.poll(limits).toEqual(['5', '6']);
    // Soon after an election, the analysis blames the release only if the canary recovers without it and fails again.
    const followVersion = setInterval(() => {
      const isBad = limits()[1] === '6';
      if (isBad && server.listening) server.close();
      else if (!isBad && !server.listening) server.listen(port, '127.0.0.3');
    }, 100);
    onTestFinished(() => clearInterval(followVersion));
    expect(await release.ended()).toMatchObject({ state: 'TAKEN_BACK', why: expect.stringContaining('pro/shop/gray') });
    await expect.poll(limits).toEqual(['5', '5']);
  });
});

it.skipIf(missingJava)("Apollo's Java client reads and polls over TLS", async () => {
  await buildProject(project);
  const cluster = await TestCluster.start({ settings, members: 1, tls: { clients: 'optional' } });
  const readers = new Readers(cluster);
  onTestFinished(async (context) => {
    readers.report(context);
    await readers.endAll();
    await cluster.stop();
  });
  const [ca = '', store = ''] = ['trusted.pem', 'trusted.p12'].map((file) => path.join(cluster.directory, file));
  await writeFile(ca, cluster.tls?.ca ?? '');
  await runTool('keytool', ['-importcert', '-noprompt', '-file', ca, '-keystore', store, '-storepass', password]);
  const { config } = cluster.client();
  await config.put(application, 'limit=1');
  const trust = { 'javax.net.ssl.trustStore': store, 'javax.net.ssl.trustStorePassword': password };
  await readers.add('tls', '127.0.0.2', trust, 'https');
  await config.put(application, 'limit=2');
  await expect.poll(() => readers.valuesOf('tls')).toEqual({ 'application limit': '2' });
});
