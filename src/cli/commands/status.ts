import { setTimeout as sleep } from 'node:timers/promises';
import { type Command, Option } from 'commander';
import type { Severity } from '../../base/conditions/condition.js';
import { isListedIn } from '../../base/conditions/table.js';
import { namesText } from '../../base/conditions/text.js';
import { lostQuorumAdvice } from '../../base/text/lost-quorum.js';
import { KnownCluster } from '../../client/connection/known-cluster.js';
import {
  callCommand,
  callSettings,
  eventText,
  type Format,
  printResult,
  type Servers,
  statusTimeoutOf,
} from '../../terminal/call.js';
import {
  hasHistoryAlarm,
  inOrder,
  lateAdvice,
  leaderOf,
  type MemberView,
  memberViews,
  quorumWitness,
} from '../../terminal/connect/member-views.js';
import { loggedIn } from '../../terminal/connect/one-login.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { type Color, paint, paintRows } from '../../terminal/output/colors.js';
import { type Cell, escapeControls, size, table, time } from '../../terminal/output/table.js';
import { causeIn } from '../../terminal/session.js';
import type { Terminal } from '../../terminal/terminal.js';
import { alarmsOf } from '../conditions/cluster-facts.js';
import { type CurrentConditions, currentConditions, localMessage } from '../conditions/current.js';
import { Screen } from '../live/screen.js';
import { fitted } from '../live/text-width.js';

const watchEveryMs = 1_000;

interface ClusterView extends CurrentConditions {
  readonly members: readonly MemberView[];
}

export function statusCommand(terminal: Terminal): Command {
  return callCommand(
    'status',
    'show the status of every member, and any alarms, freezes, evacuations and other conditions',
  )
    .option('--hash', "also compute a hash of each member's state (reads all data)")
    .addOption(new Option('-w, --watch', 'refresh every second until Ctrl-C').conflicts('hash'))
    .addHelpText(
      'after',
      `
The exit code is 0 if a majority of the members agree on a leader, and 5 otherwise, or if a member has diverged or
belongs to another cluster. A member counts as unreachable if it does not respond within 2s, or within --timeout
if you specify it.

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
      // The other side may deny access, or be unknown to the members that respond.
      const alarmed = members.flatMap(({ status }) => (status && hasHistoryAlarm(status) ? status.name : []));
      const witness = quorumWitness(members);
      if (witness && alarmed.length === 0)
        throw new CommandError(
          `${witness.name} has a quorum, but the other members cannot be reached from here; to see them, list an address for each in --endpoints`,
          CommandExit.UNAVAILABLE,
        );
      if (leader === undefined && !witness) {
        const cause = members.some(({ status }) => status)
          ? undefined
          : members.find(({ failure }) => failure)?.failure;
        const message =
          cause === undefined
            ? `no majority of the members agrees on a leader; ${firstStartAdvice(members)}${lostQuorumAdvice}`
            : `no member responds: ${causeIn(cause)}`;
        throw new CommandError(message, CommandExit.UNAVAILABLE);
      }
      if (alarmed.length > 0)
        throw new CommandError(
          `the members are not one cluster: see the history alarm of ${namesText(alarmed)}`,
          CommandExit.UNAVAILABLE,
        );
      const diverged = alarmsOf(members).flatMap(({ kind, member }) => (kind === 'corrupt' ? member : []));
      if (diverged.length > 0)
        throw new CommandError(
          `the members' data has diverged: see the corrupt alarm of ${namesText(diverged)}`,
          CommandExit.UNAVAILABLE,
        );
    });
}

/** Returns an empty string unless the members that respond are empty, and so wait for the others. */
function firstStartAdvice(members: readonly MemberView[]): string {
  const silent = members.flatMap(({ name, address, status }) => (status ? [] : (name ?? address)));
  if (silent.length === 0 || members.some(({ status }) => status && status.lastIndex > 0)) return '';
  return `those that respond have no data, and a new cluster waits for every listed member, so start ${namesText(silent)}; `;
}

async function viewOf(servers: Servers, members: readonly MemberView[], timeoutMs: number): Promise<ClusterView> {
  return { members, ...(await currentConditions(servers, members, timeoutMs)) };
}

/** Shows a live table in a terminal. Otherwise prints one table after another. */
async function watch(servers: Servers, timeoutMs: number, format: Format, terminal: Terminal): Promise<void> {
  const signal = terminal.interrupted();
  const cluster = new KnownCluster();
  let view = await viewOf(servers, await refresh(servers, cluster, [], timeoutMs), timeoutMs);
  const lines = (columns?: number) => [
    `${time(Date.now())}, leader: ${leaderOf(view.members) ?? quorumWitness(view.members)?.leaderName ?? 'none'}`,
    ...statusLines(view, false, terminal, columns),
  ];
  const screen = terminal.drawable && !format ? new Screen(terminal, ({ columns }) => lines(columns)) : undefined;
  try {
    for (;;) {
      if (screen) screen.change();
      else terminal.write(`${format ? eventText(format, statusJson(view)) : `${lines().join('\n')}\n`}\n`);
      await sleep(watchEveryMs, undefined, { signal }).catch(() => {});
      if (signal.aborted) return;
      view = await viewOf(servers, await refresh(servers, cluster, view.members, timeoutMs), timeoutMs);
    }
  } finally {
    screen?.close();
  }
}

