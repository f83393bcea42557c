/** Watches the checks in Consul service and node records, and registers them with the health-check engine. */
import type { Key, MemberId } from '../../../base/ids.js';
import type { Log } from '../../../base/log.js';
import { currentVersion } from '../../../core/machine/kv/range-query.js';
import { agentOfVersion, type CheckRecord, nodeKey, nodeRecordOf } from '../../../core/model/agent-record.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import type { CheckStore, StoredCheck } from '../../../probes/stored-check.js';
import type { Replica } from '../../../replica/types.js';
import type { Watcher, WatchSink } from '../../../replica/watch/types.js';
import { CommandQueue } from '../../../replica/writes/command-queue.js';
import type { HealthChecks } from '../../../server/registry/checks/health-checks.js';
import type { Pool } from '../../../server/registry/checks/work-assignments.js';
import type { ServiceIndex } from '../../../server/registry/service-index.js';
import { allNodes, nodeAndId, ttlKey, ttlSpan } from '../names.js';
import { planOf } from './check-plan.js';
import { isSameDefinition } from './check-writes.js';
import { ResultBatch } from './result-batch.js';
import { ResultWriter } from './result-writer.js';

export interface CheckSourceOptions {
  readonly replica: Replica;
  readonly instances: ServiceIndex;
  readonly engine: HealthChecks;
  /** Whether the given member runs Consul checks. */
  readonly isEligible: (member: MemberId) => boolean;
  readonly log: Log;
}

/** The checks of one service or node. */
interface Holder {
  readonly node: string;
  readonly nodeAddress: string;
  readonly hasAgent: boolean;
  readonly checks: Map<string, { record: CheckRecord; readonly handle: StoredCheck }>;
  readonly results: ResultBatch;
}

export class CheckSource {
  /** The engine decides when checks run. */
  readonly waitsUntilCurrent = true;
  readonly task = 'consul-checks';
  private readonly pool: Pool;
  private readonly writer: ResultWriter;
  private readonly holders = new Map<Key, Holder>();
  /** The keys of `holders`, grouped by node name. */
  private readonly onNode = new Map<string, Set<Key>>();
  /** TTL checks by their TTL key, which exists as long as the check is renewed in time. */
  private readonly byTtlKey = new Map<Key, StoredCheck>();
  private unsubscribe: () => void = () => {};
  private watcher: Watcher | undefined;

  constructor(private readonly options: CheckSourceOptions) {
    const { replica, engine, isEligible, log } = options;
    this.pool = { boundary: replica.faults.boundary(this.task), isEligible };
    this.writer = new ResultWriter(replica, new CommandQueue(true), engine.clock, log, this.pool.boundary);
  }

  /** Must be called after the replica has started. */
  start(): void {
    this.unsubscribe = this.options.instances.followRecords(this);
    this.startWatch();
  }

  stop(): void {
    this.unsubscribe();
    this.watcher?.cancel();
    for (const key of this.holders.keys()) this.drop(key);
    this.pool.boundary.clearAll();
  }

  onInstance(version: KeyVersion): void {
    const agent = agentOfVersion(version);
    this.reconcile(version.key, agent?.node ?? '', agent?.checks ?? []);
  }

  onGone(key: Key): void {
    this.drop(key);
    this.writer.cleanUpAfter(key);
  }

  private startWatch(): void {
    this.pool.boundary.retry('reading nodes', () => this.watch());
  }

  /** Watches node records, which hold node checks, and TTL keys. */
  private watch(): void {
    const { machine, hub } = this.options.replica;
    const everything = { revision: machine.revision, limit: Number.MAX_SAFE_INTEGER };
    const sink: WatchSink = {
      isOwn: true,
      onChanges: (_revision, changes) => {
        for (const change of changes) this.onVersion(change.current);
        return true;
      },
      onCompacted: () => this.startWatch(),
    };
    this.watcher?.cancel();
    this.watcher = hub.watch([allNodes, ttlSpan], machine.revision, sink);
    for (const key of machine.keysAt({ ...allNodes, ...everything }).keys) {
      const version = currentVersion(machine, key);
      if (version) this.onVersion(version);
    }
    // Drop nodes that no longer exist, because the watch may have missed deletions that were compacted.
    for (const key of this.holders.keys())
      if (key.startsWith(allNodes.key) && !currentVersion(machine, key)) this.drop(key);
    for (const handle of this.byTtlKey.values()) handle.checkTtl();
  }

