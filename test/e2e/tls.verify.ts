/** A running cluster migrates from plain text to TLS and rotates its certificates and CA, without a failed request. */
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { CertificateFolder } from '../../src/cli/pki/folder.js';
import { connect, type QuorateClient } from '../../src/client/index.js';
import { TestCluster } from '../support/cluster.js';
import { until } from '../support/until.js';
import { Workload } from '../support/workload.js';

let cluster: TestCluster;
const clients: QuorateClient[] = [];
afterEach(async () => {
  await Promise.all(clients.splice(0).map((client) => client.close()));
  await cluster.stop();
});

async function settle(line: string): Promise<void> {
  const settings = await readFile(cluster.settingsPath, 'utf8');
  await writeFile(cluster.settingsPath, `${settings.replace(/^tls: .*\n/m, '')}${line}\n`);
}

async function restart(name: string): Promise<void> {
  await cluster.signal(name, 'SIGTERM');
  cluster.boot(name);
  await cluster.leader();
}

async function restartAll(): Promise<void> {
  for (const { name } of cluster.members) await restart(name);
}

async function certifyAll(folder: CertificateFolder): Promise<void> {
  for (const { name } of cluster.members) await folder.addMember(name);
}

function renewals(name: string): number {
  return cluster.output(name).split('new certificate, valid until').length - 1;
}

/** Issues new certificates and waits until the members reload them. */
async function renewAll(folder: CertificateFolder): Promise<void> {
  const before = cluster.members.map(({ name }) => renewals(name));
  await certifyAll(folder);
  await until('all use them', () => cluster.members.every(({ name }, i) => renewals(name) > (before[i] ?? 0)), 30_000);
}

it('TLS is enabled, and certificates and the CA are rotated, under load', { timeout: 240_000 }, async () => {
  cluster = await TestCluster.start();
  const folder = new CertificateFolder(path.join(cluster.directory, 'certs'));
  await folder.createAuthority('test');
  await certifyAll(folder);
  const loads = [new Workload([cluster.client()], 4, 'plain')];
  const encrypt = () => {
    const client = connect({ endpoints: cluster.endpoints, tls: { ca: folder.trusted } });
    clients.push(client);
    const load = new Workload([client], 4, `encrypted${clients.length}`);
    loads.push(load);
    return load;
  };
  await settle('tls: { members: accept }');
  await restartAll();
  const early = encrypt();
  for (const members of ['prefer', 'require']) {
    await settle(`tls: { members: ${members} }`);
    await restartAll();
  }
  await renewAll(folder);
  await folder.startRotation();
  await renewAll(folder);
  // The restart forces new handshakes between n1 and all peers.
  await restart('n1');
  // Clients must trust the new CA before the old one is removed.
  encrypt();
  await early.stop();
  await folder.finishRotation();
  await renewAll(folder);
  await restart('n2');
  for (const load of loads) {
    expect(load.acknowledged).toBeGreaterThan(20);
    await load.stop();
    expect(load.failures).toEqual([]);
    expect(await load.violations(cluster.client())).toEqual([]);
  }
});
