import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readDefinitions } from '../../../src/programs/agent/definition-files.js';
import { savedAs, unambiguousEncodings } from '../../support/saved-as.js';

function read(files: Record<string, string | Buffer>) {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  mkdirSync(path.join(directory, 'nested.json'));
  for (const [name, content] of Object.entries(files)) writeFileSync(path.join(directory, name), content);
  return readDefinitions([directory], true);
}

const bodiesOf = (files: Parameters<typeof read>[0]) => read(files).all.map(({ body }) => JSON.parse(body));

const hcl = `
# Comments of all three kinds.
service {
  name = "web" // trailing
  tags = ["größe", "a\\"b",]
  port = 80
  /* a
     block */
  meta = { version = "1", "a-b" = "\${env["X"]}" }
  tagged_addresses "lan" { address = "10.0.0.1" }
  weights { passing = 2 }
  check {
    http = "http://localhost/#/health"
    header { X-Key = ["a"] }
    body = <<-EOT
      {}
      EOT
    interval = "10s"
    tls_skip_verify = true
  }
  check { ttl = "1m" }
}
service { name = "db" }
`;
const web = {
  name: 'web',
  tags: ['größe', 'a"b'],
  port: 80,
  // biome-ignore lint/suspicious/noTemplateCurlyInString: HCL keeps this text as it is.
  meta: { version: '1', 'a-b': '${env["X"]}' },
  tagged_addresses: { lan: { address: '10.0.0.1' } },
  weights: { passing: 2 },
};
const checks = [
  {
    http: 'http://localhost/#/health',
    header: { 'X-Key': ['a'] },
    body: '{}\n',
    interval: '10s',
    tls_skip_verify: true,
  },
  { ttl: '1m' },
];
const json = JSON.stringify({ services: [{ ...web, checks }, { name: 'db' }] }, undefined, 2);

it.each(unambiguousEncodings)('reads HCL and JSON saved as %s, with either line ending', (encoding) => {
  for (const [name, text] of Object.entries({ 'a.hcl': hcl, 'a.json': json, 'json.hcl': json }))
    for (const ending of ['\n', '\r\n'])
      expect(bodiesOf({ [name]: savedAs(encoding, text.replaceAll('\n', ending)) })).toEqual([
        { ...web, Checks: checks },
        { name: 'db', Checks: [] },
      ]);
});

it("skips other files and Consul's own settings, and puts services before checks", () => {
  const { all, ignored, checkIds } = read({
    'a.json': '{"Check": {"Name": "up", "service_id": "db", "TTL": "5s"}}',
    'consul.hcl': 'data_dir = "/opt/consul"\nservices = [{ name = "db", check = { ttl = "5s" } }]',
    'empty.json': '',
    'db.json.bak': '{',
    '.#db.json': '{',
  });
  expect(all.map(({ kind, id }) => `${kind} ${id}`)).toEqual(['service db', 'check up']);
  expect(checkIds).toEqual(['up', 'service:db']);
  expect(ignored).toMatchObject([{ keys: ['data_dir'] }]);
});

it('reads the DNS settings of all files, and names each key that has no effect', () => {
  const { settings, ignored } = read({
    'a.hcl': `recursors = ["127.0.0.2", "[::1]:5353", "{{ GetPrivateIP }}"]
      node_name = "a"
      dns_config { recursor_timeout = "1s" recursor_strategy = "random" only_passing = true }
      service {
        name = "a"
        socket_path = "/run/a"
        connect { sidecar_service {} }
        weights { pasing = 2 }
        tagged_addresses "lan" { adress = "127.0.0.1" }
        check { args = ["true"] interval = "1s" shell = "sh" method = "GET" token = "secret" }
      }
      check { name = "b" ttl = "1s" deregister_critical_service_after = "1m" }`,
    'b.json': '{"recursors": ["::1"], "dns_config": {"recursor_timeout": 5}}',
  });
  expect(settings).toEqual({
    recursors: [
      { host: '127.0.0.2', port: 53 },
      { host: '::1', port: 5353 },
      { host: '::1', port: 53 },
    ],
    recursorTimeoutMs: 1_000,
    isRecursorOrderRandom: true,
  });
  expect(ignored.flatMap(({ keys }) => keys).sort()).toEqual([
    'check.deregister_critical_service_after',
    'dns_config.only_passing',
    'dns_config.recursor_timeout',
    'node_name',
    'recursors[2]',
    'service.check.Method',
    'service.check.shell',
    'service.check.token',
    'service.connect.sidecar_service',
    'service.socket_path',
    'service.tagged_addresses.lan.adress',
    'service.weights.pasing',
  ]);
  expect(ignored).toContainEqual(expect.objectContaining({ keys: ['node_name'], reason: 'use --node' }));
});

