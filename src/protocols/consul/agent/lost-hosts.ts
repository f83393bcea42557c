/**
 * Acts on hosts whose agent's lease has expired. Every member tracks them, and the leader writes: it marks them as
 * lost, applies self-preservation to their services, and eventually removes them.
 */

import { QuorateError } from '../../../base/errors.js';
import type { Boundary } from '../../../base/faults.js';
import type { Key } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import type { Log } from '../../../base/log.js';
import { wallNow } from '../../../base/wall-clock.js';
import { currentVersion } from '../../../core/machine/kv/range-query.js';
import {
  lostSince,
  type NodeRecord,
  nodeKey,
  nodeMaintenance,
  nodeRecordOf,
  textOfKeyPart,
} from '../../../core/model/agent-record.js';
import type { Replica } from '../../../replica/types.js';
import type { Watcher } from '../../../replica/watch/types.js';
import { CommandQueue } from '../../../replica/writes/command-queue.js';
import { type RecordTxn, transactAsMember } from '../../../server/call/record-txn.js';
import { conditionAt } from '../../../server/registry/condition-at.js';
import { indexedAgents, recordsIn } from '../catalog/index-records.js';
import { nodeIn } from '../catalog/registrations.js';
import { deregisterNode } from '../catalog/service-writes.js';
import { agentKey, allAgents, allNodes, servicesOf, stoppedKey } from '../names.js';
import { agentLeaseIn } from './agent-leases.js';
import { planHolds, replacedAmong } from './host-holds.js';
import { markLost, removeLeftHost, setHold, withdrawHost } from './host-writes.js';

const tickMs = 250;
/** The interval between rounds while self-preservation may have something to do, and otherwise. */
const activeRoundMs = 1_000;
const idleRoundMs = 60_000;

export class LostHosts {
  readonly waitsUntilCurrent = true;
  /** The nodes that have an agent but no lease. */
  private readonly lost = new Set<string>();
  private readonly queue = new CommandQueue(true);
  private readonly boundary: Boundary;
  private watcher: Watcher | undefined;
  private timer: NodeJS.Timeout | undefined;
  private nextRoundAt = 0;
  private isBusy = false;

  constructor(
    private readonly replica: Replica,
    private readonly log: Log,
  ) {
    this.boundary = replica.faults.boundary('lost-hosts');
  }

  /** Must be called after the replica has started. */
  start(): void {
    this.boundary.retry('reading nodes', () => this.watch());
  }

  stop(): void {
    this.watcher?.cancel();
    clearInterval(this.timer);
    this.boundary.clearAll();
  }

  private watch(): void {
    const { machine, hub } = this.replica;
    this.watcher?.cancel();
    this.watcher = hub.watch([allAgents, allNodes], machine.revision, {
      isOwn: true,
      onChanges: (_revision, changes) => {
        for (const { current: version } of changes) this.onChange(version.key);
        return true;
      },
      onCompacted: () => this.start(),
    });
    for (const key of [...this.lost].map(nodeKey)) this.onChange(key);
    for (const { key } of recordsIn(machine, allNodes)) this.onChange(key);
  }

  private onChange(key: Key): void {
    this.boundary.retry(key, () => {
      const name = textOfKeyPart(key.slice(key.lastIndexOf('/') + 1));
      if (currentVersion(this.replica.machine, agentKey(name)) || !this.nodeNamed(name)?.agent) this.lost.delete(name);
      else if (!this.lost.has(name)) {
        this.lost.add(name);
        this.nextRoundAt = 0;
        this.timer ??= setInterval(() => this.tick(), tickMs);
      }
    });
  }

  private nodeNamed(name: string): NodeRecord | undefined {
    const version = currentVersion(this.replica.machine, nodeKey(name));
    return version && nodeRecordOf(version);
  }

  private tick(): void {
    if (this.lost.size === 0) {
      clearInterval(this.timer);
      this.timer = undefined;
    } else if (this.replica.status().role !== 'leader' || !this.replica.isCurrent) this.nextRoundAt = 0;
    else if (!this.isBusy && performance.now() >= this.nextRoundAt) {
      this.isBusy = true;
      void this.boundary
        .round('lost hosts', () => this.round())
        .then(() => {
          this.isBusy = false;
        });
    }
  }

  private async round(): Promise<void> {
    const { machine } = this.replica;
    const now = wallNow();
    const hosts = [...this.lost].flatMap((name) => {
      const node = this.nodeNamed(name);
      if (!node) return [];
      const lostAtMs = lostSince(node);
      const hasLeft = currentVersion(machine, stoppedKey(name)) !== undefined;
      const isPlanned = hasLeft || node.checks?.some(({ id }) => id === nodeMaintenance);
      const instances = indexedAgents(machine, servicesOf(name)).map(([key, { heldUntilMs }]) => ({
        key,
        // A planned end counts as a hold that is over, so it does not trigger self-preservation.
        heldUntilMs: heldUntilMs ?? (isPlanned || conditionAt(machine, key) === 'withdrawn' ? 0 : undefined),
        lostAtMs: lostAtMs ?? now,
      }));
      return [{ name, lostAtMs, hasLeft, instances }];
    });
    const lost = hosts.flatMap(({ instances }) => instances);
    const { isPartitioned } = this.replica;
    const replaced = isPartitioned ? undefined : replacedAmong(machine, lost);
    const { changes, isActive } = planHolds(machine, lost, now, isPartitioned, replaced);
    const writes = hosts.flatMap(({ name, lostAtMs, hasLeft, instances }) => {
      if (lostAtMs !== undefined && now - lostAtMs >= limits.lostHostMs)
        return this.write(name, 'removed a host that has been lost for too long', (txn) => deregisterNode(txn, name));
      // Withdraw and remove in separate rounds, so that the last stored version shows an orderly end.
      if (hasLeft && lostAtMs === undefined)
        return this.write(name, undefined, (txn, node) => {
          if (withdrawHost(txn, name, now).length === 0) removeLeftHost(txn, node, now);
        });
      const changed = instances.filter(({ key }) => changes.has(key));
      if (lostAtMs !== undefined && changed.length === 0) return [];
      const message = lostAtMs === undefined ? "lost a host: its agent's lease has expired" : undefined;
      return this.write(name, message, (txn, node) => {
        markLost(txn, node, now);
        for (const { key } of changed) setHold(txn, key, changes.get(key), now);
      });
    });
    this.nextRoundAt = performance.now() + (isActive || writes.length > 0 ? activeRoundMs : idleRoundMs);
    await Promise.all(writes);
  }

  /** Changes a host unless it has returned. The next round repeats a write that fails. */
  private write(name: string, message: string | undefined, change: (txn: RecordTxn, node: NodeRecord) => void) {
    const plan = (txn: RecordTxn): boolean => {
      const node = nodeIn(txn, name);
      if (!node?.agent || agentLeaseIn(txn, name)) return false;
      change(txn, node);
      return true;
    };
    return new Promise<void>((resolve) =>
      transactAsMember(this.replica, this.queue, plan, (error, isChanged) => {
        if (error instanceof QuorateError) this.log.debug({ node: name, err: error }, 'failed to update a lost host');
        else if (error) this.boundary.report(name, error);
        else if (isChanged && message) this.log.warn({ node: name }, message);
        resolve();
      }),
    );
  }
}
