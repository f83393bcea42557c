import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { ExitCode, FatalError } from '../../../src/base/errors.js';
import { clusterNameIn } from '../../../src/member/settings/cluster-name.js';
import { withoutDisabledProtocols } from '../../../src/member/settings/disabled-protocols.js';
import { clusterIdOf, memberIdOf } from '../../../src/member/settings/identity.js';
import { loadSettings, parseSettings } from '../../../src/member/settings/settings.js';
import { read } from '../../../tools/reference/markdown.js';
import { settingsSource } from '../../../tools/reference/settings.js';
import { savedAs, unambiguousEncodings } from '../../support/saved-as.js';

const shipped = path.resolve(import.meta.dirname, '../../../cluster.yml');
const minimal = `cluster: quorate
members:
  - { name: n1, client: 127.0.0.1:7101, peer: 127.0.0.1:7201 }
  - { name: n2, client: 127.0.0.1:7102, peer: 127.0.0.1:7202 }
  - { name: n3, client: 127.0.0.1:7103, peer: 127.0.0.1:7203 }
`;

/** Returns the message of the settings error that `run` throws. */
function settingsError(run: () => unknown): string {
  try {
    run();
  } catch (error) {
    if (!(error instanceof FatalError)) throw error;
    expect(error.exitCode).toBe(ExitCode.SETTINGS);
    expect(error.message).not.toContain('\n');
    return error.message;
  }
  throw new Error('was not refused');
}
const parseError = (text: string) => settingsError(() => parseSettings(text, 'c.yml'));

describe('the shipped cluster.yml', () => {
  it('describes three members on loopback addresses with data beside the file', () => {
    const settings = loadSettings(shipped);
    expect(settings.members.map(({ id, ...rest }) => ({ ...rest, id: id > 0 }))).toEqual(
      [1, 2, 3].map((i) => ({
        id: true,
        name: `n${i}`,
        clientAddress: `127.0.0.1:710${i}`,
        peerAddress: `127.0.0.1:720${i}`,
        dataDirectory: path.join(path.dirname(shipped), 'data', `n${i}`),
      })),
    );
  });

  it('has the default values, as does the source of the settings reference', () => {
    expect(parseSettings(minimal, shipped)).toEqual(loadSettings(shipped));
    expect(parseSettings(read(settingsSource), shipped)).toEqual(loadSettings(shipped));
  });
});

describe('checks', () => {
  it('accepts addresses, networks, ports and port ranges', () => {
    const text = `${minimal}checks: { allow: [127.0.0.0/8, "::1"], deny: [127.0.0.2], ports: [443, 8000-8999] }\n`;
    const ports = [
      [443, 443],
      [8_000, 8_999],
    ];
    expect(parseSettings(text, 'c.yml').checks).toEqual({ allow: ['127.0.0.0/8', '::1'], deny: ['127.0.0.2'], ports });
  });

  it.each([
    ['allow: [localhost]', 'must be an IP address or a network'],
    ['deny: [127.0.0.0/33]', 'must be an IP address or a network'],
    ['deny: 127.0.0.1', 'must be a list of addresses'],
    ['ports: [0]', 'must be a port'],
    ['ports: [9-8]', 'must be a port'],
  ])('rejects %s', (field, message) => {
    expect(parseError(`${minimal}checks: { ${field} }\n`)).toContain(message);
  });
});

