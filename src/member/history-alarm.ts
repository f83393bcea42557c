/** Raises the `history` alarm while this member meets another cluster with the same name, or stays out of one. */
import { groupBy } from '../base/collections/group-by.js';
import type { Component } from '../base/components.js';
import { namesText } from '../base/conditions/text.js';
import type { MemberId } from '../base/ids.js';
import { limits } from '../base/limits.js';
import { twoClustersGuide } from '../base/text/history-advice.js';
import type { MemberReplica } from '../replica/replica.js';
import type { GrpcTransport, OtherMember } from '../replica/transport/grpc.js';
import type { ClusterHistory } from '../replica/transport/history.js';
import type { Summary } from '../replica/transport/summary.js';
import type { MemberInfo } from '../replica/types.js';
import { stayingOutMessage } from './staying-out.js';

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
  readonly history: ClusterHistory | undefined;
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
    // During a replacement, two members can have one name.
    members: [...new Set(members.flatMap(({ name }) => name || []))].sort(),
    memberIds: members.map(({ id }) => id),
    learners: members.flatMap(({ name, learner }) => (learner && name) || []),
    revision: machine.revision,
    hasQuorum: replica.status().leader !== undefined || 2 * intact.length > voters.length,
    isRestored: machine.era.restoreId !== undefined,
    restoreId: machine.era.restoreId,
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
      (each) => `${labelOf(each.history, each.summary)} ${each.summary?.isRestored}`,
    );
    const others = [...groups.values()].map((group): Side => {
      const [first] = group.toSorted((a, b) => (b.summary?.revision ?? 0) - (a.summary?.revision ?? 0));
      const names = group.map(({ id, summary }) => summary?.name ?? this.nameOf(id)).sort();
      return { names, history: first?.history, summary: first?.summary };
    });
    return [own, ...others];
  }

  private stayingOutMessage(): string | undefined {
    const { replica, transport, self, settingsFile: file } = this.context;
    if (file === undefined || replica.bootstrapped) return undefined;
    const { memberId: id, members: listed } = replica;
    return stayingOutMessage({ self: { ...self, id }, file, listed, gate: transport.bootstrap });
  }

  private nameOf(id: MemberId): string {
    return this.context.replica.members.find((each) => each.id === id)?.name ?? `member ${id.toString(16)}`;
  }
}

/** The steps depend on how the members are deployed, so they are in the manual. */
function twoClustersMessage(unordered: readonly Side[]): string {
  const sides = unordered.toSorted((a, b) => a.names.join().localeCompare(b.names.join()));
  return `these members have the data of different clusters with the same name: ${sides.map(describe).join('; ')}. Keep all data directories until you have chosen a side: see ${twoClustersGuide}`;
}

function describe({ names, history, summary }: Side): string {
  const subject = `${namesText(names)} ${names.length === 1 ? 'has' : 'have'}`;
  if (!summary) return `${subject} other data`;
  const { members, revision, isRestored, hasQuorum, clientAddress } = summary;
  const data = `${isRestored ? 'a restored backup' : 'a cluster'} of ${namesText(members)}`;
  const quorum = hasQuorum ? 'has a quorum' : 'has no quorum';
  return `${subject} ${data} (${labelOf(history, summary)}, revision ${revision}, ${quorum}, at ${clientAddress})`;
}

function labelOf(history: ClusterHistory | undefined, summary: Summary | undefined): string {
  if (summary?.restoreId) return `restore ${summary.restoreId.toString(16)}`;
  return history?.id ? `history ${history.id.toString(16)}` : `lineage ${(history?.lineage ?? 0).toString(16)}`;
}
