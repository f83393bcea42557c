/** Starts a member with cluster.yml files that use every key and value format of each release. */

import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { freeNacosPort } from '../../../support/ports.js';
import { untilSucceeds } from '../../../support/until.js';
import { certify } from '../../certify.js';
import { expectEqual } from '../../checks.js';
import type { Play } from '../../group.js';
import { otherPorts } from '../../ports.js';
import { collect, hasEnded, launch, run, stop } from '../../processes.js';

interface SettingsFile {
  /** The release that introduced its keys. */
  readonly release: string;
  readonly title: string;
  readonly member: string;
  /** The host on which to probe the client port for readiness. */
  readonly host: string;
  readonly data: string;
  readonly text: (ports: readonly number[], nacosPort: number) => string;
}

const certifiedCluster = 'added';

const plainMember = ([client, peer]: readonly number[]) =>
  `members:\n  - name: n1\n    client: 127.0.0.1:${client}\n    peer: localhost:${peer}\n`;

const files: readonly SettingsFile[] = [
  {
    release: '0.1.0',
    title: 'only what is required',
    ...{ member: 'n1', host: '127.0.0.1', data: 'data/n1' },
    text: (ports) => `cluster: least\n${plainMember(ports)}`,
  },
  {
    release: '0.1.0',
    title: 'every key',
    ...{ member: 'N1', host: '[::1]', data: 'else/where/N1' },
    text: ([client, peer, dns]) => `cluster: "all.of_it-1"
members:
  - {name: N1, client: "[::1]:${client}", peer: localhost:${peer}, dns: 127.0.0.1:${dns}}
data: ./else/where
insecure: true
raft:
  heartbeat: 0.1s
  election: 1500ms
retention:
  compaction: 1.5h
  log: 1GiB
dns:
  namespace: prod
  ttl: 0s
log:
  level: debug
  format: pretty
`,
  },
  {
    release: '0.1.0',
    title: 'other spellings',
    ...{ member: 'n1', host: '127.0.0.1', data: 'data/n1' },
    text: (ports) => `cluster: other
${plainMember(ports)}retention: {compaction: 7d, log: 2048KiB}
raft: {election: 0.05m}
log: {level: warn, format: auto}
`,
  },
  {
    release: '0.2.0',
    title: 'every added key',
    ...{ member: 'n1', host: '127.0.0.1', data: 'data/n1' },
    text: ([client, peer, probes, zookeeper, consul, consulDns, eurekaPeer]) => `cluster: ${certifiedCluster}
members:
  - name: n1
    client: 127.0.0.1:${client}
    peer: 127.0.0.1:${peer}
    probes: 127.0.0.1:${probes}
    zookeeper: 127.0.0.1:${zookeeper}
tls:
  cert: certs/{member}.crt
  key: certs/{member}.key
  ca: certs/ca.crt
  clients: optional
  plain: [127.0.0.0/8]
  members: prefer
quota: 64MiB
http: {hosts: [quorate.example.com]}
etcd: {progress: 5s, origins: ["https://admin.example.com"], metrics: extensive}
consul: {address: "127.0.0.1:${consul}", dns: "127.0.0.1:${consulDns}", datacenter: eu-1, namespace: prod, connections: 100}
eureka: {namespace: prod, peers: ["http://127.0.0.1:${eurekaPeer}/eureka/"]}
audit: {mode: always, reads: true, directory: audit, size: 1MiB, files: 3}
secrets: {keys: other.keys}
snapshots: {directory: snapshots, every: 1h, keep: 2}
`,
  },
  {
    release: '0.3.0',
    title: 'every added key',
    ...{ member: 'n1', host: '127.0.0.1', data: 'data/n1' },
    text: ([client, peer, xds], nacos) => `cluster: ${certifiedCluster}
members:
  - {name: n1, client: "127.0.0.1:${client}", peer: "127.0.0.1:${peer}", xds: "127.0.0.1:${xds}", nacos: "127.0.0.1:${nacos}"}
tls: {xds: {clients: none, plain: [127.0.0.0/8]}}
disk: {reserve: 16MiB, warning: off}
limits:
  requestBuffers: 64MiB
  responseBuffers: auto
  gatewayResponse: 8MiB
  requestElements: 60000
  watchMemory: 64MiB
  connectionsPerAddress: 100
  consulRecord: 64KiB
  zookeeperRequest: 2MiB
  zookeeperReply: 16MiB
retention: {deletedDocuments: 30d}
checks: {allow: [127.0.0.0/8], deny: [127.0.0.9], ports: [443, 8000-8999]}
webhooks: {allow: [127.0.0.0/8], deny: [127.0.0.9], ports: [443]}
etcd: {enabled: false}
consul: {enabled: true, mounts: [{prefix: config/, namespace: prod}]}
eureka: {enabled: false}
apollo: {enabled: true, publicNamespaces: [infra/TEST1.db]}
zookeeper: {enabled: true, discovery: [{path: /services, namespace: prod, format: spring}]}
nacos: {namespace: prod, namespaces: {5f3c9a1e: staging}}
xds: {advertise: "localhost:${xds}"}
prometheus: {enabled: false}
console: {enabled: false}
`,
  },
  {
    release: '0.4.0',
    title: 'every added key',
    ...{ member: 'n1', host: '127.0.0.1', data: 'data/n1' },
    text: (ports) => `cluster: ${certifiedCluster}
${plainMember(ports)}http: {url: "https://quorate.example.com"}
issuers: {allow: [127.0.0.0/8], deny: [127.0.0.9], ports: [443, 8000-8999], serviceAccount: /no/such/account}
releases:
  prometheus: {url: "http://127.0.0.1:${ports[2]}", user: quorate, credentialsFile: password, tenant: shop}
apollo: {enabled: true, namespace: prod}
audit: {mode: false}
disk: {reserve: false, warning: false}
retention: {compaction: false, deletedDocuments: false}
`,
  },
  {
    release: '0.5.0',
    title: 'every added key',
    ...{ member: 'n1', host: '127.0.0.1', data: 'data/n1' },
    text: (ports) => `cluster: ${certifiedCluster}
${plainMember(ports)}dns: {maxStale: 30s}
`,
  },
  {
    release: '0.12.0',
    title: 'every added key',
    ...{ member: 'n1', host: '127.0.0.1', data: 'data/n1' },
    text: (ports) => `cluster: ${certifiedCluster}
${plainMember(ports)}auth: off
consul: {ignoreScopes: true}
checks: {allow: [0.0.0.0/0, "::/0", 169.254.1.0/24]}
webhooks: {allow: [0.0.0.0/0, "::/0", 169.254.1.0/24]}
`,
  },
  ...['auto', 'false'].map(
    (auth): SettingsFile => ({
      release: '0.12.0',
      title: `auth set to ${auth}`,
      ...{ member: 'n1', host: '127.0.0.1', data: 'data/n1' },
      text: (ports) => `cluster: ${certifiedCluster}\n${plainMember(ports)}auth: ${auth}\n`,
    }),
  ),
];

