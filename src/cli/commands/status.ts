import { setTimeout as pause } from 'node:timers/promises';
import { type Command, Option } from 'commander';
import type { Freeze } from '../../client/index.js';
import { localAlarmKinds } from '../../replica/monitor/alarms.js';
import {
  callCommand,
  callSettings,
  eventText,
  type Format,
  printResult,
  type Servers,
  statusTimeoutOf,
} from '../../terminal/call.js';
import { inOrder, leaderOf, type MemberView, memberViews } from '../../terminal/connect/member-views.js';
import { loggedIn } from '../../terminal/connect/one-login.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { type Color, paint, paintRows } from '../../terminal/output/colors.js';
import { freezeText } from '../../terminal/output/release-text.js';
import { type Cell, escapeControls, size, table, time } from '../../terminal/output/table.js';
import { causeIn } from '../../terminal/session.js';
import type { Terminal } from '../../terminal/terminal.js';
import { currentFreezes } from '../current-freezes.js';
import { Screen } from '../live/screen.js';
import { fitted } from '../live/text-width.js';

const watchEveryMs = 1_000;

interface ClusterView {
  readonly members: readonly MemberView[];
  readonly freezes: readonly Freeze[] | undefined;
}

export function statusCommand(terminal: Terminal): Command {
  return callCommand('status', 'show the status of every member, and any alarms and freezes')
    .option('--hash', "also compute a hash of each member's state (reads all data)")
    .addOption(new Option('-w, --watch', 'refresh every second until Ctrl-C').conflicts('hash'))
    .addHelpText(
      'after',
      `
The exit code is 0 if a majority of the members agree on a leader, and 5 otherwise. A member counts as unreachable
if it does not respond within 2s, or within --timeout if you specify it.

Examples:
  quorate status
  quorate status --watch
  quorate status --hash --timeout 60s
  quorate status --json | jq -r '.members[] | select(.role == "LEADER").name'`,
    )
    .action(async (options: { hash?: boolean; watch?: boolean }, command: Command) => {
      const { timeoutMs, format, ...given } = callSettings(command, terminal);
      const servers = await loggedIn(given, timeoutMs);
      if (options.watch) return watch(servers, statusTimeoutOf(command), format, terminal);
      const hash = options.hash === true;
      const members = await memberViews(servers, hash ? timeoutMs : statusTimeoutOf(command), hash);
      const leader = leaderOf(members);
      const view = await viewOf(servers, members, statusTimeoutOf(command));
      printResult(terminal, format, statusJson(view), () => statusLines(view, hash, terminal).join('\n'));
      if (leader === undefined) {
        const cause = members.some(({ status }) => status)
          ? undefined
          : members.find(({ failure }) => failure)?.failure;
        const message =
          cause === undefined
            ? 'no majority of the members agrees on a leader'
            : `no member responds: ${causeIn(cause)}`;
        throw new CommandError(message, CommandExit.UNAVAILABLE);
      }
    });
}

async function viewOf(servers: Servers, members: readonly MemberView[], timeoutMs: number): Promise<ClusterView> {
  return { members, freezes: await currentFreezes(servers, members, timeoutMs) };
}

/** Shows a live table in a terminal. Otherwise prints one table after another. */
async function watch(servers: Servers, timeoutMs: number, format: Format, terminal: Terminal): Promise<void> {
  const signal = terminal.interrupted();
  let view = await viewOf(servers, await memberViews(servers, timeoutMs, false), timeoutMs);
  const lines = (columns?: number) => [
    `${time(Date.now())}, leader: ${leaderOf(view.members) ?? 'none'}`,
    ...statusLines(view, false, terminal, columns),
  ];
  const screen = terminal.drawable && !format ? new Screen(terminal, ({ columns }) => lines(columns)) : undefined;
  try {
    for (;;) {
      if (screen) screen.change();
      else terminal.write(`${format ? eventText(format, statusJson(view)) : `${lines().join('\n')}\n`}\n`);
      await pause(watchEveryMs, undefined, { signal }).catch(() => {});
      if (signal.aborted) return;
      view = await viewOf(servers, await refresh(servers, view.members, timeoutMs), timeoutMs);
    }
  } finally {
    screen?.close();
  }
}

