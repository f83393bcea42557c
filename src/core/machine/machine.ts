/** The replicated state machine: batches in; results, changes and writes out. Equal batches make equal states, byte for byte. */

import { assert, unreachable } from '../../base/assert.js';
import { isDenial, isProvisional } from '../../base/errors.js';
import {
  ANONYMOUS,
  clusterTime,
  type Index,
  index as indexOf,
  type Key,
  type LeaseId,
  type MemberId,
  type Principal,
  type Revision,
  revision as revisionOf,
  type Term,
  term as termOf,
} from '../../base/ids.js';
import { since } from '../../base/levels.js';
import type { ConfigVersion } from '../model/config-keys.js';
import type { KeyVersion } from '../model/key-version.js';
import type { Publication } from '../model/publication.js';
import { isForeignLease } from './auth/lease-rights.js';
import { denialOf, nameOfUser } from './auth/permission.js';
import { AuthTable } from './auth/table.js';
import type { Batch, Request, Run } from './batch.js';
import { type BoundsAt, boundsAt } from './bounds.js';
import { BulkStreams, checkFreshPacket, type RunOperation } from './bulk-streams.js';
import { applyCommand, type Command, growthOf, type SingleCommand } from './commands/all.js';
import { readTxn } from './commands/txn.js';
import { configAt, configHistory, configVersion } from './config/config-view.js';
import { DocumentVersions } from './config/document-versions.js';
import { ProposalTable } from './config/proposal-table.js';
import { checkPublication } from './config/publication.js';
import { ReleaseTable } from './config/release-table.js';
import { checkRelease } from './config/releasing.js';
import { ConfigRules } from './config/rules.js';
import { SecretView } from './config/secret-view.js';
import { RequestDeduplication } from './deduplication.js';
import { asError, failure } from './failure.js';
import { type Contents, historyOf, memoryOf } from './footprint.js';
import type { Growth } from './growth.js';
import { Compaction } from './kv/compaction.js';
import { Journal } from './kv/journal.js';
import { KeySpace } from './kv/key-space.js';
import { checkRevision, keysOf, lastChangeIn, rangeOf } from './kv/range.js';
import { expire } from './leases/expiry.js';
import { LeaseTable } from './leases/leases.js';
import { OriginTable } from './origins.js';
import type { Parts } from './parts.js';
import { passOn } from './registry/passing.js';
import { type ServiceState, ServiceTable } from './registry/services.js';
import type {
  Applied,
  ErrorResult,
  KeysQuery,
  KeysResult,
  MachineMeta,
  MachineStatus,
  OriginState,
  Outcome,
  RangeQuery,
  RangeResult,
  Result,
  SessionState,
  TxnCommand,
  TxnResult,
  VersionReader,
  VersionRef,
  Write,
} from './types.js';
import { ZnodeTree } from './znodes/tree.js';

/** Records of the machine's image. */
type ImageRecord = Exclude<Write, { kind: 'dropVersion' }>;

export interface MachineOptions {
  /** Reads versions whose writes were reported with persisted(). */
  readonly reader: VersionReader;
  /** Memory for newest values. */
  readonly cacheBytes: number;
  /** Only tests set them. */
  readonly boundsAt?: BoundsAt;
}

export class Machine {
  private readonly journal = new Journal();
  /** Others only read it. */
  readonly auth = new AuthTable(this.journal);
  private readonly deduplication: RequestDeduplication;
  private readonly bulk: BulkStreams;
  private readonly origins = new OriginTable(this.journal);
  private readonly keys: KeySpace;
  private readonly compaction: Compaction;
  private readonly parts: Parts;
  private readonly boundsAt: BoundsAt;
  private appliedTerm: Term = termOf(0);
  private remembered = 0;