it('reads blocks that are written as lists of one object', () => {
  const service = [{ name: 'a', meta: [{ v: '1' }], check: [{ ttl: '5s' }], connect: [{ native: true }] }];
  expect(bodiesOf({ 'a.json': JSON.stringify({ service }) })).toEqual([
    { name: 'a', meta: { v: '1' }, Checks: [{ ttl: '5s' }], connect: { native: true } },
  ]);
});

it('keeps tokens and commands out of request bodies', () => {
  const { all, scripts } = read({
    'a.hcl': 'service { name = "a" token = "secret" check { args = ["/bin/probe", "-x"] interval = "5s" } }',
  });
  expect(all).toMatchObject([{ token: 'secret', body: expect.not.stringMatching(/secret|probe/) }]);
  expect(scripts.get('service:a')).toMatchObject({ args: ['/bin/probe', '-x'], intervalMs: 5_000, timeoutMs: 30_000 });
});

it.each([
  ['a.json', '{\n"service": {"name": "a",}}', 'is not valid JSON at line 2'],
  ['a.json', '[]', 'is not an object'],
  ['a.json', '{"service": "a"}', '"service" must be an object'],
  ['a.json', '{"service": {"name": "a", "port": "80"}}', 'Port: expected an integer'],
  ['a.json', '{"service": {}}', 'Missing service name'],
  ['a.json', '{"services": [{"name": "a"}, {"name": "a"}]}', 'is also defined in'],
  ['a.json', '{"service": {"name": "a", "chek": {"ttl": "5s"}}}', 'unknown key "chek" in a service'],
  ['a.hcl', 'service { name = "a" check { ttl = "5s" note = "b" } }', 'unknown key "note" in a check'],
  ['a.json', '{"check": {"name": "a", "ttl": 30}}', '"ttl" must be a string with a unit, such as "30s"'],
  ['a.json', savedAs('Windows-1252', '{"service": {"name": "größe"}}'), 'is not UTF-8'],
  ['a.hcl', 'service {\n name = web\n}', 'line 2: expected a quoted string'],
  ['a.hcl', 'service {\n name = "web"\n', 'expected a name or "}"'],
  ['a.hcl', 'a = "C:\\dir"', 'write a backslash as'],
  ['a.hcl', 'a = <<EOT\nb', 'a line with EOT'],
  ['a.hcl', `a = ${'['.repeat(100_000)}`, 'levels of nesting'],
  ['a.hcl', 'check { name = "a" http = "http://localhost" }', 'Interval must be > 0'],
  ['a.hcl', 'check { name = "a" script = "true" interval = "1s" }', 'as a list in "args"'],
  ['a.hcl', 'check { name = "a" docker_container_id = "c" args = ["true"] }', 'Docker checks'],
])('names the file and the mistake: %s %#', (name, content, message) => {
  expect(() => read({ [name]: content })).toThrow(name);
  expect(() => read({ [name]: content })).toThrow(message);
});

it.each([
  ['a.hcl', 'service { name = "web"\n ports { name = "http", port = 80, default = true } }'],
  ['a.hcl', 'service { name = "web"\n ports = [{ name = "http", port = 80, default = true }] }'],
  ['a.json', '{"service":{"name":"web","ports":[{"name":"http","port":80,"default":true}]}}'],
])('reads a single entry of "ports" in %s as a list', (name, content) => {
  expect(bodiesOf({ [name]: content })).toMatchObject([{ ports: [{ name: 'http', port: 80, default: true }] }]);
  expect(() => read({ [name]: content.replace('true', 'false') })).toThrow('must be marked as Default');
});