export async function settingsFiles({ versions, checks }: Play): Promise<void> {
  for (const { title, member, host, data, text } of files.filter(
    ({ release }) => release === versions.release.version,
  )) {
    const directory = path.join(versions.work, 'settings', title);
    mkdirSync(directory, { recursive: true });
    const ports = await otherPorts(7);
    await certify(path.join(directory, 'certs'), certifiedCluster, [member]);
    writeFileSync(path.join(directory, 'cluster.yml'), text(ports, await freeNacosPort()));
    writeFileSync(path.join(directory, 'password'), 'for Prometheus', { mode: 0o600 });
    await checks.check(`cluster.yml: ${title}`, async () => {
      const child = launch([...versions.new.command, 'member', '--name', member], { cwd: directory });
      const output = collect(child.stdout);
      await untilSucceeds(
        'the member is ready',
        async () => hasEnded(child) || (await fetch(`http://${host}:${ports[0]}/readyz`)).ok,
      );
      expectEqual(await stop(child), 0, `${output().slice(-200)} exit code`);
      expectEqual(existsSync(path.join(directory, data, 'CURRENT')), true, `whether ${data} contains data`);
    });
  }
  await checks.check('cluster.yml of the package loads', async () => {
    const file = path.join(versions.old.packageDirectory, 'cluster.yml');
    const ran = await run([...versions.new.command, 'member', '--name', 'nobody', '--settings', file]);
    const said = ran.output + ran.errors;
    expectEqual(
      [ran.code, said.includes('nobody')],
      [78, true],
      `${said}: the exit code and whether the error names the member`,
    );
  });
}