  constructor(options: MachineOptions) {
    this.boundsAt = options.boundsAt ?? boundsAt;
    const bounds = { ...this.boundsAt(since.first) };
    const leases = new LeaseTable(this.journal);
    this.deduplication = new RequestDeduplication(this.journal, bounds);
    const services = new ServiceTable(leases);
    this.keys = new KeySpace(options.reader, options.cacheBytes, leases, services, this.journal);
    this.bulk = new BulkStreams(this.keys, this.journal, bounds);
    this.compaction = new Compaction(this.keys, this.journal, bounds);
    const documents = new DocumentVersions(this.keys);
    this.parts = {
      keys: this.keys,
      znodes: new ZnodeTree(this.keys, this.journal, () => this.parts),
      leases,
      services,
      secrets: new SecretView(this.keys, documents),
      compaction: this.compaction,
      documents,
      releases: new ReleaseTable(this.keys, documents),
      proposals: new ProposalTable(this.keys, documents, () => this.parts.level),
      auth: this.auth,
      rules: new ConfigRules(this.keys),
      principal: ANONYMOUS,
      level: since.first,
      bounds,
      clock: clusterTime(0),
      wallMs: 0,
      batchIndex: indexOf(0),
      chosenIds: 0,
    };
  }

  get revision(): Revision {
    return this.keys.revision;
  }
  /** The oldest revision that can be read; 0: nothing was compacted. */
  get compactedRevision(): Revision {
    return this.keys.compactedRevision;
  }
  /** Of the cluster: what all its members know how to do (base/levels.ts). */
  get level(): number {
    return this.parts.level;
  }
  /** What it takes of a member's memory, and what of that a compaction gives back; bytes, the same on all members (footprint.ts). */
  get memoryBytes(): number {
    return memoryOf(this.contents) + this.znodes.memoryBytes;
  }
  /** The memory of large records, in addition to memoryBytes (surcharge.ts). */
  get surchargeBytes(): number {
    return this.keys.surcharges.total + this.auth.surchargeBytes;
  }
  get historyBytes(): number {
    return historyOf(this.contents);
  }
  private get contents(): Contents {
    const { leases, services } = this.parts;
    const { size: keys, live, characters, older } = this.keys.index;
    return { keys, live, characters, older, leases: leases.size, leased: leases.keys, instances: services.listed };
  }
  /** Others only read it, at revisions that are kept. */
  get releases(): ReleaseTable {
    return this.parts.releases;
  }
  get proposals(): Omit<ProposalTable, 'write' | 'writeContent' | 'load'> {
    return this.parts.proposals;
  }
  get documents(): Omit<DocumentVersions, 'added' | 'released' | 'pruned' | 'purged' | 'load' | 'finishLoad'> {
    return this.parts.documents;
  }
  get rules(): Omit<ConfigRules, 'write' | 'load'> {
    return this.parts.rules;
  }
  /** Others only read it. */
  get znodes(): ZnodeTree {
    return this.parts.znodes;
  }
  get clock(): Parts['clock'] {
    return this.parts.clock;
  }
  get secrets(): SecretView {
    return this.parts.secrets;
  }
  get appliedIndex(): Index {
    return this.parts.batchIndex;
  }

  /** Takes one record of an image into a new machine: versions in revision order, after all others. */
  load(record: ImageRecord): void {
    switch (record.kind) {
      case 'version':
        this.keys.load(record.version);
        this.parts.rules.load(record.version);
        this.parts.documents.load(record.version);
        this.parts.releases.load(record.version);
        this.parts.proposals.load(record.version);
        return;
      case 'lease':
        if (record.lease !== undefined) this.parts.leases.load(record.id, record.lease);
        return;
      case 'znode':
        if (record.record !== undefined) this.znodes.records.load(record.path, record.record);
        return;
      case 'request':
        if (record.record !== undefined) this.deduplication.load(record.id, record.record);
        return;
      case 'origin':
        this.origins.load(record.member, record.state);
        return;
      case 'auth':
        if (record.json !== undefined) this.auth.load(record.name, record.json);
        return;
      case 'bulk':
        if (record.state !== undefined) this.bulk.load(record.stream, record.state);
        return;
      default:
        unreachable(record);
    }
  }

