/**
 * Detects divergence between members. The leader picks a log index, and each member responds with the running hash of
 * its applied changes once it has applied that index. The leader's conclusion (differences.ts) is sent to all members
 * with the next query.
 *
 * The leader picks the last index in its log, which no member has passed yet. Each member can therefore read its disk
 * exactly as of that entry.
 */
import type { Index, MemberId, Term } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { RaftStatus } from '../../core/raft/types.js';
import {
  type HashCheckResponseIn,
  HashCheckRequest as Query,
  HashCheckResponse as State,
} from '../../wire/proto/gen/internal.js';
import { replicaBounds } from '../bounds.js';
import type { ReplicaOptions } from '../options.js';
import type { Persister } from '../persister.js';
import type { HashCheckMessage } from '../transport/transport.js';
import type { MemberInfo } from '../types.js';
import { type Difference, findDifferences, type ReportedHash, type Slice } from './differences.js';
import { DiskScanPacer } from './disk-scan-pacer.js';

/** The leader's state for one consistency check, which compares the members' hashes at one log index. */
interface Round {
  readonly term: Term;
  readonly token: number;
  readonly index: Index;
  readonly slice: Slice | undefined;
  readonly startedAt: number;
  /** The known divergences that were sent to the peers with the query of this consistency check. */
  readonly differences: readonly Difference[];
  readonly responded: Set<MemberId>;
  /**
   * The hash that each member reported for the log index. Members that had none are compared in a later consistency
   * check.
   */
  readonly hashes: Map<MemberId, ReportedHash>;
  /**
   * Each member's hash of its on-disk records in the key range being compared, if it could read them. `to` is the
   * furthest key that any member reached, or undefined for the end of the data.
   */
  readonly stored: Map<MemberId, ReportedHash>;
  to: Uint8Array | undefined;
  evaluated: boolean;
}

/** A consistency check query that this member must respond to. On the leader, it comes from the member itself. */
interface PendingQuery {
  readonly leader: MemberId;
  readonly term: Term;
  readonly token: number;
  readonly index: Index;
  readonly slice: Slice | undefined;
}

export class ConsistencyCheck {
  private differences: readonly Difference[] = [];
  /** The last log index at which this member's data was seen to match the other members'. */
  private agreedIndex = 0 as Index;
  private round: Round | undefined;
  private tokens = 0;
  /** The latest consistency check query from the leader, and whether this member still has to respond to it. */
  private query: PendingQuery | undefined;
  private responsePending = false;
  private readonly agreed = new Map<MemberId, Index>();
  private readonly scanPacer: DiskScanPacer;

  /**
   * @param members lists every member that stores data
   * @param raft returns the current Raft status
   * @param persister writes the state machine to the store
   * @param onDifferences called when the set of diverged members changes
   */
  constructor(
    private readonly options: Pick<
      ReplicaOptions,
      'identity' | 'store' | 'transport' | 'scheduler' | 'bounds' | 'onFatal'
    >,
    private readonly members: { readonly list: readonly Pick<MemberInfo, 'id'>[] },
    private readonly raft: () => RaftStatus,
    private readonly persister: Pick<Persister, 'endAt'>,
    private readonly onDifferences: (differences: readonly Difference[]) => void,
    private readonly hasSteppedAside: (member: MemberId) => boolean = () => false,
  ) {
    this.scanPacer = new DiskScanPacer(this.bounds.comparePauseMs, options.scheduler.now());
  }

  private get self(): MemberId {
    return this.options.identity.memberId;
  }
  private get bounds() {
    return this.options.bounds ?? replicaBounds;
  }

  /** True if this member's data has diverged from the majority. */
  get differsFromMajority(): boolean {
    return this.differences.some(({ member, side }) => member === this.self && side === 0);
  }

  /** @param isLeader whether this member is the leader */
  tick(isLeader: boolean): void {
    if (isLeader) this.lead();
    else this.round = undefined;
    if (this.responsePending) this.respond();
  }

  /** Called when the state machine is persisted up to `index` and no other write is in flight. */
  onPersisted(index: Index): void {
    if (this.responsePending && this.query?.index === index) this.respond();
  }