describe('values', () => {
  it('turns durations into milliseconds', () => {
    const { raft, retention } = parseSettings(
      `${minimal}raft: { heartbeat: 50ms, election: 1.5s }\nretention: { compaction: 7d }\n`,
      'c.yml',
    );
    expect(raft).toEqual({ heartbeatMs: 50, electionMs: 1_500 });
    expect(retention).toEqual({ compactionMs: 604_800_000, logBytes: 64 * 1024 * 1024 });
  });

  it('reads "off" as no automatic compaction', () => {
    expect(parseSettings(`${minimal}retention: { compaction: off }\n`, 'c.yml').retention.compactionMs).toBeUndefined();
  });

  it.each([
    ['audit', 'mode'],
    ['retention', 'compaction'],
    ['retention', 'deletedDocuments'],
    ['disk', 'reserve'],
    ['disk', 'warning'],
  ] as const)('reads false as off in %s.%s, as YAML 1.1 tools write it', (section, field) => {
    const read = (value: string) => parseSettings(`${minimal}${section}: { ${field}: ${value} }\n`, 'c.yml')[section];
    expect(read('false')).toEqual(read('off'));
    expect(() => read('true')).toThrow(new RegExp(`${section}.${field} must be .*off`));
  });

  it('reads sizes', () => {
    expect(parseSettings(`${minimal}retention: { log: 2GiB }\n`, 'c.yml').retention.logBytes).toBe(2 * 1024 ** 3);
  });

  it('reads the quota, which defaults to auto', () => {
    expect(parseSettings(minimal, 'c.yml').quotaBytes).toBeUndefined();
    expect(parseSettings(`${minimal}quota: auto\n`, 'c.yml').quotaBytes).toBeUndefined();
    expect(parseSettings(`${minimal}quota: 3MiB\n`, 'c.yml').quotaBytes).toBe(3 * 1024 ** 2);
  });

  it('reads the limits', () => {
    const text = 'requestBuffers: 16MiB, requestElements: 9000, watchMemory: 1GiB, connectionsPerAddress: 50';
    expect(parseSettings(`${minimal}limits: { ${text}, consulRecord: 8KiB }\n`, 'c.yml').limits).toEqual({
      requestBufferBytes: 16 * 1024 ** 2,
      requestElements: 9_000,
      watchMemoryBytes: 1024 ** 3,
      connectionsPerAddress: 50,
      consulRecordBytes: 8 * 1024,
    });
  });

  it('reads the limits for ZooKeeper clients', () => {
    const { limits } = parseSettings(`${minimal}limits: { zookeeperRequest: 3MiB, zookeeperReply: 64MiB }\n`, 'c.yml');
    expect(limits).toEqual({ zookeeperRequestBytes: 3 * 1024 ** 2, zookeeperReplyBytes: 64 * 1024 ** 2 });
  });

  it.each([
    ['zookeeperRequest: 4MiB', 'limits.zookeeperRequest must be between 1MiB and 3MiB'],
    ['zookeeperReply: 1MiB', 'limits.zookeeperReply must be between 8MiB and 64MiB'],
    ['requestBuffers: 1MiB', 'limits.requestBuffers must be'],
    ['requestElements: 10', 'limits.requestElements must be at least 5000'],
    ['watchMemory: 12', 'limits.watchMemory must be auto or a size between 1MiB and'],
    ['connectionsPerAddress: 0', 'limits.connectionsPerAddress must be'],
    ['consulRecord: 1MiB', 'limits.consulRecord must be between 4KiB and 512KiB'],
  ])('rejects the limit %s', (field, message) => {
    expect(parseError(`${minimal}limits: { ${field} }\n`)).toContain(message);
  });

  it('ends the prefix of a Consul mount with a slash', () => {
    const { consul } = parseSettings(`${minimal}consul: { mounts: [{ prefix: a/b, namespace: prod }] }\n`, 'c.yml');
    expect(consul.mounts).toEqual([{ prefix: 'a/b/', namespace: 'prod' }]);
  });

  it.each([
    ['{ config: prod }', 'must be a list'],
    ['[{ prefix: config/ }]', 'namespace'],
    ['[{ prefix: "", namespace: prod }]', 'must be a path'],
    ['[{ prefix: /config, namespace: prod }]', 'must be a path'],
    ['[{ prefix: a/../b, namespace: prod }]', 'must be a path'],
    ['[{ prefix: a, namespace: prod }, { prefix: a/b, namespace: test }]', 'overlaps the mount at a/'],
  ])('rejects the Consul mounts %s', (mounts, message) => {
    expect(parseError(`${minimal}consul: { mounts: ${mounts} }\n`)).toContain(message);
  });

  it('reads the base paths of ZooKeeper discovery, and ignores them if the protocol is disabled', () => {
    const discovery = 'discovery: [/services, { path: /a/b, namespace: prod, format: dubbo }]';
    expect(parseSettings(`${minimal}zookeeper: { ${discovery} }\n`, 'c.yml').zookeeperDiscovery).toEqual([
      { path: '/services', namespace: 'default', format: 'auto' },
      { path: '/a/b', namespace: 'prod', format: 'dubbo' },
    ]);
    const disabled = parseSettings(`${minimal}zookeeper: { enabled: false, ${discovery} }\n`, 'c.yml');
    expect(withoutDisabledProtocols(disabled)).toMatchObject({
      zookeeperDiscovery: [],
      notes: ['zookeeper.discovery is ignored, because zookeeper.enabled is false'],
    });
  });

  it.each([
    ['/services', 'must be a list'],
    ...['services', '/services/', '/', '/quorate/a', '/a/..', '/é', '{ namespace: a }'].map((entry) => [
      `[${entry}]`,
      'must be a ZooKeeper path',
    ]),
    ['[{ path: /a, format: json }]', 'must be one of: auto, spring, dubbo, curator'],
    ['[/a, /a/b]', 'discovery[1] overlaps /a'],
  ])('rejects the ZooKeeper base paths %s', (paths, message) => {
    expect(parseError(`${minimal}zookeeper: { discovery: ${paths} }\n`)).toContain(message);
  });

  it('reads the etcd settings', () => {
    const { etcd } = parseSettings(`${minimal}etcd: { progress: 5s, origins: ["http://localhost:3000"] }\n`, 'c.yml');
    expect(etcd).toEqual({ progressMs: 5_000, origins: ['http://localhost:3000'], timesCalls: false });
    expect(parseSettings(`${minimal}etcd: { metrics: extensive }\n`, 'c.yml').etcd.timesCalls).toBe(true);
    expect(() => parseSettings(`${minimal}etcd: { metrics: all }\n`, 'c.yml')).toThrow(
      'etcd.metrics must be basic or extensive',
    );
  });

  it.each(['*', 'https://*.example.com', 'null', 'example.com', 'https://example.com/'])(
    'rejects %s as an origin',
    (text) => {
      expect(() => parseSettings(`${minimal}etcd: { origins: ["${text}"] }\n`, 'c.yml')).toThrow(
        'etcd.origins[0] must',
      );
    },
  );

  it('reads additional host names', () => {
    const urlOf = (url: string) => parseSettings(`${minimal}http: { url: "${url}" }\n`, 'c.yml').http.url;
    expect(urlOf('https://Q.example.com:443/')).toBe('https://q.example.com');
    for (const url of ['q.example.com', 'https://q.example.com/ui', 'https://a:b@q.example.com'])
      expect(() => urlOf(url)).toThrow(/http\.url must be the URL of the console/);
    expect(parseSettings(`${minimal}http: { hosts: [q.example.com, n1] }\n`, 'c.yml').http.hosts).toEqual([
      'q.example.com',
      'n1',
    ]);
  });

  it('fills in defaults for a partial section', () => {
    expect(parseSettings(`${minimal}log: { level: debug }\n`, 'c.yml').log).toEqual({ level: 'debug', format: 'auto' });
  });

  it.each(['[::1]:7101', 'localhost:7101', '127.9.9.9:7101'])('accepts %s as a loopback address', (address) => {
    const settings = parseSettings(minimal.replace('127.0.0.1:7101', `"${address}"`), 'c.yml');
    expect(settings.members[0]?.clientAddress).toBe(address);
  });

  it('lets an insecure cluster listen on non-loopback addresses', () => {
    const text = minimal.replace('127.0.0.1:7201', 'n1.internal:7201');
    expect(parseSettings(`${text}insecure: true\n`, 'c.yml').members[0]?.peerAddress).toBe('n1.internal:7201');
  });
});

