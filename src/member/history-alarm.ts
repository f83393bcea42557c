/** Raises the `history` alarm while this member meets another cluster with the same name, or stays out of one. */
import { groupBy } from '../base/collections/group-by.js';
import type { Component } from '../base/components.js';
import { namesText } from '../base/conditions/text.js';
import type { MemberId } from '../base/ids.js';
import { limits } from '../base/limits.js';
import { joinCommand, renameAdvice, restoreSteps, twoClustersGuide } from '../base/text/history-advice.js';
import { shellWord } from '../base/text/shell-word.js';
import type { MemberReplica } from '../replica/replica.js';
import type { GrpcTransport, OtherMember } from '../replica/transport/grpc.js';
import type { History } from '../replica/transport/history.js';
import type { Summary } from '../replica/transport/summary.js';
import type { MemberInfo } from '../replica/types.js';

/** A rejected member calls again every second, so one that has been silent for this long is gone. */
const silenceMs = 5_000;

interface Context {
  readonly self: Omit<MemberInfo, 'id'>;
  /** Undefined for a member that joins, which never bootstraps from a list. */
  readonly settingsFile: string | undefined;
  readonly replica: MemberReplica;
  readonly transport: Pick<GrpcTransport, 'bootstrap' | 'statusOf'>;
  now(): number;
}

interface Sighting extends OtherMember {
  readonly at: number;
}

/** The members that share one history. */
interface Side {
  readonly names: readonly string[];
  readonly history: History | undefined;
  readonly summary: Summary | undefined;
}

export function summaryOf({ replica, transport, self }: Pick<Context, 'replica' | 'transport' | 'self'>): Summary {
  const { machine, members, memberName, memberId } = replica;
  const voters = members.filter(({ learner }) => !learner);
  const intact = voters.filter(
    ({ id }) => (id === memberId ? replica.peerStatus : transport.statusOf(id))?.recovering === false,
  );
  return {
    name: memberName,
    clientAddress: self.clientAddress,
    members: members.flatMap(({ name }) => name || []).sort(),
    revision: machine.revision,
    hasQuorum: replica.status().leader !== undefined || 2 * intact.length > voters.length,
    isRestored: machine.era.restoreId !== undefined,
  };
}

export class HistoryAlarm implements Component {
  readonly waitsUntilCurrent = false;
  readonly periodic = { everyMs: 1_000, run: () => this.update() };
  private readonly sightings = new Map<string, Sighting>();
  /** The message without its revisions. They are not refreshed, because each new message is logged. */
  private subject = '';

  constructor(private readonly context: Context) {}

  onOtherCluster(other: OtherMember): void {
    const key = `${other.id} ${other.summary?.clientAddress}`;
    if (this.sightings.has(key) || this.sightings.size < limits.members)
      this.sightings.set(key, { ...other, at: this.context.now() });
  }

  update(): void {
    const { replica, now } = this.context;
    for (const [key, { at }] of this.sightings) if (now() - at > silenceMs) this.sightings.delete(key);
    const message = this.sightings.size > 0 ? twoClustersMessage(this.sides()) : this.stayingOutMessage();
    const subject = message?.replace(/revision \d+/g, '') ?? '';
    if (subject === this.subject) return;
    this.subject = subject;
    const since = replica.alarms.find(({ kind }) => kind === 'history')?.since ?? replica.wallMs();
    replica.warnings.set('history', message ? [{ kind: 'history', member: replica.memberId, since, message }] : []);
  }

  private sides(): Side[] {
    const { replica, transport, self } = this.context;
    const peers = replica.members.filter(({ id }) => transport.statusOf(id)).map(({ name }) => name);
    const { history } = replica.peerStatus;
    const own = { names: [self.name, ...peers].sort(), history, summary: summaryOf(this.context) };
    const groups = groupBy(
      [...this.sightings.values()],
      (each) => `${labelOf(each.history)} ${each.summary?.isRestored}`,
    );
    const others = [...groups.values()].map((group): Side => {
      const [first] = group.toSorted((a, b) => (b.summary?.revision ?? 0) - (a.summary?.revision ?? 0));
      const names = group.map(({ id, summary }) => summary?.name ?? this.nameOf(id)).sort();
      return { names, history: first?.history, summary: first?.summary };
    });
    return [own, ...others];
  }