  /** A peer that reconnects may have restarted, so discard its response to the consistency check in progress. */
  onConnected(peer: MemberId): void {
    const { round } = this;
    if (round?.evaluated) this.round = undefined;
    round?.responded.delete(peer);
    round?.hashes.delete(peer);
    round?.stored.delete(peer);
  }

  onMessage({ from, token, isResponse, data }: HashCheckMessage): void {
    if (isResponse) this.onState(from, token, data);
    else this.onQuery(from, token, data);
  }

  // ---- the leader ----

  private lead(): void {
    const now = this.options.scheduler.now();
    const { round } = this;
    if (round && now - round.startedAt < limits.compareMs) return;
    const { term, lastIndex } = this.raft();
    if (round?.term === term) {
      const age = now - round.startedAt;
      const complete = this.isComplete(round);
      if (!round.evaluated && (complete || age >= limits.compareWaitMs)) this.evaluate(round);
      const isBroadcast = this.differences === round.differences;
      if (!complete && isBroadcast && age < limits.compareTimeoutMs) return;
      if (isBroadcast && !this.needsRound(round, lastIndex)) return;
    }
    if (lastIndex > 0) this.startRound(term, lastIndex);
  }

  private startRound(term: Term, index: Index): void {
    const { self, differences } = this;
    const { transport, scheduler } = this.options;
    const token = ++this.tokens;
    const startedAt = scheduler.now();
    const slice = this.nextSlice(startedAt);
    const reports = {
      responded: new Set<MemberId>(),
      hashes: new Map<MemberId, ReportedHash>(),
      stored: new Map<MemberId, ReportedHash>(),
    };
    this.round = { term, token, index, slice, startedAt, differences, ...reports, to: slice?.from, evaluated: false };
    for (const to of this.peers) {
      const sent = differences.map(({ foundAt, ...difference }) => ({ ...difference, foundAtMs: foundAt }));
      const data = Query.encode({ term, index, slice, agreedIndex: this.agreed.get(to) ?? 0, differences: sent });
      transport.send({ kind: 'hashCheck', from: self, to, token, isResponse: false, data });
    }
    this.expect({ leader: self, term, token, index, slice });
  }

  private onState(from: MemberId, token: number, data: Uint8Array): void {
    const { round } = this;
    const { term, chainHash, agreedIndex, slice } = State.decode(data);
    if (!round || round.token !== token || round.term !== term || term !== this.raft().term) return;
    round.responded.add(from);
    if (chainHash !== '') round.hashes.set(from, { hash: chainHash, agreedIndex: agreedIndex as Index });
    if (slice) {
      round.stored.set(from, { hash: `${slice.hash} ${slice.to.toString('hex')}`, agreedIndex: agreedIndex as Index });
      // Members with different records may stop at different keys. Keep the furthest, so that the range includes any
      // record that one of them is missing.
      if (slice.to.length === 0) round.to = undefined;
      else if (round.to && Buffer.compare(slice.to, round.to) > 0) round.to = slice.to;
    }
    if (round.evaluated || this.isComplete(round)) this.evaluate(round);
  }

  private evaluate(round: Round): void {
    round.evaluated = true;
    const members = new Set(this.members.list.map(({ id }) => id));
    const known = this.differences.filter(({ member }) => members.has(member));
    const { index, hashes } = round;
    const comparison = { index, membership: this.raft().membership, wall: this.options.scheduler.wall() };
    const before = known.filter(({ slice }) => !slice);
    const applied = findDifferences({ ...comparison, hashes }, before);
    for (const member of applied.correct) this.agreed.set(member, index);
    if (applied.correct.includes(this.self)) this.agreedIndex = index;
    const storedBefore = known.filter(({ slice }) => slice);
    const stored = this.evaluateDisks(round, comparison, storedBefore);
    const isSame =
      applied.differences === before && stored === storedBefore && known.length === this.differences.length;
    this.setDifferences(isSame ? this.differences : [...applied.differences, ...stored]);
  }

