/** Exports from one cluster and imports into another. */

import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { kvService, leaseService } from '../../../src/wire/proto/gen/etcd.js';
import { Wire } from '../../protocols/etcd/wire.js';
import { TestCluster } from '../../support/cluster.js';
import { SigningKey } from '../../support/issuer.js';
import { WebhookReceiver } from '../../support/webhook-receiver.js';
import { runCli } from '../run-cli.js';

let source: TestCluster;
let target: TestCluster;
let directory: string;
beforeAll(async () => {
  directory = await mkdtemp(path.join(tmpdir(), 'quorate-lines-'));
  source = await TestCluster.start({ members: 1 });
  target = await TestCluster.start({ members: 1, cluster: 'target' });
});
afterAll(async () => {
  await source?.stop();
  await target?.stop();
  await rm(directory, { recursive: true, force: true });
});

const quorate = ({ endpoints }: TestCluster, line: string, input = '') => runCli(line, { endpoints, input });

test('an export survives a round trip through import', async () => {
  const bulk = source.client().bulk({ author: 'ann' });
  for (let i = 0; i < 250; i++) await bulk.put(`a/${i}`, `value ${i}`);
  await bulk.put(Buffer.from([1, 255]), Buffer.from([0, 254]));
  for (let i = 0; i < 150; i++) await bulk.publish(`app/doc/${i}`, `text ${i}`, { contentType: 'text/plain' });
  await bulk.publish('app/doc/1', 'newer');
  await bulk.publish('other/binary', Buffer.from([255]));
  await bulk.publish('other/gone', 'x');
  await bulk.unpublish('other/gone');
  await bulk.end();
  const wire = new Wire(source.endpoints[0] ?? '');
  await wire.unary(leaseService.leaseGrant, { ID: '77', TTL: 600 });
  await wire.unary(kvService.put, { key: Buffer.from('leased'), value: Buffer.from('x'), lease: '77' });
  wire.close();

  const first = await quorate(source, 'export');
  expect(first.code).toBe(0);
  expect(first.errors.split('\n')).toEqual([
    expect.stringMatching(/^exported: 251 keys, 151 documents, at revision \d+; omitted: 1 key attached to leases$/),
    'omitted: keys attached to leases',
    '  "leased"',
    'omitted: other versions of documents (3)',
  ]);
  expect(first.output.split('\n')).toHaveLength(251 + 151 + 1);
  expect(first.output).toContain('{"document":"app/doc/1","value":"newer","contentType":"text/plain"}\n');
  expect(first.output).toContain('{"document":"app/doc/2","value":"text 2","contentType":"text/plain"}\n');

  const file = path.join(directory, 'all.jsonl');
  await writeFile(file, first.output);
  const imported = await quorate(target, `import ${file} --comment moved --json`);
  expect(imported).toMatchObject({ code: 0, errors: '' });
  expect(JSON.parse(imported.output)).toEqual({ written: 402, refused: 0, revision: 403 });
  expect((await quorate(target, 'export')).output).toBe(first.output);
  expect(await target.client().config.get('app/doc/2')).toMatchObject({ author: 'tester', comment: 'moved' });
  expect((await quorate(source, 'export --prefix a/24')).output.split('\n')).toHaveLength(12);
  expect((await quorate(source, 'export --documents other/')).output).toBe(
    '{"document":"other/binary","value64":"/w=="}\n',
  );
});

test('import reads standard input, applies deletions and skips blank lines', async () => {
  const input = '{"key":"x","value":"1"}\n\n{"key":"y","value":"2"}\r\n{"key":"x","delete":true}';
  const { code, output } = await quorate(target, 'import -', input);
  expect(code).toBe(0);
  expect(output).toMatch(/^written: 3 lines, up to revision \d+\n$/);
  expect((await quorate(target, 'export --prefix x')).output).toBe('');
  expect((await quorate(target, 'export --prefix y')).output).toBe('{"key":"y","value":"2"}\n');
});

