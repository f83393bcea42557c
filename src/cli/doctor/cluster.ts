/** Diagnoses running members from their status. */
import { isStarved } from '../../base/cpu-shortage.js';
import { packageVersion } from '../../base/package.js';
import { noQuorumRemedy } from '../../base/text/lost-quorum.js';
import type { MemberStatus } from '../../client/index.js';
import {
  hasHistoryAlarm,
  inOrder,
  lateAdvice,
  leaderOf,
  type MemberView,
  quorumWitness,
  votersOf,
} from '../../terminal/connect/member-views.js';
import { size } from '../../terminal/output/table.js';
import { causeIn } from '../../terminal/session.js';
import {
  checkCertificate,
  checkCpu,
  checkFsync,
  checkMemory,
  checkOpenFiles,
  checkPlaintext,
  type Finding,
  finding,
  stateOf,
} from './findings.js';
import { checkMemberMemory } from './memory.js';

/** Long enough to span many heartbeats, even with slow timers. */
const idleTimeoutMs = 10_000;

const reachAdvice = "list an address for each member in --endpoints, or run this in the cluster's network";
/** For a member that has responded at a configured endpoint, but not at its advertised address. */
const aliasAdvice =
  "the member responds at another address: open this port in the firewall, or, if you use a tunnel, run this in the cluster's network";

export function examineCluster(members: readonly MemberView[], requiresTls = false): Finding[] {
  const leader = leaderOf(members);
  const responding = members.flatMap(({ status }) => status ?? []);
  const late = members.filter(({ isLate }) => isLate).length;
  // The late members may have a leader, if they complete a majority.
  const voters = votersOf(members);
  const mayHaveLeader = late > 0 && voters.filter(({ status, isLate }) => status || isLate).length > voters.length / 2;
  const total = members.filter(({ hasAlias }) => !hasAlias).length;
  const counts = `${responding.length} of ${total} responding${late > 0 ? ` in time, ${late} late` : ''}`;
  const witness = quorumWitness(members);
  const found = `${counts}, leader: ${leader ?? witness?.leaderName ?? (mayHaveLeader ? 'unknown' : 'none')}`;
  const remedy = mayHaveLeader
    ? 'the cluster may still be serving requests: try again with a longer --timeout'
    : noQuorumRemedy;
  return [
    finding(
      'members',
      'cluster',
      stateOf(witness !== undefined, !leader && !witness),
      found,
      witness
        ? `${witness.name} has a quorum, but the other members cannot be reached from here: ${reachAdvice}`
        : remedy,
    ),
    ...checkVersions(responding),
    // The alarm of a member that has stepped aside says why it does not respond.
    ...inOrder(members)
      .filter(({ steppedAside }) => !steppedAside)
      .flatMap((view) =>
        view.status ? examineMember(view, view.status, requiresTls) : [checkUnreachable(view, witness !== undefined)],
      ),
  ];
}

function checkVersions(responding: readonly MemberStatus[]): Finding[] {
  if (responding.length === 0) return [];
  const own = packageVersion();
  const others = responding.filter(({ serverVersion }) => serverVersion !== own);
  const found =
    others.length === 0
      ? `the members and the CLI run ${own}`
      : `${others.map(({ name, serverVersion }) => `${name} runs ${serverVersion}`).join(', ')}, the CLI runs ${own}`;
  return [
    finding(
      'versions',
      'cluster',
      stateOf(others.length > 0),
      found,
      'upgrade whatever is older, one member at a time (docs/operations/upgrade.md)',
    ),
  ];
}

/** Returns true if the member is running but rejected the connection because of a connection limit. */
export function isOutOfConnections({ failure = '' }: MemberView): boolean {
  return /too many connections|connectionsPerAddress/.test(failure);
}