  private onVersion(version: KeyVersion): void {
    const { key, deleted } = version;
    this.pool.boundary.retry(key, () => {
      if (key.startsWith(ttlSpan.key)) {
        if (deleted) this.byTtlKey.get(ttlKey(...nodeAndId(key)))?.checkTtl();
      } else if (deleted) this.drop(key);
      else this.onNodeRecord(version);
    });
  }

  private onNodeRecord(version: KeyVersion): void {
    const { name, address, agent, checks = [] } = nodeRecordOf(version);
    const own = checks.filter(({ id }) => id !== 'serfHealth');
    this.reconcile(version.key, name, own);
    // Checks that target "localhost" probe the node's address, and an agent takes over its host's probes.
    for (const key of [...(this.onNode.get(name) ?? [])]) {
      const holder = this.holders.get(key);
      if (!holder || (holder.nodeAddress === address && holder.hasAgent === (agent !== undefined))) continue;
      const records = [...holder.checks.values()].map(({ record }) => record);
      this.reconcile(key, name, records);
    }
  }

  /** Reconciles the health-check engine with the current checks of a service or node. */
  private reconcile(key: Key, node: string, records: readonly CheckRecord[]): void {
    const wanted = new Map(records.filter(({ definition }) => definition).map((record) => [record.id, record]));
    if (wanted.size === 0) {
      this.drop(key);
      return;
    }
    const holder = this.holderOf(key, node);
    for (const [id, known] of holder.checks) {
      const record = wanted.get(id);
      if (record && isSameDefinition(known.record, record.definition)) {
        known.record = record;
        known.handle.update(record);
      } else this.remove(key, holder, id);
    }
    for (const [id, record] of wanted) if (!holder.checks.has(id)) this.add(key, holder, record);
  }

  private holderOf(key: Key, node: string): Holder {
    const version = currentVersion(this.options.replica.machine, nodeKey(node));
    const record = version && nodeRecordOf(version);
    const nodeAddress = record?.address ?? '';
    const hasAgent = record?.agent !== undefined;
    const known = this.holders.get(key);
    if (known?.node === node && known.nodeAddress === nodeAddress && known.hasAgent === hasAgent) return known;
    this.drop(key);
    const results = new ResultBatch((batch, done) => {
      if (!this.pool.boundary.attempt(key, () => this.writer.report(node, batch, done))) done();
    });
    const holder: Holder = { node, nodeAddress, hasAgent, checks: new Map(), results };
    this.holders.set(key, holder);
    this.onNode.set(node, (this.onNode.get(node) ?? new Set<Key>()).add(key));
    return holder;
  }

  private add(key: Key, holder: Holder, record: CheckRecord): void {
    const { engine, replica } = this.options;
    const plan = planOf(holder.node, record, () => replica.machine, holder.hasAgent);
    const store = this.storeOf(holder, record);
    const handle = engine.add(key, record.id, { plan, state: record, store, host: holder.nodeAddress }, this.pool);
    holder.checks.set(record.id, { record, handle });
    if (plan.check.kind === 'ttl') this.byTtlKey.set(ttlKey(holder.node, record.id), handle);
  }

  private storeOf({ node, results }: Holder, { id, definition }: CheckRecord): CheckStore {
    const { writer } = this;
    return {
      report: (status, output, done) => results.add(id, { status, output, definition }, done),
      isRenewed: () => currentVersion(this.options.replica.machine, ttlKey(node, id)) !== undefined,
      expire: () => writer.expireTtl(node, id),
      deregister: (afterMs) => writer.removeCritical(node, id, afterMs),
    };
  }

  private remove(key: Key, { node, checks, results }: Holder, id: string): void {
    // Remove the TTL entry only if it is still this check's, because another service may have taken over the check ID.
    if (this.byTtlKey.get(ttlKey(node, id)) === checks.get(id)?.handle) this.byTtlKey.delete(ttlKey(node, id));
    checks.delete(id);
    results.delete(id);
    this.options.engine.delete(key, id);
  }

  private drop(key: Key): void {
    const holder = this.holders.get(key);
    if (!holder) return;
    for (const id of holder.checks.keys()) this.remove(key, holder, id);
    this.holders.delete(key);
    const siblings = this.onNode.get(holder.node);
    if (siblings?.delete(key) && siblings.size === 0) this.onNode.delete(holder.node);
  }
}