describe('DNS', () => {
  const withDns = (address: string, more = '') => `${minimal.replace('7202 }', `7202, dns: "${address}" }`)}${more}`;

  it('is served by the members that have a DNS address', () => {
    const { members, dns } = parseSettings(withDns('127.0.0.1:7302', 'dns: { namespace: prod, ttl: 0s }\n'), 'c.yml');
    expect(members.map(({ dnsAddress }) => dnsAddress)).toEqual([undefined, '127.0.0.1:7302', undefined]);
    expect(dns).toEqual({ namespace: 'prod', ttlSeconds: 0 });
  });

  it('defaults to off, the namespace "default" and a TTL of one second', () => {
    const { members, dns } = parseSettings(minimal, 'c.yml');
    expect(members.every(({ dnsAddress }) => dnsAddress === undefined)).toBe(true);
    expect(dns).toEqual({ namespace: 'default', ttlSeconds: 1 });
  });

  it.each([
    [withDns('127.0.0.1:7101'), 'members[1].dns is 127.0.0.1:7101, which is already the client address of n1'],
    [withDns('10.0.0.1:53'), 'members[1].dns is 10.0.0.1:53, which other hosts can reach'],
    [withDns('fd77::1:53'), 'put an IPv6 address in brackets, as in [fd77::1]:53'],
    [withDns('53'), 'members[1].dns must be host:port'],
    [`${minimal}dns: { ttl: 6s }\n`, 'dns.ttl must be between 0s and 5s, not 6s'],
    [`${minimal}dns: { ttl: 500ms }\n`, 'dns.ttl must be whole seconds'],
    [`${minimal}dns: { namespace: a/b }\n`, 'dns.namespace must start with an ASCII letter or digit and contain only'],
  ])('settings are validated', (text, expected) => {
    expect(parseError(text)).toContain(expected);
  });
});