/** @param isProven true if the cluster has a quorum although no majority responds */
function checkUnreachable(view: MemberView, isProven: boolean): Finding {
  const { name, address, failure } = view;
  if (address === '')
    return finding(
      'members',
      'cluster',
      'warning',
      'a member was added but never started',
      'start it, or remove it with "quorate cluster remove"',
    );
  if (view.isForeign)
    return finding(
      'ports',
      name ?? address,
      'failure',
      `${address} leads to another cluster from here, and is left out`,
      view.hasAlias ? "run this in the cluster's network to check the advertised address" : reachAdvice,
    );
  const cause = causeIn(failure ?? '');
  if (isOutOfConnections(view))
    return finding(
      'ports',
      name ?? address,
      'failure',
      cause,
      'close unused connections, or raise the limit (docs/operations/tuning.md)',
    );
  if (view.isLate)
    return finding(
      'ports',
      name ?? address,
      'failure',
      `${address} accepts connections, but does not answer in time (${cause})`,
      lateAdvice,
    );
  if (view.denial)
    return finding(
      'ports',
      name ?? address,
      'failure',
      `${address} denies access (${cause})`,
      'the member is running, but may not know your credentials yet: check its contact with the leader',
    );
  if (/certificate|SSL|TLS/.test(cause))
    return finding(
      'certificates',
      name ?? address,
      'failure',
      cause,
      'check --cacert, --cert and --key; "quorate certs show" diagnoses certificate files',
    );
  return finding(
    'ports',
    name ?? address,
    'failure',
    `${address} does not respond (${cause})`,
    view.hasAlias ? aliasAdvice : isProven ? reachAdvice : 'start the member, or open this port in the firewall',
  );
}

/** The verdict follows the member's alarms, because the thresholds are in its settings. */
function checkFreeSpace({ name, diskFreeBytes, alarms }: MemberStatus): Finding {
  const has = (kind: string) => alarms.some((alarm) => alarm.kind === kind && alarm.member === name);
  const state = stateOf(has('disk'), has('diskfull'));
  return finding(
    'disk',
    name,
    state,
    `${size(diskFreeBytes)} free`,
    'free up space or enlarge the disk: at disk.reserve, the member steps aside or the cluster rejects writes that add data',
  );
}

function checkSyncs({ name, recentSyncMs, cpu }: MemberStatus): Finding | false {
  return recentSyncMs > 0 && checkFsync(name, recentSyncMs, cpu && isStarved(cpu) ? ' apart from waits for a CPU' : '');
}

function examineMember(
  { address, clockOffsetMs, diskStalled }: MemberView,
  status: MemberStatus,
  requiresTls: boolean,
): Finding[] {
  const { name, openFilesLimit, quotaBytes, certificateEndMs, caEndMs } = status;
  const isPartitioned = status.leaderId === 0 || status.leaderContactAgeMs > idleTimeoutMs;
  const ports = `responds at ${address} ${isPartitioned ? 'but has no contact with a leader' : 'and is in contact with the leader'}`;
  const isPlain = certificateEndMs === 0;
  return [
    finding(
      'ports',
      name,
      stateOf(false, isPartitioned),
      ports,
      hasHistoryAlarm(status)
        ? 'its peers reject it: see its history alarm'
        : 'the members must be able to reach each other\'s peer ports, which "quorate cluster members" lists',
    ),
    status.appliedIndex === 0 &&
      !hasHistoryAlarm(status) &&
      finding(
        'members',
        name,
        'warning',
        'has no data, and serves no reads',
        'unless the cluster is new, a member has lost its disk; it catches up once it reaches a majority that has the data',
      ),
    // These figures cover only the syncs that have completed.
    !diskStalled && checkSyncs(status),
    status.cpu !== null && checkCpu(name, status.cpu),
    status.diskFreeBytes > 0 && checkFreeSpace(status),
    clockOffsetMs !== undefined && checkClock(name, clockOffsetMs),
    openFilesLimit > 0 && checkOpenFiles(name, openFilesLimit),
    ...checkMemberMemory(status),
    quotaBytes > 0 &&
      status.quotaMember === name &&
      checkMemory(
        name,
        'the data uses',
        status.dataBytes,
        quotaBytes,
        'delete data and run "quorate cluster compact", or raise "quota"',
      ),
    certificateEndMs > 0 && checkCertificate(name, 'member', certificateEndMs),
    caEndMs > 0 && checkCertificate(name, 'ca', caEndMs),
    isPlain && checkPlaintext(name, address, requiresTls),
  ].filter((each) => each !== false);
}

function checkClock(of: string, offsetMs: number): Finding {
  const ms = Math.abs(offsetMs);
  const found =
    ms < 100
      ? 'in sync with this host'
      : `${(ms / 1000).toFixed(1)} s ${offsetMs > 0 ? 'ahead of' : 'behind'} this host`;
  const advice =
    'tokens, certificates and the audit log depend on the clock: run NTP on both hosts (timedatectl set-ntp true)';
  return finding('clock', of, stateOf(ms > 1_000, ms > 60_000), found, advice);
}
