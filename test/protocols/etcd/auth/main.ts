/**
 * Runs scenarios.txt against real etcd and a real member.
 *
 * Usage: npm run verify -- etcd-auth [--record] [PART OF A NAME]
 *
 * Set ETCD to the etcd binary; otherwise it is built from test/protocols/etcd/judge with Go. --record writes etcd's
 * responses into the file and does not test Quorate.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { CertificateFolder } from '../../../../src/cli/pki/folder.js';
import { TestCluster } from '../../../support/cluster.js';
import { buildEtcd } from '../../../support/etcd-programs.js';
import { freePorts } from '../../../support/ports.js';
import { EtcdCluster } from '../etcd-cluster.js';
import { allFinished } from '../store.js';
import { play } from './play.js';
import { expected, readScenarios, record, type Scenario } from './script.js';

const { values, positionals } = parseArgs({ options: { record: { type: 'boolean' } }, allowPositionals: true });
const program = buildEtcd();
const scenarios = readScenarios().filter(({ name }) => name.includes(positionals.join(' ')));
const directory = await mkdtemp(path.join(tmpdir(), 'etcd-auth-'));
const certificates = new CertificateFolder(path.join(directory, 'certs'));
await certificates.createAuthority('test');
const { cert, key } = await certificates.addMember('n1');
const trusted = certificates.file('ca.crt');
let unexpected = 0;
const waiting = [...scenarios];
try {
  // Each store spends much of its short life waiting for its first election.
  await allFinished(Array.from({ length: 3 }, playWaiting));
} finally {
  await rm(directory, { recursive: true, force: true });
}
const steps = scenarios.flatMap((scenario) => scenario.steps);
console.log(
  `${scenarios.length} scenarios, ${steps.length} steps: ${steps.filter(({ here }) => here).length} expected differences, ${unexpected} unexpected`,
);
process.exitCode = unexpected > 0 || steps.length === 0 ? 1 : 0;

async function playWaiting(): Promise<void> {
  for (let scenario = waiting.shift(); scenario; scenario = waiting.shift()) {
    if (values.record) record(scenario, await atEtcd(scenario));
    else {
      compare(scenario, 'etcd', await atEtcd(scenario));
      compare(scenario, 'quorate', await atQuorate(scenario));
    }
  }
}

function compare(scenario: Scenario, store: 'etcd' | 'quorate', played: readonly string[]): void {
  for (const [at, line] of expected(scenario, store).entries()) {
    if (played[at] === line) continue;
    unexpected++;
    console.log(`${store}, ${scenario.name}:\n  expected ${line}\n  got      ${played[at]}`);
  }
}

async function atEtcd(scenario: Scenario): Promise<string[]> {
  const secure = `127.0.0.1:${(await freePorts(1))[0]}`;
  const flags = (url: string) => [
    ...['--listen-client-urls', `${url},https://${secure}`, '--bcrypt-cost', '4'],
    ...['--client-cert-auth', '--cert-file', cert, '--key-file', key, '--trusted-ca-file', trusted],
  ];
  const etcd = await EtcdCluster.start(1, { program, flags });
  const [plain = ''] = etcd.endpoints;
  return play(scenario, { plain, secure, ca: certificates.authority }).finally(() => etcd.stop());
}

async function atQuorate(scenario: Scenario): Promise<string[]> {
  const settings = `tls: ${JSON.stringify({ cert, key, ca: trusted, clients: 'optional' })}`;
  const cluster = await TestCluster.start({ members: 1, settings });
  const [plain = ''] = cluster.endpoints;
  return play(scenario, { plain, secure: plain, ca: certificates.authority }).finally(() => cluster.stop());
}