describe('member and cluster IDs', () => {
  it('are 48-bit numbers that depend on both names', () => {
    const ids = [
      memberIdOf('a', 'n1'),
      memberIdOf('a', 'n2'),
      memberIdOf('b', 'n1'),
      clusterIdOf('a'),
      clusterIdOf('b'),
    ];
    expect(new Set(ids).size).toBe(ids.length);
    for (const id of ids) {
      expect(id).toBeGreaterThan(0);
      expect(id).toBeLessThan(2 ** 48);
    }
  });

  it('never change, because they are stored in data directories', () => {
    expect(clusterIdOf('quorate').toString(16)).toBe('cea371811718');
    expect(memberIdOf('quorate', 'n1').toString(16)).toBe('d5d6d148bede');
  });
});

describe('errors name the file, line, column and field', () => {
  it.each([
    [
      'an unknown field',
      `${minimal}raft:\n  heartbeet: 1s\n`,
      /^c\.yml:7:3: raft\.heartbeet is not a known field: did you mean "heartbeat"\?/,
    ],
    [
      'an origin for a host',
      `${minimal}http: { hosts: ['http://q'] }\n`,
      /^c\.yml:6:17: http\.hosts\[0\] must be a host/,
    ],
    ['one host without a list', `${minimal}http: { hosts: q }\n`, /http\.hosts must be a list of host names/],
    ['a bad size', `${minimal}retention: { log: 64 MB }\n`, /^c\.yml:6:19: retention\.log must be a size/],
    ['a size out of bounds', `${minimal}retention: { log: 1KiB }\n`, /retention\.log must be between 1MiB and 64GiB/],
    ['an unknown section', `${minimal}acl: {}\n`, /^c\.yml:6:1: acl is not a known field/],
    [
      'an unknown field of a member',
      minimal.replace('name: n2', 'role: x, name: n2'),
      /^c\.yml:4:7: members\[1\]\.role is not/,
    ],
    ['a missing field', minimal.replace(', peer: 127.0.0.1:7202', ''), /^c\.yml:4:5: members\[1\]\.peer is missing/],
    ['a missing section', 'cluster: quorate\n', /^c\.yml:1:1: members is missing/],
    ['an empty file', '', /^c\.yml:1:1: cluster is missing/],
    ['a list in place of the file', '- a\n', /^c\.yml:1:1: the file must be a section with the fields: cluster/],
    [
      'a number for a name',
      minimal.replace('cluster: quorate', 'cluster: 7'),
      /^c\.yml:1:10: cluster must be a string/,
    ],
    ['a duplicate name', minimal.replace('n3', 'n1'), /^c\.yml:5:13: members\[2\]\.name is "n1", which another member/],
    ['names that differ in case', minimal.replace('n3', 'N1'), /^c\.yml:5:13: members\[2\]\.name is "N1"/],
    ['a name with a slash', minimal.replace('n3', '../n3'), /^c\.yml:5:13: members\[2\]\.name must start with/],
    [
      'a duplicate address',
      minimal.replace('7203', '7101'),
      /^c\.yml:5:47: members\[2\]\.peer is 127\.0\.0\.1:7101, which is already the client address of n1/,
    ],
    [
      'one address under two names',
      minimal.replace('127.0.0.1:7203', 'localhost:7101'),
      /members\[2\]\.peer is localhost:7101/,
    ],
    [
      'an address without a port',
      minimal.replace('127.0.0.1:7101', '127.0.0.1'),
      /^c\.yml:3:25: members\[0\]\.client must be/,
    ],
    [
      'a port that does not exist',
      minimal.replace(':7101', ':71010'),
      /^c\.yml:3:25: members\[0\]\.client must be host:port/,
    ],
    ['an invalid IPv4 address', minimal.replace('127.0.0.1:7101', '127.0.0.256:7101'), /members\[0\]\.client must be/],
    [
      'an address nobody can connect to',
      minimal.replace('127.0.0.1:7101', '0.0.0.0:7101'),
      /members\[0\]\.client must be a specific host/,
    ],
    [
      'a number for a duration',
      `${minimal}raft:\n  election: 1000\n`,
      /^c\.yml:7:13: raft\.election must be a duration/,
    ],
    [
      'a unit that does not exist',
      `${minimal}raft:\n  election: 1 sec\n`,
      /^c\.yml:7:13: raft\.election .*not "1 sec"/,
    ],
    [
      'a duration out of bounds',
      `${minimal}raft:\n  heartbeat: 1ms\n`,
      /raft\.heartbeat must be between 10ms and 10s, not 1ms/,
    ],
    [
      'a heartbeat too slow for the election timeout',
      `${minimal}raft:\n  heartbeat: 100ms\n  election: 300ms\n`,
      /^c\.yml:7:14: raft\.heartbeat is 100ms, which must be less than a third of raft\.election \(300ms\)/,
    ],
    [
      'a default heartbeat too slow for the election timeout',
      `${minimal}raft:\n  election: 500ms\n`,
      /^c\.yml:7:3: raft\.heartbeat is 200ms/,
    ],
    [
      'a bad compaction age',
      `${minimal}retention:\n  compaction: never\n`,
      /^c\.yml:7:15: retention\.compaction must be .* or off\), not "never"/,
    ],
    [
      'a level that does not exist',
      `${minimal}log: { level: loud }\n`,
      /^c\.yml:6:15: log\.level must be one of: debug, info/,
    ],
    ['a string for a boolean', `${minimal}insecure: yes\n`, /^c\.yml:6:11: insecure must be true or false/],
    ['two fields of one name', `${minimal}cluster: b\n`, /^c\.yml:6:1: not valid YAML: .*unique/],
    ['a tab as indentation', `${minimal}raft:\n\telection: 1s\n`, /^c\.yml:7:1: not valid YAML: .*[Tt]ab/],
    ['a bracket that is not closed', 'cluster: [\n', /^c\.yml:2:1: not valid YAML/],
    ['an alias without an anchor', 'cluster: *x\n', /^c\.yml:1:10: not valid YAML/],
    ['two documents', `${minimal}---\n${minimal}`, /^c\.yml:6:1: not valid YAML/],
  ])('%s', (_what, text, expected) => {
    expect(parseError(text)).toMatch(expected);
  });

  it.each(['0', '-1MiB', '512', '1KiB', 'much', '[]'])('a quota of %s', (quota) => {
    expect(parseError(`${minimal}quota: ${quota}\n`)).toMatch(
      /^c\.yml:6:8: quota must be auto or a size between 1MiB and/,
    );
  });

  it('reports the first error in the file', () => {
    expect(parseError(`${minimal.replace('7202', 'x')}tls: {}\n`)).toMatch(/^c\.yml:4:/);
  });

  it.each(['client', 'peer'])('a %s address that other hosts can reach', (port) => {
    const text = minimal.replace(`${port}: 127.0.0.1`, `${port}: 10.0.0.7`);
    const message = parseError(text);
    expect(message).toMatch(
      new RegExp(`^c\\.yml:3:\\d+: members\\[0\\]\\.${port} is 10\\.0\\.0\\.7:7\\d01, which other hosts can reach`),
    );
    expect(message).toContain('insecure: true');
  });
});