  /** Ends loading. Undefined: there was no image, the machine is empty. */
  finishLoad(meta: MachineMeta | undefined): void {
    if (meta !== undefined) this.raise(meta.level);
    this.deduplication.finishLoad();
    this.znodes.finishLoad();
    this.parts.documents.finishLoad();
    this.bulk.finishLoad();
    this.parts.services.finishLoad();
    if (meta === undefined) return;
    this.keys.revision = meta.revision;
    this.keys.compactedRevision = meta.compactedRevision;
    this.compaction.cursor = meta.compactionCursor;
    this.parts.clock = meta.clock;
    this.parts.batchIndex = meta.appliedIndex;
    this.appliedTerm = meta.appliedTerm;
  }

  /**
   * Applies a committed entry: moves the clock, runs the commands (so a keep-alive in the entry wins over its clock), then expires leases
   * that are due, lets instances pass that nothing checks any more, and scrubs on, each a bounded number.
   * @param own whether callers of this origin wait here: only then are outcomes made
   */
  apply(batch: Batch, own: (member: MemberId, incarnation: number) => boolean): Applied {
    const { parts } = this;
    assert(batch.index === parts.batchIndex + 1, `entry ${batch.index} is applied after ${parts.batchIndex}`);
    parts.batchIndex = batch.index;
    parts.chosenIds = 0;
    this.appliedTerm = batch.term;
    this.remembered = 0;
    if (batch.level !== undefined && batch.level > parts.level) this.raise(batch.level);
    if (batch.clock > parts.clock) parts.clock = batch.clock;
    parts.wallMs = batch.wallMs;
    this.deduplication.expire(parts.clock);
    this.bulk.begin(batch.index, parts.clock);
    const outcomes: { sequence: number; outcome: Outcome }[] = [];
    for (const run of batch.runs) this.applyRun(run, own(run.member, run.incarnation) ? outcomes : undefined);
    expire(parts);
    passOn(parts);
    const znodeEvents = parts.znodes.endBatch(parts.bounds.expiriesPerEntry);
    this.compaction.scrub();
    this.keys.pending.endBatch(batch.index);
    const { writes, changes } = this.journal.take();
    return { meta: this.meta(), outcomes, changes, znodeEvents, writes };
  }

  private raise(level: number): void {
    this.parts.level = level;
    Object.assign(this.parts.bounds, this.boundsAt(level));
  }

  private applyRun(run: Run, outcomes: { sequence: number; outcome: Outcome }[] | undefined): void {
    const { requests } = run;
    for (let i = this.origins.accept(run); i < requests.length; i++) {
      const request = requests[i];
      if (request === undefined) continue;
      this.parts.principal = request.principal ?? ANONYMOUS;
      if (request.requestId !== '' && request.command.kind !== 'leaseKeepAlive') {
        const outcome = this.applyOnce(request);
        outcomes?.push({ sequence: run.firstSequence + i, outcome });
      } else {
        const result = this.run(request.command, outcomes !== undefined);
        outcomes?.push({ sequence: run.firstSequence + i, outcome: { result, revision: this.revision } });
      }
    }
  }

  /** Runs a request with an id, unless it was run before: then its outcome is the same again. */
  private applyOnce({ requestId, command }: Request): Outcome {
    const name = nameOfUser(this.auth, this.parts.principal, requestId);
    const known = this.deduplication.find(name);
    if (known !== undefined) {
      if (known.command === command.kind) return known.outcome;
      const result = failure('REQUEST_ID_REUSED', `request id ${requestId} was used for another request`, {
        requestId,
      });
      return { result, revision: this.revision };
    }
    const result = this.run(command, true);
    const outcome = { result, revision: this.revision };
    // These are retried under the same ID: a denied request after a login, a provisional one by the member.
    if (result.kind === 'error' && (isDenial(result.reason) || isProvisional(result.reason))) return outcome;
    this.deduplication.remember(name, {
      index: this.parts.batchIndex,
      position: this.remembered++,
      appliedAt: this.parts.clock,
      command: command.kind,
      outcome,
    });
    return outcome;
  }