/** Also queries the members that responded last time, because the given endpoint may be the member that fails. */
async function refresh(
  servers: Servers,
  cluster: KnownCluster,
  before: readonly MemberView[],
  timeoutMs: number,
): Promise<MemberView[]> {
  const alive = before.filter(({ status }) => status);
  const addresses = (alive.length > 0 ? alive : before).flatMap(({ address }) => address || []);
  const members = await memberViews(servers, timeoutMs, false, { cluster, addresses });
  if (before.length === 0 || members.some(({ status }) => status)) return members;
  return before.map((member) => ({ ...member, status: undefined }));
}

function statusJson({ members, conditions, wasRead }: ClusterView): object {
  const freezes = conditions
    .filter(({ kind }) => kind === 'freeze')
    .map(({ namespace, reason = '', author = '', sinceMs, untilMs }) => ({
      namespace,
      reason,
      author,
      sinceMs,
      untilMs,
    }));
  const foreign = members.filter(({ isForeign }) => isForeign);
  return {
    leader: leaderOf(members) ?? null,
    members: members.filter(({ isForeign }) => !isForeign).map(memberJson),
    ...(foreign.length > 0 && {
      otherCluster: foreign.map(({ name, address }) => ({ name: name ?? null, clientAddress: address })),
    }),
    alarms: alarmsOf(members).map(({ kind, member, sinceMs, message }) => ({
      kind,
      member,
      since: new Date(sinceMs).toISOString(),
      message,
    })),
    ...(wasRead && { freezes }),
    conditions,
    conditionsComplete: wasRead,
  };
}

function statusLines(view: ClusterView, hash: boolean, { colours }: Terminal, columns?: number): string[] {
  const members = inOrder(view.members.filter((member) => !member.isForeign && !isListedByAlias(member)));
  const cut = (line: string) => (columns === undefined ? line : fitted(line, columns).trimEnd());
  return [
    ...paintRows(statusTable(members, hash).replace(/.+/g, cut), members.map(colorOf), colours),
    ...[...foreignLines(view.members), ...aliasLines(view.members), ...lateLines(members), ...conditionLines(view)].map(
      ({ text, color }) => (color ? paint(cut(text), color, colours) : cut(text)),
    ),
  ];
}

function foreignLines(members: readonly MemberView[]): { text: string; color: Color }[] {
  const foreign = inOrder(members.filter(({ isForeign }) => isForeign));
  if (foreign.length === 0) return [];
  const names = namesText(foreign.map(({ name, address }) => (name ? `${address} (${name})` : address)));
  const verb = foreign.length === 1 ? 'leads' : 'lead';
  return [
    { text: escapeControls(`warning: left out ${names}, which ${verb} to another cluster from here`), color: 'yellow' },
  ];
}

/** True if the member has a row at another address, such as a tunnel, and this row would add nothing to it. */
function isListedByAlias({ hasAlias, isForeign, denial, diskStalled }: MemberView): boolean {
  return hasAlias === true && !isForeign && !denial && !diskStalled;
}

function aliasLines(members: readonly MemberView[]): { text: string; color: Color }[] {
  const addresses = inOrder(members.filter(isListedByAlias)).map(({ name, address }) => `${address} (${name})`);
  if (addresses.length === 0) return [];
  const subject = addresses.length === 1 ? 'an advertised address does' : 'advertised addresses do';
  return [
    { text: escapeControls(`warning: ${subject} not respond from here: ${namesText(addresses)}`), color: 'yellow' },
  ];
}

function lateLines(members: readonly MemberView[]): { text: string; color: Color }[] {
  const late = members.filter(({ isLate }) => isLate).map(({ name, address }) => name ?? address);
  if (late.length === 0) return [];
  const verbs = late.length === 1 ? 'accepts connections, but does' : 'accept connections, but do';
  return [
    { text: escapeControls(`warning: ${namesText(late)} ${verbs} not answer in time; ${lateAdvice}`), color: 'yellow' },
  ];
}

const looks: Record<Severity, { readonly label: string; readonly color?: Color }> = {
  fault: { label: 'fault', color: 'red' },
  warning: { label: 'warning', color: 'yellow' },
  planned: { label: 'note' },
};

export function conditionLines({ conditions, failure }: Omit<CurrentConditions, 'wasRead'>) {
  const lines = conditions
    .filter((each) => isListedIn('status', each))
    .map((each) => {
      const { label, color } = looks[each.severity];
      const text = [localMessage(each), each.remedy].filter(Boolean).join('; ');
      return { text: `${each.kind === 'alarm' ? 'alarm' : label}: ${text}`, color };
    });
  if (failure !== undefined)
    lines.push({
      text: `warning: freezes, evacuations and other conditions may be missing: ${failure}`,
      color: 'yellow',
    });
  return lines.map(({ text, color }) => ({ text: escapeControls(text), color }));
}

function colorOf({ status, diskStalled }: MemberView): Color | undefined {
  if (!status || diskStalled) return 'red';
  if (status.role === 'LEADER') return 'green';
  return status.recovering || status.leaderId === 0 ? 'yellow' : undefined;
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
