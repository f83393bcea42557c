/**
 * Checks Consul's instances after each entry: the index matches the records, a check ID has one owner, health follows
 * from the service and node checks, no session outlives a check that it depends on, and no txn leaks a lease.
 */
import type { Key, LeaseId } from '../../../src/base/ids.js';
import { parseObject } from '../../../src/base/json/json-object.js';
import type { Batch } from '../../../src/core/machine/batch.js';
import type { ApplyResult } from '../../../src/core/machine/types.js';
import {
  agentOfVersion,
  type CheckRecord,
  nodeKey,
  nodeRecordOf,
  nodeRoot,
} from '../../../src/core/model/agent-record.js';
import { checkRoot, consulRoot, sessionRoot, ttlRoot } from '../../../src/core/model/consul-keys.js';
import type { KeyVersion } from '../../../src/core/model/key-version.js';
import { REGISTRY_ROOT } from '../../../src/core/model/registry-keys.js';
import { indexTarget } from '../../../src/protocols/consul/catalog/index-records.js';
import { checkKey, nodeAndId, serviceKey, serviceRoot } from '../../../src/protocols/consul/names.js';
import { parseSession } from '../../../src/protocols/consul/sessions/sessions.js';
import type { World } from '../world.js';

const isCritical = ({ status }: CheckRecord) => status === 'critical';

export class ConsulRegistry {
  /** The number of writes to Consul instance records. */
  instanceWrites = 0;
  private readonly records = new Map<Key, KeyVersion>();
  private readonly ttls = new Map<LeaseId, number>();

  constructor(private readonly world: World) {}

  /** Called the first time any member applies an entry. */
  onApplied(batch: Batch, { changes, writes }: ApplyResult): void {
    for (const write of writes) {
      if (write.kind !== 'lease') continue;
      if (write.lease) this.ttls.set(write.id, write.lease.ttlMs);
      else this.ttls.delete(write.id);
    }
    const versions = changes.flatMap((each) => each.changes.map(({ current }) => current));
    this.checkGrants(batch, versions);
    const own = versions.filter(({ key }) => key.startsWith(consulRoot) || key.startsWith(`${REGISTRY_ROOT}consul/`));
    for (const version of own) {
      if (version.deleted) this.records.delete(version.key);
      else this.records.set(version.key, version);
      if (version.key.startsWith(REGISTRY_ROOT)) this.instanceWrites++;
    }
    if (own.length > 0) this.checkRecords();
  }

  private checkGrants({ runs }: Batch, versions: readonly KeyVersion[]): void {
    for (const { command } of runs.flatMap(({ requests }) => requests))
      for (const { id } of (command.kind === 'txn' && command.registry?.grants) || [])
        if (this.ttls.has(id) && !versions.some(({ lease }) => lease === id) && !this.isInUse(id))
          this.wrong(`a txn has left lease ${id} without a key`);
  }

  private isInUse(id: LeaseId): boolean {
    return [...this.records.values()].some(({ lease }) => lease === id);
  }

  private checkRecords(): void {
    /** What each index record must point to. */
    const index = new Map<Key, Key | ''>();
    const checks = new Map<Key, CheckRecord>();
    const own = (node: string, owner: Key | '', list: readonly CheckRecord[] = []): void => {
      for (const check of list) {
        const key = checkKey(node, check.id);
        if (index.has(key)) this.wrong(`check ${check.id} of node ${node} has two owners`);
        index.set(key, owner);
        checks.set(key, check);
      }
    };
    for (const version of this.below(nodeRoot)) own(nodeRecordOf(version).name, '', nodeRecordOf(version).checks);
    for (const version of this.below(REGISTRY_ROOT)) {
      const { node = '', id = '', checks: list = [] } = agentOfVersion(version) ?? {};
      index.set(serviceKey(node, id), version.key);
      own(node, version.key, list);
      this.checkHealth(version, node, list);
    }
    const stored = [...this.below(serviceRoot), ...this.below(checkRoot)];
    for (const version of stored)
      if (index.get(version.key) !== indexTarget(version)) this.wrong(`index record ${version.key} is stale`);
    if (stored.length !== index.size)
      this.wrong(`${index.size} services and checks have ${stored.length} index records`);
    for (const { key, lease } of this.below(ttlRoot)) {
      const ttlMs = checks.get(checkKey(...nodeAndId(key)))?.definition?.ttlMs;
      if (ttlMs !== this.ttls.get(lease)) this.wrong(`${key} has a lease of ${this.ttls.get(lease)} ms, not ${ttlMs}`);
    }
    for (const { id, node, nodeChecks } of this.below(sessionRoot).map((version) => parseSession(version)))
      for (const checkId of nodeChecks ?? [])
        if ((checks.get(checkKey(node, checkId))?.status ?? 'critical') === 'critical')
          this.wrong(`session ${id} outlives check ${checkId}`);
  }

  private checkHealth({ key, value }: KeyVersion, node: string, checks: readonly CheckRecord[]): void {
    const record = this.records.get(nodeKey(node));
    if (!record) this.wrong(`${key} has no node`);
    const ofNode = (record && nodeRecordOf(record).checks) ?? [];
    const expected = [...checks, ...ofNode].some(isCritical) ? 'FAILING' : 'PASSING';
    const health = parseObject(value)?.health;
    if (health !== expected) this.wrong(`${key} is ${health}, but its checks make it ${expected}`);
  }

  private below(root: string): readonly KeyVersion[] {
    return [...this.records.values()].filter(({ key }) => key.startsWith(root));
  }

  private wrong(message: string): void {
    this.world.violated('consul registry', message);
  }
}