  /** See CommandType.apply. */
  private run(command: Command, detail: boolean): Result {
    const { parts } = this;
    const denial = denialOf(parts, command, parts.principal, parts.wallMs);
    if (denial) return denial;
    if (command.kind !== 'bulk') return applyCommand(parts, command, detail);
    const stream = nameOfUser(this.auth, parts.principal, command.stream);
    return checkFreshPacket(parts, command) ?? this.bulk.apply({ ...command, stream }, this.runOperation);
  }

  /** An operation of a bulk command: a command as any other, of which nobody wants the details. */
  private readonly runOperation: RunOperation = (operation) => this.run(operation, false);

  private meta(): MachineMeta {
    return {
      appliedIndex: this.parts.batchIndex,
      appliedTerm: this.appliedTerm,
      revision: this.keys.revision,
      compactedRevision: this.keys.compactedRevision,
      compactionCursor: this.compaction.cursor,
      clock: this.parts.clock,
      level: this.parts.level,
    };
  }

  /** The writes of batches up to `upTo` can now be read through the VersionReader. */
  persisted(upTo: Index): void {
    this.keys.pending.persisted(upTo);
  }

  /**
   * Answers a range query with all of etcd's options.
   * @param maxBytes of a plain query: bounds the keys and values that are read (at least one item); `more` tells that it did
   * @param counting false: the `count` of a plain query need not go past the page, which spares a walk over the rest of the range
   * @throws QuorateError REVISION_COMPACTED, REVISION_IN_FUTURE
   */
  range(query: RangeQuery, maxBytes: number = Number.POSITIVE_INFINITY, counting = true): RangeResult {
    this.mustBeReadable(query.revision);
    return rangeOf(this.keys, query, maxBytes, counting);
  }

  /**
   * The mere keys of a range. Nothing is read for them, while range() must read an old version to tell anything else of it.
   * @throws QuorateError REVISION_COMPACTED, REVISION_IN_FUTURE
   */
  keysAt(query: KeysQuery): KeysResult {
    this.mustBeReadable(query.revision);
    return keysOf(this.keys, query);
  }

  /** The revision in which a key of the range was last put or deleted; of deletions, compactions forget those before them. 0: none is known. */
  lastChange(range: Pick<KeysQuery, 'key' | 'end'>): Revision {
    return lastChangeIn(this.keys, range);
  }

  /**
   * Answers a txn that changes nothing.
   * @throws QuorateError TOO_MANY_CHANGES, REVISION_COMPACTED, REVISION_IN_FUTURE
   */
  readTxn(txn: TxnCommand): TxnResult {
    const result = readTxn(this.parts, txn);
    if (result.kind === 'error') throw asError(result);
    return result;
  }

  /**
   * A version by name, such as the previous one of a Change: sure to be there in the turn in which the change came out, and as long as
   * no compaction has passed it.
   */
  read(ref: VersionRef): KeyVersion {
    return this.keys.read(ref);
  }

  /** The live version of `key` just before `revision`, if it is still kept (prev_kv of a history event). */
  versionBefore(key: Key, revision: Revision): VersionRef | undefined {
    const before = revisionOf(revision - 1);
    if (before < this.keys.compactedRevision) return undefined;
    return this.keys.index.get(key)?.liveAt(before);
  }

  /** When the key was last deleted, whether or not it is there again; 0: never, or before a compaction. */
  lastDeletion(key: Key): Revision {
    return this.keys.index.get(key)?.lastDeletion ?? revisionOf(0);
  }

  lease(id: LeaseId): { ttlMs: number; remainingMs: number; keys: readonly Key[] } | undefined {
    const times = this.leaseTimes(id);
    return times && { ...times, keys: [...(this.parts.leases.get(id)?.keys ?? [])].sort() };
  }

  /** The same without its keys, of which there may be many. */
  leaseTimes(id: LeaseId): { ttlMs: number; remainingMs: number } | undefined {
    const lease = this.parts.leases.get(id);
    return lease && { ttlMs: lease.ttlMs, remainingMs: Math.max(0, lease.deadline - this.clock) };
  }

  /** Undefined: there is no such lease, or it is no session of ZooKeeper's protocol. */
  sessionOf(id: LeaseId): SessionState | undefined {
    return this.parts.leases.get(id)?.session;
  }