  /** Returns why a member without data does not bootstrap, if that needs a person. */
  private stayingOutMessage(): string | undefined {
    const { replica, transport, self, settingsFile: file } = this.context;
    if (file === undefined || replica.bootstrapped) return undefined;
    const start = `${self.name} has no data, and does not start a new cluster, because`;
    for (const [id, { cause, status, summary }] of transport.bootstrap.objections) {
      const peer = replica.members.find((each) => each.id === id);
      if (peer && cause === 'addressee')
        return `${start} ${peer.name}'s address ${peer.peerAddress} belongs to ${summary?.name ?? 'another member'}, which has data. Correct the names and addresses in ${file}; a member cannot be renamed`;
      if (!peer || cause !== 'sender') continue;
      if (status?.bootstrapped === false)
        return `${start} the settings of ${peer.name} do not list ${self.name}. Start all members with the same list`;
      const unlisted = summary?.members.filter((name) => !replica.members.some((each) => each.name === name)) ?? [];
      const members = summary ? ` of ${namesText(summary.members)}` : '';
      return `${start} ${peer.name} already belongs to a cluster${members}, which does not know this member. Editing ${file} does not add a member. ${renameAdvice(unlisted)}To add ${self.name}, stop it, and start it once with "${joinCommand(self, file, peer.clientAddress)}"`;
    }
    return undefined;
  }

  private nameOf(id: MemberId): string {
    return this.context.replica.members.find((each) => each.id === id)?.name ?? `member ${id.toString(16)}`;
  }
}

function twoClustersMessage(unordered: readonly Side[]): string {
  const sides = unordered.toSorted((a, b) => a.names.join().localeCompare(b.names.join()));
  return [
    `these members have the data of different clusters with the same name, so they do not connect: ${sides.map(describe).join('; ')}`,
    'Nothing was deleted. If a peer address is wrong, correct it',
    'Otherwise choose a side, which need not be the larger one; "quorate backup save COPY --endpoints ADDRESS" saves and summarizes its data',
    ...sides.map((side) => remedyFor(side, sides)),
    `See ${twoClustersGuide}`,
  ].join('. ');
}

function describe({ names, history, summary }: Side): string {
  const subject = `${namesText(names)} ${names.length === 1 ? 'has' : 'have'}`;
  if (!summary) return `${subject} data from an earlier version`;
  const { members, revision, isRestored, clientAddress } = summary;
  const data = `${isRestored ? 'a restored backup' : 'a cluster'} of ${namesText(members)}`;
  return `${subject} ${data} (${labelOf(history)}, revision ${revision}, at ${clientAddress})`;
}

function labelOf(history: History | undefined): string {
  return history?.id ? `history ${history.id.toString(16)}` : `lineage ${(history?.lineage ?? 0).toString(16)}`;
}

/** Members with empty directories can only catch up from a side that has a quorum without them. */
function remedyFor(kept: Side, sides: readonly Side[]): string {
  const start = `To keep the data of ${namesText(kept.names)}`;
  if (!kept.summary?.hasQuorum) {
    const endpoint = shellWord(kept.summary?.clientAddress ?? 'ADDRESS');
    return `${start}, run "quorate backup save FILE --endpoints ${endpoint}", stop all members, ${restoreSteps}`;
  }
  const others = sides.flatMap((side) => (side === kept ? [] : side.names));
  const steps =
    others.length === 1 ? 'its data directory aside, and start it' : 'their data directories aside, and start them';
  return `${start}, stop ${others.join(', ')}, move ${steps} again`;
}
