/**
 * Lets each kind of credential expire, and applies the manual's remedy. TLS uses the real clock, so certificates are
 * issued with a short life. Tokens and sessions expire when the members' clocks move.
 */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { until } from '../../support/until.js';
import { type AgingCluster, dayMs } from './cluster.js';
import type { Fleet } from './fleet.js';

export interface Scene {
  readonly cluster: AgingCluster;
  readonly fleet: Fleet;
  /** Records a problem unless the list is empty. */
  expectNone(problem: string, names: readonly string[]): void;
}

/** Long enough to start the programs, or to restart all members, and then to look for the warnings. */
export const certificateLifeMs = 50_000;
const days = certificateLifeMs / dayMs;

export async function authorityExpires(scene: Scene): Promise<void> {
  const { cluster, fleet } = scene;
  await expectWarned(scene, 'the CA', /certificate="ca"/, /its CA is valid until/);
  await untilExpired(cluster, 'ca');
  for (const line of ['certs rotate-ca', 'certs rotate-ca --finish']) await cluster.quorate(line);
  await renewMembers(cluster);
  for (const name of fleet.names) await cluster.quorate(`certs client ${name}`);
  await restartWithNewFiles(cluster);
  await expectRecovery(scene, 'the CA was replaced');
}

export async function memberCertificatesExpire(scene: Scene): Promise<void> {
  const { cluster } = scene;
  for (const name of cluster.names) await cluster.certificates.addMember(name, [], days / 2);
  await expectWarned(scene, "the members' certificates", /certificate="member"/, /its certificate is valid until/);
  await untilExpired(cluster, cluster.names.at(-1) ?? '');
  await renewMembers(cluster);
  await restartWithNewFiles(cluster);
  await expectRecovery(scene, "the members' certificates were renewed");
}

export async function clientCertificatesExpire(scene: Scene): Promise<void> {
  const { cluster, fleet, expectNone } = scene;
  for (const name of fleet.names) await cluster.certificates.addClient(name, days);
  // A certificate is presented only when a connection opens.
  await cluster.restart(...cluster.names);
  await expectNamed(scene, 'an expiring certificate', (name) => `name="${name}"`, /certificate.*expires/);
  await untilExpired(cluster, 'client-run');
  const logged = new Map(fleet.names.map((name) => [name, fleet.logOf(name).length]));
  await cluster.restart(...cluster.names);
  const saysWhy = await fleet.failing((name) => /certificate/i.test(fleet.logOf(name).slice(logged.get(name))), 30_000);
  expectNone('does not say that its certificate has expired', saysWhy);
  expectNone('lost its value with its certificate', await fleet.failing((name) => fleet.hasCurrentValue(name), 1_000));
  for (const name of fleet.names) await cluster.quorate(`certs client ${name}`);
  await expectRecovery(scene, 'its certificate was renewed');
}

/** The programs' tokens have the default lifetime of 90 days. */
export async function tokensExpire(scene: Scene): Promise<void> {
  const { cluster, fleet, expectNone } = scene;
  const label = (name: string) => `token="${name}-1"`;
  await cluster.setDay(85);
  await expectNamed(scene, 'an expiring token', label, /token.*expires/);
  await cluster.setDay(120);
  await expectNamed(scene, 'an expired token', label, /token.*expired/);
  const audited = polled(() => cluster.quorate('audit --denied --json'));
  const isAudited = async (name: string) => (await audited()).includes(`"${name}-1"`);
  expectNone('the audit log does not name the expired token of', await fleet.failing(isAudited, 20_000));
  for (const name of fleet.names) {
    await cluster.quorate(`token create ${name}-2 --for ${name} --ttl 365d --out ${name}/token`);
    await cluster.quorate(`token revoke ${name}-1 --for ${name}`).catch(() => expectNone('cannot revoke', [name]));
  }
  await expectRecovery(scene, 'its token was replaced');
  await cluster.setDay(400);
  await expectRecovery(scene, '400 days');
}

async function expectRecovery({ fleet, expectNone }: Scene, remedy: string): Promise<void> {
  expectNone(`does not follow its configuration, or is unlisted, after ${remedy}`, await fleet.stragglersAfter(remedy));
}

/** Checks that the metrics and `doctor` announce the expiry of a certificate of the cluster. */
async function expectWarned({ cluster, expectNone }: Scene, subject: string, series: RegExp, text: RegExp) {
  const isSoon = (line: string) => series.test(line) && Number(line.split(' ').at(-1)) * 1_000 < Date.now() + dayMs;
  const views = {
    'the metrics': async () => (await allMetrics(cluster)).split('\n').some(isSoon),
    doctor: async () => text.test(await cluster.doctor()),
  };
  for (const [view, warns] of Object.entries(views))
    await until(view, warns, 20_000, 1_000).catch(() => expectNone(`no warning about ${subject} in`, [view]));
}

/** Checks that the metrics and `doctor` name every program's credential. */
async function expectNamed(scene: Scene, subject: string, labelOf: (name: string) => string, text: RegExp) {
  const { cluster, fleet, expectNone } = scene;
  const [metrics, doctor] = [polled(() => allMetrics(cluster)), polled(() => cluster.doctor())];
  const inMetrics = async (name: string) => (await metrics()).includes(labelOf(name));
  const inDoctor = async (name: string) =>
    (await doctor()).split('\n').some((line) => text.test(line) && new RegExp(`\\b${name}\\b`).test(line));
  const [unmetered, undiagnosed] = await Promise.all([inMetrics, inDoctor].map((each) => fleet.failing(each, 25_000)));
  expectNone(`the metrics do not report ${subject} of`, unmetered ?? []);
  expectNone(`doctor does not report ${subject} of`, undiagnosed ?? []);
}

/** Lets concurrent callers share one run. */
function polled(read: () => Promise<string>): () => Promise<string> {
  let running: Promise<string> | undefined;
  return () => {
    running ??= read().finally(() => {
      running = undefined;
    });
    return running;
  };
}

async function allMetrics(cluster: AgingCluster): Promise<string> {
  return (await Promise.all(cluster.names.map((name) => cluster.metrics(name)))).join('\n');
}

async function untilExpired(cluster: AgingCluster, file: string): Promise<void> {
  const endMs = Date.parse(new X509Certificate(readFileSync(cluster.path(`certs/${file}.crt`))).validTo) + 1_000;
  await until(`${file}.crt has expired`, () => Date.now() > endMs, 3 * certificateLifeMs, 250);
}

async function renewMembers(cluster: AgingCluster): Promise<void> {
  for (const name of cluster.names) await cluster.quorate(`certs member ${name} 127.0.0.1`);
}

/** Open connections would hide a program that does not use the new files. */
async function restartWithNewFiles(cluster: AgingCluster): Promise<void> {
  const hasReloaded = async () =>
    (await allMetrics(cluster))
      .match(/^quorate_certificate_expiry.*certificate="member".*$/gm)
      ?.every((line) => Number(line.split(' ').at(-1)) * 1_000 > Date.now() + dayMs);
  await until('all members have reloaded their certificates', hasReloaded, 60_000, 500);
  await cluster.restart(...cluster.names);
}
