/**
 * The replicated state machine. It consumes batches and produces results, watch events and storage writes. It is
 * deterministic: the same batches always produce the same state, byte for byte.
 */

import { assert, unreachable } from '../../base/assert.js';
import { isDenial, isProvisional } from '../../base/errors.js';
import {
  ANONYMOUS,
  type ClusterTime,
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
import { FIRST_LEVEL } from '../../base/levels.js';
import { type ConfigVersion, configKey } from '../model/config-keys.js';
import type { Era, EraStart } from '../model/era.js';
import type { Evacuation } from '../model/evacuation.js';
import type { RequiredPermission } from '../model/grant.js';
import type { KeyVersion } from '../model/key-version.js';
import { message } from '../model/messages/message.js';
import { Permissions } from '../model/permissions.js';
import type { Publication } from '../model/publication.js';
import { isForeignLease } from './auth/lease-permissions.js';
import { authorize, scopeToUser } from './auth/permission.js';
import { AuthTable } from './auth/table.js';
import { runBackgroundWork } from './background.js';
import type { Batch, CommandRequest, CommandRun } from './batch.js';
import { type BoundsAt, boundsAt } from './bounds.js';
import { BulkStreams, checkFreshPacket, type RunOperation } from './bulk-streams.js';
import { CHANGE_LOG_RECORDS, ChangeLog, type ChangeLogView } from './changes/change-log.js';
import {
  applyCommand,
  type Command,
  checkCommand,
  growthOf,
  missingForCommand,
  type SingleCommand,
} from './commands/all.js';
import { readTxn } from './commands/txn.js';
import { configAt, configHistory, configVersion } from './config/config-view.js';
import { ContentTypes } from './config/content-types.js';
import { DocumentVersions } from './config/document-versions.js';
import { ProposalTable } from './config/proposal-table.js';
import { checkPublication } from './config/publication.js';
import { holdRevivedProposals } from './config/revived-proposals.js';
import { ConfigRules } from './config/rules.js';
import { SecretTable } from './config/secret-table.js';
import { RequestDeduplication } from './deduplication.js';
import { newEntryState, noRequest } from './entry-state.js';
import { EraTable } from './era.js';
import { asError, failure, forRetries, forStorage } from './failure.js';
import { type FootprintCounts, historyBytesOf, memoryOf } from './footprint.js';
import { checkScope, scopes } from './gate.js';
import type { Growth } from './growth.js';
import { Compaction } from './kv/compaction.js';
import { Journal } from './kv/journal.js';
import { KeySpace } from './kv/key-space.js';
import { checkRevision, keysChangedIn, keysOf, lastChangeIn, rangeOf } from './kv/range.js';
import { LeaseTable } from './leases/leases.js';
import { type Resumption, ResumptionTable } from './leases/resumption.js';
import { RemovedVersions } from './namespaces/removed-versions.js';
import { OriginTable } from './origins.js';
import type { Parts } from './parts.js';
import { QuotaTable } from './quotas/table.js';
import { hasSuspendedEvacuation } from './registry/evacuating.js';
import { InstanceStates } from './registry/instance-states.js';
import { ServiceTable } from './registry/services.js';
import { type OnLostHost, replacedOnLostHosts } from './registry/unrenewed.js';
import { checkRelease } from './releases/releasing.js';
import { pauseRevivedReleases } from './releases/revived.js';
import { ReleaseTable } from './releases/table.js';
import { replaySince } from './replay-levels.js';
import { deriveEvents } from './revision-events.js';
import type {
  ApplyResult,
  ErrorResult,
  KeysQuery,
  KeysResult,
  OriginState,
  Outcome,
  RangeQuery,
  RangeResult,
  Result,
  SessionState,
  StateMachineMeta,
  StateMachineStatus,
  TxnCommand,
  TxnResult,
  VersionReader,
  VersionRef,
  Write,
} from './types.js';
import type {
  AuthView,
  ContentTypesView,
  DocumentsView,
  FloorsView,
  GraveyardView,
  LeaseView,
  ProposalsView,
  QuotasView,
  ReleasesView,
  RulesView,
  SecretsView,
  ServiceView,
  UsageView,
  WebhooksView,
  ZnodesView,
} from './views.js';
import { WebhookTable } from './webhooks/table.js';
import { Discovery } from './znodes/discovery/discovery.js';
import { bytesToAddPaths } from './znodes/discovery/growth.js';
import { ZnodeTree } from './znodes/tree.js';

/** A record in a snapshot of the state machine. */
type SnapshotRecord = Exclude<Write, { kind: 'dropVersion' }>;

export interface StateMachineOptions {
  /** Reads versions from storage once persisted() has reported them as written. */
  readonly reader: VersionReader;
  /** The size of the value cache. */
  readonly cacheBytes: number;
  /**
   * A write stops reading values for its result once they exceed this size, and the caller must then reject the result
   * as too large. That does not apply to a request with an ID, whose result is stored.
   */
  readonly maxResultBytes?: number;
  /** Overrides the limits. For tests only. */
  readonly boundsAt?: BoundsAt;
}

export class StateMachine {
  private readonly journal = new Journal();
  private readonly deduplication: RequestDeduplication;
  private readonly bulk: BulkStreams;
  private readonly origins = new OriginTable(this.journal);
  private readonly keys: KeySpace;
  private readonly compaction: Compaction;
  private readonly discovery = new Discovery(() => this.parts);
  private readonly parts: Parts;
  private readonly log: ChangeLog;
  private readonly boundsAt: BoundsAt;
  private readonly maxResultBytes: number;
  private appliedTerm: Term = termOf(0);

  constructor(options: StateMachineOptions) {
    this.boundsAt = options.boundsAt ?? boundsAt;
    this.maxResultBytes = options.maxResultBytes ?? Number.POSITIVE_INFINITY;
    const bounds = { ...this.boundsAt(FIRST_LEVEL) };
    const level = () => this.parts.level;
    const entry = () => this.parts;
    const leases = new LeaseTable(this.journal, () => this.parts.via);
    // Without authentication, the user in a stored name proves nothing.
    const isFair = () => this.level >= replaySince.fairEviction && this.auth.enabled;
    this.deduplication = new RequestDeduplication(this.journal, bounds, isFair);
    const services = new ServiceTable(leases, level, entry);
    this.keys = new KeySpace(options.reader, options.cacheBytes, leases, services, this.journal);
    this.compaction = new Compaction(this.keys, this.journal, bounds, level);
    this.bulk = new BulkStreams(this.keys, this.journal, bounds, isFair);
    const auth = new AuthTable(this.journal);
    const era = new EraTable(this.journal);
    const removedVersions = new RemovedVersions(this.keys);
    const documents = new DocumentVersions(this.keys, era, removedVersions, level, entry);
    const proposals = new ProposalTable(this.keys, documents, level);
    this.parts = {
      keys: this.keys,
      znodes: new ZnodeTree(this.keys, this.journal, () => this.parts),
      discovery: this.discovery,
      leases,
      services,
      instances: new InstanceStates(this.keys, level),
      secrets: new SecretTable(this.keys, documents),
      compaction: this.compaction,
      documents,
      contentTypes: new ContentTypes(() => this.parts),
      removedVersions,
      releases: new ReleaseTable(this.keys, documents, level),
      proposals,
      auth,
      quotas: new QuotaTable(this.journal, auth, this.keys.usage, leases, proposals),
      webhooks: new WebhookTable(this.journal, bounds, () => this.parts),
      resumption: new ResumptionTable(this.journal),
      era,
      rules: new ConfigRules(this.keys),
      level: FIRST_LEVEL,
      bounds,
      clock: clusterTime(0),
      wallMs: 0,
      batchIndex: indexOf(0),
      ...newEntryState(),
    };
    this.log = new ChangeLog(this.journal, this.parts);
    this.keys.beforeCommit = this.discovery.beforeCommit;
    this.keys.onCommit = (changes) => deriveEvents(this.parts, this.log, changes);
  }

  get revision(): Revision {
    return this.keys.revision;
  }
  /** The revision that the whole cluster is compacted to, or 0. A tenant may be compacted further: see compactedIn(). */
  get compactedRevision(): Revision {
    return this.keys.compactedRevision;
  }
  /** The tenants that are compacted further than the cluster. */
  get floors(): FloorsView {
    return this.keys.floors;
  }
  /** The deletions that compactions have removed. */
  get graveyard(): GraveyardView {
    return this.compaction.graveyard;
  }
  /** The cluster's feature level (base/levels.ts). */
  get level(): number {
    return this.parts.level;
  }
  get era(): Era {
    return this.parts.era.current;
  }
  /** The end of the last restore or time without a quorum that instances have been through. */
  get resumption(): Resumption | undefined {
    return this.parts.resumption.last;
  }
  /** See registry/unrenewed.ts. Requires feature level `replaySince.unrenewedHosts`. */
  replacedOnLostHosts(lost: readonly OnLostHost[]): Key[] {
    return replacedOnLostHosts(this.parts, lost);
  }
  /** The accounted memory of the state in bytes. It is the same on all members (footprint.ts). */
  get memoryBytes(): number {
    return memoryOf(this.footprintCounts) + this.parts.znodes.memoryBytes;
  }
  /** The memory of large records, in addition to memoryBytes (surcharge.ts). */
  get surchargeBytes(): number {
    return this.keys.surcharges.total + this.parts.auth.surchargeBytes;
  }
  get historyBytes(): number {
    return historyBytesOf(this.footprintCounts);
  }
  private get footprintCounts(): FootprintCounts {
    const { leases, services } = this.parts;
    const { size: keys, live, characters, older } = this.keys.index;
    return { keys, live, characters, older, leases: leases.size, leased: leases.keys, instances: services.listed };
  }
  /** Users, roles and tokens. */
  get auth(): AuthView {
    return this.parts.auth;
  }
  /** The canary releases. Revisions passed to it must not be compacted. */
  get releases(): ReleasesView {
    return this.parts.releases;
  }
  get proposals(): ProposalsView {
    return this.parts.proposals;
  }
  get documents(): DocumentsView {
    return this.parts.documents;
  }

  get contentTypes(): ContentTypesView {
    return this.parts.contentTypes;
  }
  get rules(): RulesView {
    return this.parts.rules;
  }
  /** The tenant quotas, and the usage of each owner. */
  get quotas(): QuotasView {
    return this.parts.quotas;
  }
  get webhooks(): WebhooksView {
    return this.parts.webhooks;
  }
  get changeLog(): Readonly<ChangeLogView> {
    return this.log;
  }
  /** Storage usage by namespace and by first path segment. */
  get usage(): UsageView {
    return this.keys.usage;
  }

  /** The keys with large records, and their surcharges in bytes. */
  get surchargedKeys(): ReadonlyMap<Key, number> {
    return this.keys.surcharges.all;
  }

  get allLeases(): Iterable<LeaseView> {
    return this.parts.leases.all;
  }
  /** The ZooKeeper tree. */
  get znodes(): ZnodesView {
    return this.parts.znodes;
  }
  /** The entries of `zookeeper.discovery` that are in effect. */
  get basePaths(): Discovery['paths'] {
    return this.discovery.paths;
  }
  get clock(): Parts['clock'] {
    return this.parts.clock;
  }
  get secrets(): SecretsView {
    return this.parts.secrets;
  }
  get appliedIndex(): Index {
    return this.parts.batchIndex;
  }

  /** Loads one snapshot record into a new state machine. Key versions must come last, in revision order. */
  load(record: SnapshotRecord): void {
    switch (record.kind) {
      case 'version':
        this.keys.load(record.version);
        this.parts.rules.load(record.version);
        this.parts.documents.load(record.version);
        this.parts.removedVersions.load(record.version);
        this.parts.releases.load(record.version);
        this.parts.proposals.load(record.version);
        this.discovery.load(record.version);
        return;
      case 'lease':
        if (record.lease !== undefined) this.parts.leases.load(record.id, record.lease);
        return;
      case 'znode':
        if (record.record !== undefined) this.parts.znodes.records.load(record.path, record.record);
        return;
      case 'request':
        if (record.record !== undefined) this.deduplication.load(record.id, record.record);
        return;
      case 'origin':
        this.origins.load(record.member, record.state);
        return;
      case 'named':
        if (record.json === undefined) return;
        // Most named records are the change log's, and no other table needs to see those.
        if (record.name.startsWith(CHANGE_LOG_RECORDS)) {
          this.log.load(record.name, record.json);
          return;
        }
        this.parts.auth.load(record.name, record.json);
        this.parts.quotas.load(record.name, record.json);
        this.keys.floors.load(record.name, record.json);
        this.compaction.graveyard.load(record.name, record.json);
        this.parts.webhooks.load(record.name, record.json);
        this.parts.resumption.load(record.name, record.json);
        this.parts.era.load(record.name, record.json);
        return;
      case 'bulk':
        if (record.state !== undefined) this.bulk.load(record.stream, record.state);
        return;
      default:
        unreachable(record);
    }
  }

  /** Finishes loading a snapshot. `meta` is undefined if there was no snapshot and the state is empty. */
  finishLoad(meta: StateMachineMeta | undefined): void {
    if (meta !== undefined) this.raiseLevel(meta.level);
    this.deduplication.finishLoad();
    this.parts.znodes.finishLoad();
    this.parts.documents.finishLoad();
    this.parts.releases.finishLoad();
    this.bulk.finishLoad();
    this.parts.services.finishLoad();
    this.parts.webhooks.finishLoad();
    this.log.finishLoad();
    // Nothing that was only loaded may count as changed by the next entry.
    Object.assign(this.parts, newEntryState());
    if (meta === undefined) return;
    this.keys.revision = meta.revision;
    this.keys.compactedRevision = meta.compactedRevision;
    this.compaction.cursor = meta.compactionCursor;
    this.parts.clock = meta.clock;
    this.parts.batchIndex = meta.appliedIndex;
    this.appliedTerm = meta.appliedTerm;
  }

  /**
   * Applies a committed entry. It advances the clock, runs the commands, and then does a bounded amount of background
   * work. Commands run before expiry, so a keep-alive in the entry saves a lease that the entry's clock would expire.
   * @param own returns true if this member has callers waiting for that origin's commands. Only those get outcomes.
   */
  apply(batch: Batch, own: (member: MemberId, incarnation: number) => boolean): ApplyResult {
    const { parts, journal } = this;
    const before = { clock: parts.clock, level: parts.level };
    this.beginEntry(batch);
    const outcomes: { sequence: number; outcome: Outcome }[] = [];
    for (const run of batch.runs) this.applyRun(run, own(run.member, run.incarnation) ? outcomes : undefined);
    // The change log must not attribute the background work to the last request.
    Object.assign(parts, noRequest);
    const znodeEvents = runBackgroundWork(parts, batch, before, journal);
    this.endEntry();
    const { writes, changes } = journal.take();
    return { meta: this.meta(), outcomes, changes, znodeEvents, writes };
  }

  private beginEntry(batch: Batch): void {
    const { parts } = this;
    assert(
      batch.index === parts.batchIndex + 1,
      `entries must be applied in order, but got ${batch.index} after ${parts.batchIndex}`,
    );
    parts.batchIndex = batch.index;
    this.appliedTerm = batch.term;
    if (batch.level !== undefined && batch.level > parts.level) this.raiseLevel(batch.level);
    if (batch.era && parts.level >= replaySince.eras) this.startEra(batch.era, batch.term);
    if (batch.membership) this.log.onMembership(batch.membership);
    if (batch.clock > parts.clock) parts.clock = batch.clock;
    parts.wallMs = batch.wallMs;
    parts.resumption.observe(parts, batch.wallMs, false);
    if (batch.overload) parts.resumption.observeStorm(parts, batch.wallMs, batch.overload.lastAt);
    this.deduplication.expire(parts.clock);
    this.bulk.expire(parts.clock);
  }

  private startEra(era: EraStart, term: Term): void {
    const { parts } = this;
    const isFork = parts.era.start(parts, era, term);
    if (!isFork) return;
    this.log.onFork(era);
    pauseRevivedReleases(parts, era.atMs);
    holdRevivedProposals(parts, era.atMs);
    parts.resumption.observe(parts, era.atMs, true);
  }

  private endEntry(): void {
    const { parts } = this;
    const { touchedWithSuspects } = parts;
    this.keys.pending.endBatch(parts.batchIndex);
    Object.assign(parts, newEntryState());
    // Lower levels leave the services that changed after expiry to the next entry, although a restart loses them.
    if (parts.level < replaySince.sweptRecovery) parts.touchedWithSuspects = touchedWithSuspects;
  }

  private raiseLevel(level: number): void {
    this.parts.level = level;
    Object.assign(this.parts.bounds, this.boundsAt(level));
    this.parts.instances.forget();
    if (level >= replaySince.evacuationFallback) this.parts.services.onLevelRaised();
    if (level < replaySince.derivedFromStored) return;
    // Lower levels leave memory that differs between the members that have restarted and the others.
    this.parts.releases.reparseOpen();
    this.parts.touchedWithSuspects.clear();
  }

  private applyRun(run: CommandRun, outcomes: { sequence: number; outcome: Outcome }[] | undefined): void {
    const { requests } = run;
    this.parts.via = this.level >= replaySince.leaseExtension ? run.member : undefined;
    for (let i = this.origins.accept(run); i < requests.length; i++) {
      const request = requests[i];
      if (request === undefined) continue;
      this.parts.principal = request.principal ?? ANONYMOUS;
      if (request.requestId !== '' && request.command.kind !== 'leaseKeepAlive') {
        const outcome = this.applyOnce(request);
        outcomes?.push({ sequence: run.firstSequence + i, outcome });
      } else {
        this.parts.maxResultBytes = this.maxResultBytes;
        const result = this.run(request.command, outcomes !== undefined);
        this.parts.maxResultBytes = Number.POSITIVE_INFINITY;
        outcomes?.push({ sequence: run.firstSequence + i, outcome: { result, revision: this.revision } });
      }
    }
  }

  /** Runs a request that has an id, or returns the cached outcome if it has already been applied. */
  private applyOnce(request: CommandRequest): Outcome {
    const { requestId, command } = request;
    const fingerprint = this.level >= replaySince.requestFingerprints ? request.fingerprint : undefined;
    const name = scopeToUser(this.auth, this.parts.principal, requestId);
    const known = this.deduplication.find(name);
    if (known !== undefined) {
      const differs = fingerprint !== undefined && known.fingerprint !== undefined && fingerprint !== known.fingerprint;
      if (known.command === command.kind && !differs) return known.outcome;
      const result = failure('REQUEST_ID_REUSED', message('requestIdReused', requestId), {
        requestId,
      });
      return { result, revision: this.revision };
    }
    const result = forStorage(this.run(command, true), this.level);
    const outcome = { result, revision: this.revision };
    // Do not cache errors that are retried under the same request id. A client retries a denial after logging in, and
    // the member itself retries a stale publication.
    if (result.kind === 'error' && (isDenial(result.reason) || isProvisional(result.reason))) return outcome;
    this.deduplication.remember(name, {
      index: this.parts.batchIndex,
      position: this.parts.storedRequests++,
      appliedAt: this.parts.clock,
      command: command.kind,
      fingerprint,
      outcome: result.kind === 'error' ? { ...outcome, result: forRetries(result, this.level) } : outcome,
    });
    return outcome;
  }

  /** See CommandType.apply. */
  private run(command: Command, detail: boolean): Result {
    const { parts } = this;
    const denial = authorize(parts, command, parts.principal, parts.wallMs);
    if (denial) return denial;
    parts.command = command;
    if (command.kind !== 'bulk') return applyCommand(parts, command, detail, this.log);
    const stream = scopeToUser(this.auth, parts.principal, command.stream);
    return checkFreshPacket(parts, command) ?? this.bulk.apply(parts, { ...command, stream }, this.runOperation);
  }

  /** Runs one operation of a bulk packet like any other command, but without a detailed result. */
  private readonly runOperation: RunOperation = (operation) =>
    forRetries(forStorage(this.run(operation, false), this.level), this.level);

  private meta(): StateMachineMeta {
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

  /** Reports that the writes of all batches up to `upTo` can now be read through the VersionReader. */
  persisted(upTo: Index): void {
    this.keys.pending.persisted(upTo);
  }

  /**
   * Executes a range query. Supports all of etcd's options.
   * @param maxBytes limits the size of a plain query's keys and values. At least one item is returned, and `more` is
   * set if the result was truncated.
   * @param counting if false, a plain query stops counting at the end of the page instead of scanning the whole range
   * @throws QuorateError REVISION_COMPACTED, REVISION_IN_FUTURE
   */
  range(query: RangeQuery, maxBytes: number = Number.POSITIVE_INFINITY, counting = true): RangeResult {
    this.assertReadable(query);
    return rangeOf(this.keys, query, maxBytes, counting);
  }

  /**
   * Lists the keys of a range from the index. Unlike range(), it never reads old versions from storage.
   * @throws QuorateError REVISION_COMPACTED, REVISION_IN_FUTURE
   */
  keysAt(query: KeysQuery): KeysResult {
    this.assertReadable(query);
    return keysOf(this.keys, query);
  }

  /** Returns the oldest revision at which a key or range can be read, or 0 if nothing in it has been compacted. */
  compactedIn(key: Key, end?: Key): Revision {
    return this.keys.compactedIn(key, end);
  }

  /**
   * Returns the last revision that put or deleted a key in the range, or 0 if none is known. Compacted deletes are
   * lost.
   */
  lastChange(range: Pick<KeysQuery, 'key' | 'end'>): Revision {
    return lastChangeIn(this.keys, range);
  }

  /** Lists the keys of a range that were put or deleted after a revision. Compacted deletes are lost. */
  changedKeys(range: Pick<KeysQuery, 'key' | 'end'>, after: number): Key[] {
    return keysChangedIn(this.keys, range, after);
  }

  /**
   * Executes a read-only txn.
   * @throws QuorateError TOO_MANY_CHANGES, REVISION_COMPACTED, REVISION_IN_FUTURE
   */
  readTxn(txn: TxnCommand): TxnResult {
    const result = readTxn(this.parts, txn);
    if (result.kind === 'error') throw asError(result);
    return result;
  }

  /**
   * Reads a version by reference, such as `KeyChange.previous`. The version is available in the event loop turn that
   * produced the change, and afterward until it is compacted.
   */
  read(ref: VersionRef): KeyVersion {
    return this.keys.read(ref);
  }

  /**
   * Returns the live version of `key` just before `revision`, unless compacted. Used for prev_kv in replayed events.
   */
  versionBefore(key: Key, revision: Revision): VersionRef | undefined {
    const before = revisionOf(revision - 1);
    if (before < this.keys.compactedIn(key)) return undefined;
    return this.keys.index.get(key)?.liveAt(before);
  }

  /**
   * Returns the revision of the key's last delete, even if it was recreated. Returns 0 if there was none or it is
   * compacted.
   */
  lastDeletion(key: Key): Revision {
    return this.keys.index.get(key)?.lastDeletion ?? revisionOf(0);
  }

  lease(id: LeaseId): { ttlMs: number; remainingMs: number; keys: readonly Key[] } | undefined {
    const times = this.leaseTimes(id);
    return times && { ...times, keys: [...(this.parts.leases.get(id)?.keys ?? [])].sort() };
  }

  /** Like lease(), but without the list of keys, which can be long. */
  leaseTimes(id: LeaseId): { ttlMs: number; remainingMs: number } | undefined {
    const lease = this.parts.leases.get(id);
    return lease && { ttlMs: lease.ttlMs, remainingMs: Math.max(0, lease.deadline - this.clock) };
  }

  leaseHasKeys(id: LeaseId): boolean {
    return (this.parts.leases.get(id)?.keys.size ?? 0) > 0;
  }

  /** Returns undefined if the lease does not exist or is not a ZooKeeper session. */
  sessionOf(id: LeaseId): SessionState | undefined {
    return this.parts.leases.get(id)?.session;
  }

  /** Returns true if the lease is reserved for a user other than the caller. */
  isForeignLease(id: LeaseId, principal: Principal): boolean {
    return isForeignLease(this.parts, id, principal);
  }

  countSessions(): ReturnType<LeaseTable['countSessions']> {
    return this.parts.leases.countSessions();
  }

  /** Estimates the memory that these entries of `zookeeper.discovery` would add if they took effect. */
  bytesToAddBasePaths(paths: Discovery['paths']): number {
    return bytesToAddPaths(this.parts, paths);
  }

  /** Returns the znodes under base paths that have not become instances since the last call, each with the reason. */
  takeSkippedZnodes(): ReadonlyMap<Key, string> {
    return this.discovery.takeSkipped();
  }

  /** Estimates the change in the state's size if the command were applied now. */
  growthOf(command: SingleCommand): Growth {
    return growthOf(this.parts, command);
  }

  /** Returns true if the request's outcome is cached, so that a retry would get the original response. */
  hasCachedOutcome(requestId: string, principal = ANONYMOUS): boolean {
    return this.cachedRequest(requestId, principal) !== undefined;
  }

  /** Returns the outcome and the fingerprint of a request that has been applied recently. */
  cachedRequest(requestId: string, principal: Principal): ReturnType<RequestDeduplication['find']> {
    return this.deduplication.find(scopeToUser(this.auth, principal, requestId));
  }

  /** Returns the error that starting a release of the publication would cause now, or undefined if it would start. */
  checkRelease(publication: Publication, wallMs: number): ErrorResult | undefined {
    const parts = { ...this.parts, wallMs };
    // The release policy is checked when the release is planned.
    return (
      checkPublication(parts, publication) ??
      checkScope(parts, scopes.ordinary(publication.changes)) ??
      checkRelease(parts, publication)
    );
  }

  /** Returns the error that the command would cause now, apart from authorization (see CommandType.check). */
  check(command: SingleCommand, principal: Principal, wallMs: number): ErrorResult | undefined {
    return checkCommand({ ...this.parts, principal, wallMs }, command);
  }

  /** Returns the error that the command would cause now, if that is known to be QUOTA_EXCEEDED. */
  checkQuota(command: Command, principal: Principal, wallMs: number): ErrorResult | undefined {
    if (command.kind === 'bulk' || this.authorize(command, principal, wallMs)) return undefined;
    const error = this.check(command, principal, wallMs);
    return error?.reason === 'QUOTA_EXCEEDED' ? error : undefined;
  }

  /** Returns the authorization error that the command would cause now, or undefined if it would be allowed. */
  authorize(command: Command, principal: Principal, wallMs: number): ErrorResult | undefined {
    return authorize(this.parts, command, principal, wallMs);
  }

  /** Returns one of the permissions that a command requires, which names what the command changes. */
  permissionFor(command: Command): RequiredPermission | undefined {
    return missingForCommand(Permissions.none, command, this.parts, ANONYMOUS);
  }

  /** Returns the lease attached to the key, or undefined if the key does not exist. */
  leaseOf(key: Key): LeaseId | undefined {
    const entry = this.keys.index.get(key);
    return entry?.live ? entry.lease : undefined;
  }

  /** Returns true if the lease exists and was created by a client or a registration, rather than internally. */
  isClientLease(id: LeaseId): boolean {
    return this.parts.leases.getClientLease(id) !== undefined;
  }

  /** Returns a service's instance counts and settings, or undefined if the service has no state. */
  service(namespace: string, name: string): ServiceView | undefined {
    return this.parts.services.get(`${namespace}/${name}`);
  }

  /** By pattern. */
  get evacuations(): ReadonlyMap<string, Evacuation> {
    return this.parts.services.regions.evacuations;
  }

  /** Returns the services that have remote instances or that an evacuation covers, as `{namespace}/{service}`. */
  servicesAcrossRegions(): string[] {
    const { services } = this.parts;
    return services.namesWhere(({ name, listed, local }) => listed > local || !!services.regions.covering(name));
  }

  /** @param service `{namespace}/{service}` */
  isEvacuated(service: string): boolean {
    return this.parts.services.regions.covering(service) !== undefined;
  }

  /** Returns true if a service has healthy local instances in use although an evacuation covers it. */
  hasSuspendedEvacuation(): boolean {
    return hasSuspendedEvacuation(this.parts);
  }

  leaseIds(): readonly LeaseId[] {
    return this.parts.leases.ids();
  }

  /** Returns all lease ids, earliest deadline first. */
  leaseIdsByDeadline(): readonly LeaseId[] {
    return this.parts.leases.idsByDeadline();
  }

  /** True while a compaction of the whole cluster is still removing old versions. */
  get compacting(): boolean {
    return this.compaction.cursor !== undefined;
  }

  get hasHadCommands(): boolean {
    return !this.origins.isEmpty;
  }

  originState(member: MemberId): OriginState | undefined {
    return this.origins.get(member);
  }

  /** When the next lease or znode expires. */
  get nextDeadline(): ClusterTime | undefined {
    const [lease, znode] = [this.parts.leases.next, this.parts.znodes.next];
    return (znode && !(lease && lease.deadline < znode.deadline) ? znode : lease)?.deadline;
  }

  /** The shortest TTL of a lease or an expiring znode, or Infinity if there is none. */
  get shortestTtlMs(): number {
    return Math.min(this.parts.leases.shortestTtlMs, this.parts.znodes.shortestTtlMs);
  }

  status(): StateMachineStatus {
    const { leases, services } = this.parts;
    const next = this.nextDeadline;
    return {
      keys: this.keys.index.live,
      leases: leases.size,
      nextDeadline: next,
      backlog:
        this.compacting ||
        this.keys.floors.isScrubbing ||
        services.hasWork ||
        this.discovery.isSweeping ||
        (next !== undefined && next <= this.clock),
    };
  }

  /**
   * Returns the document at `revision` (0 for the latest), or undefined if it did not exist then.
   * @throws QuorateError REVISION_COMPACTED, REVISION_IN_FUTURE
   */
  config(namespace: string, key: string, revision: Revision = revisionOf(0)): ConfigVersion | undefined {
    if (revision > 0) this.assertReadable({ key: configKey(namespace, key), end: undefined, revision });
    return configAt(this.parts, namespace, key, revision);
  }

  /** Returns the stable version, which may be a deletion. Any newer versions are in an open or aborted release. */
  stableConfig(namespace: string, key: string): ConfigVersion | undefined {
    return this.configVersion(namespace, key, this.parts.documents.stableVersion(namespace, key));
  }

  /** Returns one version from a document's history. The version may be a deletion. */
  configVersion(namespace: string, key: string, version: number): ConfigVersion | undefined {
    return configVersion(this.keys, namespace, key, version);
  }

  /** Returns the retained versions below `beforeVersion` (0 for all versions), newest first. */
  configHistory(namespace: string, key: string, beforeVersion: number, limit: number): readonly ConfigVersion[] {
    return configHistory(this.keys, this.parts.documents, namespace, key, beforeVersion, limit);
  }

  private assertReadable(query: Omit<KeysQuery, 'limit'>): void {
    const error = checkRevision(this.keys, query);
    if (error !== undefined) throw asError(error);
  }
}