  private evaluateDisks(
    { slice, stored, to, hashes }: Round,
    comparison: Omit<Parameters<typeof findDifferences>[0], 'hashes'>,
    known: readonly Difference[],
  ): readonly Difference[] {
    if (!slice || stored.size === 0) return known;
    const compared = { from: slice.from, to: to ?? slice.to };
    const { differences } = findDifferences({ ...comparison, hashes: stored, slice: compared }, known);
    // Move on to the next key range only if every member could read this one and all match. Otherwise it is compared
    // again.
    if (differences.length === 0 && stored.size === hashes.size)
      this.scanPacer.passed(to, this.options.scheduler.now());
    return differences;
  }

  /** True if every reachable member has responded. */
  private isComplete({ responded }: Round): boolean {
    return responded.has(this.self) && this.peers.every((id) => responded.has(id) || !this.mayRespond(id));
  }

  private mayRespond(peer: MemberId): boolean {
    return this.options.transport.isConnected(peer) && !this.hasSteppedAside(peer);
  }

  private needsRound({ index, hashes }: Round, lastIndex: Index): boolean {
    return (
      lastIndex > index ||
      this.nextSlice(this.options.scheduler.now()) !== undefined ||
      this.peers.some((id) => !hashes.has(id) && this.mayRespond(id))
    );
  }

  /**
   * A single member skips the disk scan: it has no peer to compare with, or to recover from if the scan hit a corrupt
   * record that might never have been read.
   */
  private nextSlice(now: number): Slice | undefined {
    return this.peers.length > 0 ? this.scanPacer.next(now, this.differences) : undefined;
  }

  private get peers(): MemberId[] {
    return this.members.list.flatMap(({ id }) => (id === this.self ? [] : id));
  }

  // ---- every member ----

  private onQuery(leader: MemberId, token: number, data: Uint8Array): void {
    const { term: leaderTerm, index, slice, agreedIndex, differences } = Query.decode(data);
    const term = leaderTerm as Term;
    const { query } = this;
    // Ignore queries from a deposed leader, and late or duplicate ones.
    if (term < this.raft().term || (query && (term < query.term || (term === query.term && token <= query.token))))
      return;
    if (agreedIndex > this.agreedIndex) this.agreedIndex = agreedIndex as Index;
    this.setDifferences(
      differences.map((sent) => ({
        member: sent.member as MemberId,
        side: sent.side,
        agreedIndex: sent.agreedIndex as Index,
        index: sent.index as Index,
        foundAt: sent.foundAtMs,
        ...(sent.slice && { slice: sent.slice }),
      })),
    );
    this.expect({ leader, term, token, index: index as Index, slice: slice ?? undefined });
  }

  private expect(query: PendingQuery): void {
    this.query = query;
    this.responsePending = true;
    this.persister.endAt = query.slice && query.index;
    this.respond();
  }

  /** Responds with this member's hashes, once it has reached the queried index. */
  private respond(): void {
    const { query } = this;
    const { store, onFatal } = this.options;
    if (!query || query.index > store.chainIndex) return;
    this.responsePending = false;
    this.persister.endAt = undefined;
    const { term, index, slice } = query;
    const state = { term, chainHash: store.chainAt(index) ?? '', agreedIndex: this.agreedIndex };
    if (!slice || index !== store.chainIndex) this.sendState(query, state);
    else
      this.read(index, slice).then(
        (read) => this.sendState(query, { ...state, slice: read }),
        (error: unknown) => onFatal(error),
      );
  }

  /**
   * Hashes the on-disk records in a key range as of log index `index`. Returns undefined if the store has already moved
   * past that index.
   */
  private async read(index: Index, { from, to }: Slice): Promise<HashCheckResponseIn['slice']> {
    const maxBytes = to.length > 0 ? Infinity : this.bounds.compareBytes;
    const read = await this.options.store.hashSlice(index, from, to, maxBytes);
    return read && { hash: read.hash, ...(read.to && { to: Buffer.from(read.to) }) };
  }

  private sendState({ leader: to, token }: PendingQuery, state: HashCheckResponseIn): void {
    const { self } = this;
    const data = State.encode(state);
    if (to === self) this.onState(self, token, data);
    else this.options.transport.send({ kind: 'hashCheck', from: self, to, token, isResponse: true, data });
  }

  private setDifferences(differences: readonly Difference[]): void {
    if (differences === this.differences || (differences.length === 0 && this.differences.length === 0)) return;
    this.differences = differences;
    this.onDifferences(differences);
  }
}