test('import reports rejected lines and writes the rest', async () => {
  const input = '{"key":"/quorate/x","value":"1"}\n{"key":"fine","value":"2"}\n{"document":"app/none","delete":true}\n';
  const { code, output, errors } = await quorate(target, 'import -', input);
  expect(code).toBe(1);
  expect(output).toMatch(/^written: 1 line,/);
  expect(errors).toMatch(
    /rejected: "\/quorate\/x": .+\nrejected: app\/none: .+\nerror: the cluster rejected 2 of 3 lines$/,
  );
  expect((await quorate(target, 'export --prefix fine')).output).toBe('{"key":"fine","value":"2"}\n');
});

test('every rejected line is listed', async () => {
  const input = Array.from({ length: 8 }, (_, i) => `{"key":"/quorate/${i}","value":"1"}\n`).join('');
  expect((await quorate(target, 'import -', input)).errors.match(/^rejected: /gm)).toHaveLength(8);
});

test('export lists the in-scope data that it cannot represent', async () => {
  const consul = (route: string, body: string) =>
    fetch(`http://${source.endpoints[0]}/v1/${route}`, { method: 'PUT', body });
  await consul('kv/flagged?flags=7', '1');
  await consul('session/create', '{}');
  await consul('agent/service/register', '{"Name":"web","Port":80}');
  const client = source.client();
  await client.config.put('strict/a', '1');
  await client.config.putNamespace('strict', { checkForm: true });
  await client.config.put('spring/a', '1');
  await client.config.putNamespace('spring', { merge: 'spring' });
  await client.quotas.set({ scope: 'default-user' }, { leases: 10 });
  await client.auth.addRole('reader', ['key read *']);
  await client.auth.addUser('ann', { roles: ['reader'] });
  await writeFile(path.join(directory, 'jwks'), JSON.stringify({ keys: [new SigningKey().jwk] }));
  await quorate(source, `issuer add ci https://127.0.0.1:1 --audience ci --jwks-file ${path.join(directory, 'jwks')}`);
  const receiver = await WebhookReceiver.start();
  onTestFinished(() => receiver.close());
  await quorate(source, `webhook add chat ${receiver.url()}`);
  await quorate(source, 'import -', '{"key":"/solr/a","value":"1"}');
  const leftOut = async (line: string) => (await quorate(source, line)).errors.split('\n').slice(1);
  expect(await leftOut('export')).toEqual(
    expect.arrayContaining([
      "omitted: Consul's flags and lock indexes of keys (1)",
      'omitted: namespace settings (1)',
      'omitted: service instances (1)',
      'omitted: Consul sessions (1)',
      'omitted: users and their tokens (1)',
      'omitted: roles (1)',
      'omitted: quotas (1)',
      'omitted: webhooks (1)',
      'omitted: issuers (1)',
      expect.stringContaining('znodes'),
    ]),
  );
  expect(await leftOut('export --prefix flag')).toEqual(["omitted: Consul's flags and lock indexes of keys (1)"]);
  expect(await leftOut('export --documents strict/')).toEqual(['omitted: namespace settings (1)']);
  expect(await leftOut('export --documents spring/')).toEqual([]);
});

test('import --force stops at a malformed line and reports its number', async () => {
  const { code, errors } = await quorate(target, 'import - --force', '{"key":"z","value":"1"}\nnonsense\n');
  expect(code).toBe(2);
  expect(errors).toMatch(/line 2 is not JSON .*; the preceding lines were written/);
  expect((await quorate(target, 'export --prefix z')).output).toBe('{"key":"z","value":"1"}\n');
});

test('invalid arguments are rejected before anything is sent', async () => {
  expect((await quorate(target, 'import')).code).toBe(2);
  expect((await quorate(target, 'import - --prefix a')).code).toBe(2);
  expect((await quorate(target, 'export --prefix /quorate/x')).code).toBe(2);
  expect(await quorate(target, `import ${directory}/none`)).toMatchObject({
    code: 2,
    errors: expect.stringContaining('cannot be read'),
  });
});