/** Also queries the members that responded last time, because the given endpoint may be the member that fails. */
async function refresh(servers: Servers, before: readonly MemberView[], timeoutMs: number): Promise<MemberView[]> {
  const alive = before.filter(({ status }) => status);
  const known = (alive.length > 0 ? alive : before).flatMap(({ address }) => address || []);
  const members = await memberViews(
    { ...servers, endpoints: [...new Set([...servers.endpoints, ...known])] },
    timeoutMs,
    false,
  );
  return members.some(({ status }) => status) ? members : before.map((member) => ({ ...member, status: undefined }));
}

function statusJson({ members, freezes }: ClusterView): object {
  return { leader: leaderOf(members) ?? null, members: members.map(memberJson), alarms: alarmsOf(members), freezes };
}

function statusLines(
  { members: all, freezes = [] }: ClusterView,
  hash: boolean,
  { colours }: Terminal,
  columns?: number,
): string[] {
  const members = inOrder(all);
  const cut = (line: string) => (columns === undefined ? line : fitted(line, columns).trimEnd());
  return [
    ...paintRows(statusTable(members, hash).replace(/.+/g, cut), members.map(colorOf), colours),
    ...alarmLines(alarmsOf(members)).map((line) => paint(cut(line), 'red', colours)),
    ...[...quotaNote(members), ...levelNote(members), ...drillNote(members)].map((line) =>
      paint(cut(line), 'yellow', colours),
    ),
    ...freezes.map((freeze) => cut(`note: ${freezeText(freeze)}`)),
  ];
}

function colorOf({ status, diskStalled }: MemberView): Color | undefined {
  if (!status || diskStalled) return 'red';
  if (status.role === 'LEADER') return 'green';
  return status.recovering || status.leaderId === 0 ? 'yellow' : undefined;
}

interface AlarmView {
  readonly kind: string;
  readonly member: string;
  readonly since: string;
  readonly message: string;
}

export function statusTable(members: readonly MemberView[], hash: boolean): string {
  const header = [
    'NAME',
    'ROLE',
    'TERM',
    'APPLIED',
    'REVISION',
    'KEYS',
    'LEASES',
    'WATCHERS',
    'MEMORY',
    'DISK',
    'LEVEL',
    'CLIENT',
  ];
  if (hash) header.push('HASH', 'AT INDEX');
  const rows = members.map(({ address, name, status, denial, readReplica, steppedAside, diskStalled }): Cell[] => {
    const stall = diskStalled ? ', disk stalled' : '';
    if (!status) {
      const state = denial ? 'access denied' : steppedAside ? 'stepped aside' : 'unreachable';
      const row: Cell[] = [
        name,
        address === '' ? 'not started' : state + stall,
        ...Array<Cell>(9).fill(undefined),
        address,
      ];
      return hash ? [...row, undefined, undefined] : row;
    }
    const role = readReplica ? 'read replica' : status.role.toLowerCase();
    const row: Cell[] = [
      status.name,
      (status.recovering ? `${role}, recovering` : role) + stall,
      status.term,
      status.appliedIndex,
      status.revision,
      status.keys,
      status.leases,
      status.watchers,
      size(status.memoryBytes),
      size(status.diskBytes),
      status.level,
      address,
    ];
    return hash ? [...row, status.stateHash, status.stateHashIndex] : row;
  });
  return table(header, rows, ['WATCHERS', 'LEASES', 'KEYS', 'TERM', 'APPLIED']);
}

/**
 * Returns the leader's alarms, which are the most current, plus local alarms and stalls, which an older leader does not
 * know. Without a leader, returns all alarms.
 */
export function alarmsOf(members: readonly MemberView[]): AlarmView[] {
  const statuses = members.flatMap(({ status }) => status ?? []);
  const leader = statuses.find(({ role }) => role === 'LEADER');
  const alarms = new Map<string, AlarmView>();
  for (const status of statuses)
    for (const { kind, member, sinceMs, message } of status.alarms)
      if (!leader || status === leader || localAlarmKinds.has(kind) || kind === 'diskstall')
        alarms.set(`${kind} ${member}`, { kind, member, since: new Date(sinceMs).toISOString(), message });
  return [...alarms.values()];
}