describe('the settings file', () => {
  let directory = '';
  beforeEach(() => {
    directory = mkdtempSync(path.join(tmpdir(), 'quorate-settings-'));
  });
  afterEach(() => rmSync(directory, { recursive: true, force: true }));

  it('resolves the data path relative to its own directory', () => {
    const file = path.join(directory, 'c.yml');
    writeFileSync(file, `${minimal}data: ./here\n`);
    expect(loadSettings(file).members[0]?.dataDirectory).toBe(path.join(directory, 'here', 'n1'));
  });

  it('is named in the error if it does not exist', () => {
    const file = path.join(directory, 'none.yml');
    expect(settingsError(() => loadSettings(file))).toBe(
      `${file}: this settings file does not exist; specify another one with --settings`,
    );
  });

  describe('in other encodings', () => {
    const sample = readFileSync(shipped, 'utf8');
    const load = (bytes: Buffer) => {
      const file = path.join(directory, 'cluster.yml');
      writeFileSync(file, bytes);
      return loadSettings(file);
    };

    it.each(unambiguousEncodings)('parses the same in %s, with any line ending', (encoding) => {
      const plain = load(savedAs('UTF-8', sample));
      expect(load(savedAs(encoding, sample))).toEqual(plain);
      for (const end of ['\r\n', '\r']) expect(load(savedAs(encoding, sample.replaceAll('\n', end)))).toEqual(plain);
    });

    it('names a no-break space in place of any space, or parses the same', () => {
      const text = `${minimal}data: here # a comment\nraft:\n  election: 2s\n`;
      const plain = load(Buffer.from(text));
      for (const { index } of text.matchAll(/ /g)) {
        const bytes = Buffer.from(`${text.slice(0, index)}\xa0${text.slice(index + 1)}`);
        const lines = text.slice(0, index).split('\n');
        const last = lines.at(-1) ?? '';
        if (last.includes('#')) expect(load(bytes)).toEqual(plain);
        else
          expect(settingsError(() => load(bytes))).toContain(
            `cluster.yml:${lines.length}:${last.length + 1}: this line has a no-break space (U+00A0)`,
          );
      }
    });

    it('keeps using a data directory whose name ends in a no-break space', () => {
      mkdirSync(path.join(directory, 'data\xa0', 'n1'), { recursive: true });
      expect(load(Buffer.from(`${minimal}data: data\xa0\n`)).directory).toBe(path.join(directory, 'data\xa0'));
    });

    it('gives the cluster name of an incomplete file, or the same errors', () => {
      const file = path.join(directory, 'cluster.yml');
      writeFileSync(file, '# Ours.\rcluster: shop\r');
      expect(clusterNameIn(file)).toBe('shop');
      writeFileSync(file, 'cluster:\xa0shop\n');
      expect(settingsError(() => clusterNameIn(file))).toContain('cluster.yml:1:9: this line has a no-break space');
    });

    it('may be in Windows-1252 if only comments have non-ASCII characters', () => {
      const bytes = savedAs('Windows-1252', `# Größe\n${minimal}`);
      expect(load(bytes).clusterName).toBe('quorate');
    });

    it.each([
      ['Windows-1252', `${minimal}data: größe\n`, 'cluster.yml:6:7: the file is not UTF-8: save it as UTF-8'],
      ['UTF-16LE', minimal, 'cluster.yml:1:1: the file is not UTF-8 text (it has NUL bytes): save it as UTF-8'],
    ] as const)('is rejected in %s without a byte order mark', (encoding, text, expected) => {
      expect(settingsError(() => load(savedAs(encoding, text)))).toContain(expected);
    });
  });

  describe('the data path', () => {
    const load = (data: string) => parseSettings(`${minimal}data: ${data}\n`, path.join(directory, 'c.yml'));

    it('expands ~/ to the home directory', () => {
      expect(load('~/quorate')).toMatchObject({ directory: path.join(homedir(), 'quorate'), notes: [] });
    });

    it.each([
      ['$HOME/quorate', 'c.yml:6:7: data is "$HOME/quorate", but $HOME is not expanded'],
      ['/srv/$USER/quorate', '$USER is not expanded'],
      ["'%APPDATA%/quorate'", '%APPDATA% is not expanded'],
      ['~ann/quorate', 'only ~/ (your home directory) is expanded'],
    ])('rejects %s', (data, expected) => {
      expect(settingsError(() => load(data))).toContain(expected);
    });

    it.each(['~/quorate', '$HOME/quorate'])(
      'keeps using a directory literally named %s if it has data, with a note',
      (data) => {
        const literal = path.join(directory, data);
        mkdirSync(path.join(literal, 'n1'), { recursive: true });
        expect(load(data)).toMatchObject({
          directory: literal,
          notes: [`the data directory "${data}" is not expanded, because ${literal} already contains data`],
        });
      },
    );

    it('may contain $, ~ and % where they do not look like variables', () => {
      expect(load('a$b~c').directory).toBe(path.join(directory, 'a$b~c'));
      expect(load('100%').directory).toBe(path.join(directory, '100%'));
    });
  });

  it('fails to load if it is a directory', () => {
    expect(settingsError(() => loadSettings(directory))).toContain('cannot be read (EISDIR)');
  });
});

describe('the settings for Nacos', () => {
  const withNacos = (address: string, more = '') =>
    parseSettings(
      `cluster: a\nmembers: [{ name: n1, client: "127.0.0.1:7101", peer: "127.0.0.1:7201", nacos: "${address}" }]\n${more}`,
      'cluster.yml',
    );

  it('name an address and map namespace ids', () => {
    expect(withNacos('127.0.0.1:8848', 'nacos: { namespaces: { 5f3c-9a: prod } }')).toMatchObject({
      members: [{ nacosAddress: '127.0.0.1:8848' }],
      nacos: { namespace: 'default', namespaces: { '5f3c-9a': 'prod' } },
    });
  });

  it.each([
    ['127.0.0.1:6101', '', 'members[0].nacos serves gRPC on 127.0.0.1:7101, which is already the client address of n1'],
    ['127.0.0.1:65000', '', 'must have a port of at most 64535'],
    ['192.0.2.1:8848', '', 'TLS is not configured'],
    ['127.0.0.1:8848', 'nacos: { namespaces: { public: prod } }', 'for public, set nacos.namespace'],
  ])('reject %s %s', (address, more, message) => {
    expect(() => withNacos(address, more)).toThrow(message);
  });
});