  /** Whether the lease is reserved for another user than the caller. */
  isForeignLease(id: LeaseId, principal: Principal): boolean {
    return isForeignLease(this.parts, id, principal);
  }

  countSessions(): ReturnType<LeaseTable['countSessions']> {
    return this.parts.leases.countSessions();
  }

  /** Estimates the change in the state's size if the command were applied now. */
  growthOf(command: SingleCommand): Growth {
    return growthOf(this.parts, command);
  }

  /** Whether a request of this id was applied, so that a repeat of it gets the first answer. */
  remembers(requestId: string, principal = ANONYMOUS): boolean {
    return this.deduplication.find(nameOfUser(this.auth, principal, requestId)) !== undefined;
  }

  /** Why a release of the publication would be rejected now; undefined: it would begin. */
  checkRelease(publication: Publication): ErrorResult | undefined {
    return checkPublication(this.parts, publication) ?? checkRelease(this.parts, publication);
  }

  /** Why the command would not be allowed if it were applied now; undefined: it would be. */
  denialOf(command: Command, principal: Principal, wallMs: number): ErrorResult | undefined {
    return denialOf(this.parts, command, principal, wallMs);
  }

  /** The lease that a key hangs on; undefined: there is no such key. */
  leaseOf(key: Key): LeaseId | undefined {
    const entry = this.keys.index.get(key);
    return entry?.live ? entry.lease : undefined;
  }

  /** Whether a client had it granted, or a registration: it is none of the machine's own. */
  isOfClient(id: LeaseId): boolean {
    return this.parts.leases.ofClients(id) !== undefined;
  }

  /** How many instances of a service the guard remembers and holds; undefined: there is nothing of the service. */
  service(
    namespace: string,
    name: string,
  ): Pick<ServiceState, 'listed' | 'suspects' | 'ended' | 'settings'> | undefined {
    return this.parts.services.get(`${namespace}/${name}`);
  }

  leaseIds(): readonly LeaseId[] {
    return this.parts.leases.ids();
  }

  /** The ids of all leases, the one that expires first before the others. */
  leaseIdsByDeadline(): readonly LeaseId[] {
    return this.parts.leases.idsByDeadline();
  }

  /** A compaction has more to forget. */
  get compacting(): boolean {
    return this.compaction.cursor !== undefined;
  }

  originState(member: MemberId): OriginState | undefined {
    return this.origins.get(member);
  }

  status(): MachineStatus {
    const { leases, services } = this.parts;
    const [lease, znode] = [leases.next, this.znodes.next];
    const next = (znode && !(lease && lease.deadline < znode.deadline) ? znode : lease)?.deadline;
    return {
      keys: this.keys.index.live,
      leases: leases.size,
      nextDeadline: next,
      backlog: this.compacting || services.hasWork || (next !== undefined && next <= this.clock),
    };
  }

  /**
   * The document as of `revision` (0 = current); undefined when it did not exist then.
   * @throws QuorateError REVISION_COMPACTED, REVISION_IN_FUTURE
   */
  config(namespace: string, key: string, revision: Revision = revisionOf(0)): ConfigVersion | undefined {
    this.mustBeReadable(revision);
    return configAt(this.parts, namespace, key, revision);
  }

  /** The version for all, which may be a deletion: newer ones are in a release, or were taken back. */
  configForAll(namespace: string, key: string): ConfigVersion | undefined {
    return this.configVersion(namespace, key, this.parts.documents.versionForAll(namespace, key));
  }

  /** One kept version of a document, which may be a deletion. */
  configVersion(namespace: string, key: string, version: number): ConfigVersion | undefined {
    return configVersion(this.keys, namespace, key, version);
  }

  /** Kept versions below `beforeVersion` (0 = from the newest), newest first. */
  configHistory(namespace: string, key: string, beforeVersion: number, limit: number): readonly ConfigVersion[] {
    return configHistory(this.keys, this.parts.documents, namespace, key, beforeVersion, limit);
  }

  private mustBeReadable(revision: Revision): void {
    const refused = checkRevision(this.keys, revision);
    if (refused !== undefined) throw asError(refused);
  }
}
