/**
 * Hosts that register services and checks through the Consul adapter's write path. They use few IDs, so that the IDs
 * collide.
 */
import type { Random } from '../../src/base/random.js';
import type { CheckRecord, CheckStatus } from '../../src/core/model/agent-record.js';
import { findCheck, ownerIn, registrationOf } from '../../src/protocols/consul/catalog/registrations.js';
import {
  deregisterNode,
  deregisterService,
  registerService,
} from '../../src/protocols/consul/catalog/service-writes.js';
import { addChecks, removeCheck, replaceCheck, withResult } from '../../src/protocols/consul/checks/check-writes.js';
import { instanceId } from '../../src/protocols/consul/names.js';
import { createSession } from '../../src/protocols/consul/sessions/sessions.js';
import type { RecordTxn } from '../../src/server/call/record-txn.js';
import type { SimMember } from './members.js';
import { RecordTxns } from './record-txns.js';
import type { WorkloadContext } from './traffic.js';

/** Picks the number of Consul hosts. Most seeds get none. */
export function drawConsulHosts(random: Random): number {
  return random() < 0.3 ? 2 + Math.floor(random() * 2) : 0;
}

const namespace = 'consul';
const nodes = ['a', 'a', 'b'];
const names = ['web', 'db'];
const serviceIds = ['s1', 's2', 's3'];
const checkIds = ['c1', 'c2', 'c3'];
const statuses: readonly CheckStatus[] = ['passing', 'passing', 'warning', 'critical'];
const maxBytes = 1 << 20;

type Step = (txn: RecordTxn) => void;

export class ConsulHost {
  active = true;
  private readonly random: Random;
  private readonly txns: RecordTxns;
  private sessions = 0;

  constructor(
    private readonly around: WorkloadContext,
    private readonly number: number,
  ) {
    this.random = around.world.random(`consul host ${number}`);
    this.txns = new RecordTxns(around, this.random);
    this.later();
  }

  private later(): void {
    const { world } = this.around;
    world.after(20 + this.random() * 300, world.always, () => this.act());
  }

  private act(): void {
    if (!this.active) return;
    this.later();
    const member = this.pick(this.around.members);
    if (!member.replica || member.replica.isBelowMinLevel) return;
    const node = this.pick(nodes);
    const dice = this.random();
    if (dice < 0.05) this.mark(member, node);
    else if (dice < 0.25) this.txns.transactTagged(member, this.createSession(node));
    else {
      // Several steps in one txn, as with /v1/txn.
      const steps = Array.from({ length: dice < 0.8 ? 1 : 3 }, () => this.step(node));
      this.txns.transactTagged(member, (txn) => {
        for (const step of steps) step(txn);
      });
    }
  }

  private step(node: string): Step {
    const dice = this.random();
    const now = Math.floor(this.around.world.now) + 1;
    const id = this.pick(serviceIds);
    const check = this.check(now);
    if (dice < 0.35) {
      const definition = { agent: { node, id, name: this.pick(names) }, port: 80, meta: {} };
      const options = { namespace, address: '10.0.0.1', replacesChecks: this.random() < 0.4, now, maxBytes };
      return (txn) => registerService(txn, definition, [check], options);
    }
    if (dice < 0.55) {
      const serviceId = this.random() < 0.5 ? '' : id;
      return (txn) => {
        const owner = ownerIn(txn, node, serviceId);
        if (owner) addChecks(txn, owner, [check], now, maxBytes);
      };
    }
    if (dice < 0.88)
      return (txn) => {
        const owned = findCheck(txn, node, check.id);
        if (owned && dice < 0.8) replaceCheck(txn, owned, withResult(owned, { ...check, output: '' }, now), now);
        else if (owned) removeCheck(txn, owned, now);
      };
    if (dice < 0.9) return (txn) => deregisterNode(txn, node);
    return (txn) => {
      const registration = registrationOf(txn, node, id);
      if (registration) deregisterService(txn, registration);
    };
  }

  private check(now: number): CheckRecord {
    const id = this.pick(checkIds);
    const definition = this.random() < 0.6 ? { definition: { ttlMs: this.pick([500, 1_500]) } } : {};
    return { id, name: id, status: this.pick(statuses), changedAtMs: now, ...definition };
  }

  private createSession(node: string): Step {
    const checkId = this.pick(checkIds);
    const session = {
      id: `h${this.number}-${this.sessions++}`,
      name: '',
      node,
      behavior: 'release',
      ttl: '1s',
      lockDelayMs: 0,
      nodeChecks: [checkId],
      serviceChecks: null,
    } as const;
    return (txn) => {
      const status = findCheck(txn, node, checkId)?.check.status ?? 'critical';
      if (status !== 'critical') createSession(txn, session, 2_000);
    };
  }

  /** Enables or disables maintenance mode. */
  private mark(member: SimMember, node: string): void {
    const { calls, nextTag, world } = this.around;
    const command = {
      kind: 'setStatus',
      namespace,
      service: this.pick(names),
      instance: instanceId(node, this.pick(serviceIds)),
      status: this.pick(['UP', 'DOWN']),
      reason: '',
      operatorName: 'consul',
      atMs: Math.floor(world.now),
    } as const;
    calls.write(member, { tag: nextTag(), command, requestId: '' }, 2_000, () => {}, this);
  }

  private pick<T>(list: readonly T[]): T {
    return list[Math.floor(this.random() * list.length)] as T;
  }
}
