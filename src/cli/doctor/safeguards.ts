/** The items of the production checklist that depend on where the members run, and on their settings. */
import { parseAddress } from '../../base/settings/address.js';
import type { MemberStatus } from '../../client/index.js';
import { inOrder, type MemberView } from '../../terminal/connect/member-views.js';
import { counted, time } from '../../terminal/output/table.js';
import { type Finding, finding, isOnLoopback, stateOf } from './findings.js';

type Report = NonNullable<MemberStatus['safeguards']> & Pick<MemberStatus, 'name' | 'wallClockMs'>;

/** Prometheus considers a series stale after this time. */
const maxScrapeAgeMs = 5 * 60_000;
/** Allows for writing a backup when the interval is very short. */
const minBackupAgeLimitMs = 60_000;

const restart = 'then run "quorate cluster restart -- ssh {host} sudo systemctl restart quorate" or its equivalent';
const namesOf = (reports: readonly Report[]) => reports.map(({ name }) => name).join(', ');

/** Tells hosts apart only by their addresses, so it cannot see that two addresses share a host. */
export function checkQuorum(members: readonly MemberView[]): Finding {
  const hosts = members
    .filter(({ name, learner }) => name !== undefined && !learner)
    .map(({ address }) => (isOnLoopback(address) ? 'localhost' : parseAddress(address)?.host));
  const mostOnOneHost = Math.max(...hosts.map((host) => hosts.filter((each) => each === host).length));
  const survives = hosts.length - mostOnOneHost > hosts.length / 2;
  const layout = `${counted(hosts.length, 'voter')} on ${counted(new Set(hosts).size, 'host')}`;
  return finding(
    'quorum',
    'cluster',
    stateOf(!survives),
    survives ? layout : `${layout}: losing one host can stop the cluster`,
    'run three or five voters on separate hosts; "quorate invite NAME ADDRESS" adds one (docs/operations/deploy.md)',
  );
}

/** Members that do not respond are left out, because each is already a failure. */
export function checkSafeguards(members: readonly MemberView[]): Finding[] {
  const responding = inOrder(members).flatMap(({ status }) => status ?? []);
  const reports = responding.flatMap(({ safeguards, name, wallClockMs }) =>
    safeguards ? { ...safeguards, name, wallClockMs } : [],
  );
  return [checkBackups(reports), checkScrapes(reports), checkProbes(reports)];
}

/** Every backup has all the data, so one member's is enough. */
function checkBackups(reports: readonly Report[]): Finding {
  const scheduled = reports.filter(({ backupIntervalMs }) => backupIntervalMs > 0);
  if (scheduled.length === 0) {
    const advice = `add "snapshots: { directory: /var/backups/quorate }" to the members' settings, ${restart}`;
    return finding('backups', 'cluster', 'warning', 'no member takes scheduled backups', advice);
  }
  const isRecent = ({ lastBackupMs, backupIntervalMs, wallClockMs }: Report) =>
    wallClockMs - lastBackupMs <= Math.max(2 * backupIntervalMs, minBackupAgeLimitMs);
  const newest = Math.max(...scheduled.map(({ lastBackupMs }) => lastBackupMs));
  return finding(
    'backups',
    'cluster',
    stateOf(!scheduled.some(isRecent)),
    `scheduled on ${namesOf(scheduled)}; ${newest > 0 ? `the newest is from ${time(newest)}` : 'none has been saved yet'}`,
    'take one now with "quorate backup save FILE", and look for the cause in the members\' logs',
  );
}

function checkScrapes(reports: readonly Report[]): Finding {
  const missed = reports.filter(({ lastScrapeMs, wallClockMs }) => wallClockMs - lastScrapeMs > maxScrapeAgeMs);
  return finding(
    'monitoring',
    'cluster',
    stateOf(missed.length > 0),
    missed.length > 0 ? `no recent scrape of ${namesOf(missed)}` : `recently scraped: ${namesOf(reports)}`,
    'have Prometheus scrape /metrics on every member; "quorate who-can metrics" lists who may (docs/operations/monitoring.md)',
  );
}

function checkProbes(reports: readonly Report[]): Finding {
  const open = reports.filter(({ restrictsChecks }) => !restrictsChecks);
  return finding(
    'probes',
    'cluster',
    stateOf(open.length > 0),
    open.length > 0
      ? `health checks on ${namesOf(open)} may connect to any address that is not link-local`
      : 'health check targets are restricted',
    `add "checks: { allow: [NETWORK] }" with your services' networks to the members' settings, ${restart}`,
  );
}