/** Returns one line per distinct alarm message. */
export function alarmLines(alarms: readonly AlarmView[]): string[] {
  return [...new Set(alarms.map(({ message }) => `alarm: ${escapeControls(message)}`))];
}

/** Returns a warning if the data size is close to the memory quota. */
export function quotaNote(members: readonly MemberView[]): readonly string[] {
  const statuses = members.flatMap(({ status }) => status ?? []);
  // Use the smallest reported quota, because a recently started member may not know every member's quota yet.
  const [tightest] = statuses.filter(({ quotaBytes }) => quotaBytes > 0).sort((a, b) => a.quotaBytes - b.quotaBytes);
  if (!tightest) return [];
  const { dataBytes, quotaBytes, quotaMember } = tightest;
  const isFull = statuses.some(({ alarms }) => alarms.some(({ kind }) => kind === 'nospace'));
  if (dataBytes < 0.8 * quotaBytes || isFull) return [];
  const share = Math.floor((100 * dataBytes) / quotaBytes);
  if (share >= 100)
    return [
      `Large records bring the data size to ${share}% of the memory quota of ${quotaMember} (${size(quotaBytes)}). More large records may be rejected; other writes are accepted.`,
    ];
  return [
    `Data size is at ${share}% of the memory quota of ${quotaMember} (${size(quotaBytes)}). At 100%, new data is rejected.`,
  ];
}

/** Returns the remaining steps of an unfinished upgrade, if any. */
export function levelNote(members: readonly MemberView[]): readonly string[] {
  const statuses = members.flatMap(({ status }) => status ?? []);
  const level = Math.max(0, ...statuses.map((status) => status.level));
  const highest = Math.max(0, ...statuses.map((status) => status.knownLevel));
  // A member without data does not know the cluster's level.
  if (highest <= level || statuses.every(({ appliedIndex }) => appliedIndex === 0)) return [];
  const supporting = statuses.filter(({ knownLevel }) => knownLevel === highest).map(({ name }) => name);
  const known = `The cluster is at feature level ${level}; ${supporting.join(', ')} ${supporting.length === 1 ? 'supports' : 'support'} level ${highest}.`;
  if (supporting.length < members.length)
    return [`${known} Upgrade the other members, then run "quorate cluster upgrade".`];
  return [
    `${known} Run "quorate cluster upgrade" to raise it, or it is raised automatically one day after the last member was upgraded. Until then you can downgrade.`,
  ];
}

function drillNote(members: readonly MemberView[]): readonly string[] {
  if (!members.some(({ status }) => status?.drill)) return [];
  return [
    'This cluster is a drill copy: it delivers no webhooks, runs no health checks and connects to nothing outside.',
  ];
}

/** Converts a member's status for JSON or YAML output. */
export function memberJson({ address, name, status, readReplica, steppedAside, diskStalled }: MemberView): object {
  const conditions = { ...(steppedAside && { steppedAside }), ...(diskStalled && { diskStalled }) };
  if (!status) return { name: name ?? null, clientAddress: address, reachable: false, ...conditions };
  return {
    name: status.name,
    clientAddress: address,
    reachable: true,
    memberId: status.memberId,
    clusterId: status.clusterId,
    role: status.role,
    ...(readReplica && { readReplica }),
    leader: status.leaderName === '' ? null : status.leaderName,
    term: status.term,
    revision: status.revision,
    compactedRevision: status.compactedRevision,
    firstIndex: status.firstIndex,
    lastIndex: status.lastIndex,
    commitIndex: status.commitIndex,
    appliedIndex: status.appliedIndex,
    leaderContactAgeMs: status.leaderContactAgeMs,
    keys: status.keys,
    leases: status.leases,
    watchers: status.watchers,
    memoryBytes: status.memoryBytes,
    diskBytes: status.diskBytes,
    diskFreeBytes: status.diskFreeBytes === 0 ? null : status.diskFreeBytes,
    dataBytes: status.dataBytes,
    quotaBytes: status.quotaBytes === 0 ? null : status.quotaBytes,
    recovering: status.recovering,
    ...conditions,
    version: status.serverVersion,
    level: status.level,
    knownLevel: status.knownLevel,
    ...(status.drill && { drill: true }),
    ...(status.stateHash === '' ? {} : { stateHash: status.stateHash, stateHashIndex: status.stateHashIndex }),
  };
}
