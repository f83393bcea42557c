/** After an outage, self-preservation treats the instances on agents' hosts as it treats those with their own leases. */
import { describe, expect, test } from 'vitest';
import { clusterTime } from '../../../../src/base/ids.js';
import { KNOWN_LEVEL } from '../../../../src/base/levels.js';
import { limits } from '../../../../src/base/limits.js';
import { LEASE_EXTENSION } from '../../../../src/core/machine/bounds.js';
import { currentVersion } from '../../../../src/core/machine/kv/range-query.js';
import { nodeKey } from '../../../../src/core/model/agent-record.js';
import { instanceKey } from '../../../../src/core/model/registry-keys.js';
import { planHolds, replacedAmong } from '../../../../src/protocols/consul/agent/host-holds.js';
import { agentKey } from '../../../../src/protocols/consul/names.js';
import { bytes, grant, keepAlive, leaseId, put, register, txn } from '../builders.js';
import { Driver, WALL } from '../driver.js';

const ttlMs = limits.agentLeaseMs;
const most = ['a', 'b', 'c', 'd'];
const keyOf = (id: string) => instanceKey('prod', 'web', id);

type Kind = 'agents' | 'native leases';

/** A service with one instance per host. Its members renew their leases until they are stopped. */
class Fleet {
  readonly driver = new Driver();
  private readonly renewing = new Map<string, string>();
  private readonly lostAtMs = new Map<string, number>();
  private granted = 0;

  constructor(private readonly kind: Kind) {
    this.driver.level = KNOWN_LEVEL;
    for (const id of [...most, 'x']) this.start(id);
  }

  start(id: string): void {
    const { driver } = this;
    const lease = `a${++this.granted}`;
    driver.ok(grant(lease, ttlMs), 'leaseGrant');
    this.renewing.set(id, lease);
    this.lostAtMs.delete(id);
    if (this.kind === 'native leases') return void driver.ok(register(id, { id }, lease), 'register');
    const json = bytes(JSON.stringify({ id, agent: { node: id, id, name: 'web' } }));
    const instances = [{ action: 'register', key: keyOf(id), json, atMs: WALL }] as const;
    const node = JSON.stringify({ address: '127.0.0.1', agent: { services: [], checks: [] } });
    const records = txn([], [put(nodeKey(id), node), put(agentKey(id), '{}', { lease: leaseId(lease) })]);
    const registry = { grants: [], renewals: [], releases: [], nodeFaults: [], instances };
    driver.ok({ ...records, ownsRecords: true, registry }, 'txn');
  }

  stop(...ids: string[]): void {
    for (const id of ids) this.renewing.delete(id);
  }

  outage(ms: number): void {
    this.driver.outageMs += ms;
  }

  pass(ms: number, isStorm = false): void {
    const { driver } = this;
    for (const end = driver.clock + ms; driver.clock < end; ) {
      driver.clock += 500;
      if (isStorm) driver.overload = { lastAt: clusterTime(driver.clock), steady: [] };
      else if (driver.clock >= (driver.overload?.lastAt ?? 0) + LEASE_EXTENSION.reconnectMs)
        driver.overload = undefined;
      driver.run(keepAlive(...this.renewing.values()));
      for (const id of [...most, 'x'])
        if (!currentVersion(driver.machine, agentKey(id)) && !this.lostAtMs.has(id)) this.lostAtMs.set(id, this.now);
    }
  }

  private get now(): number {
    return WALL + this.driver.clock + this.driver.outageMs;
  }

  /** Returns how many instances self-preservation keeps. A restarted leader must come to the same result. */
  held(): number {
    const { driver, now } = this;
    if (this.kind === 'native leases') return driver.machine.service('prod', 'web')?.suspects ?? 0;
    const lost = [...this.lostAtMs].map(([id, lostAtMs]) => ({ key: keyOf(id), lostAtMs, heldUntilMs: now + 1 }));
    const replaced = replacedAmong(driver.machine, lost);
    expect(replacedAmong(driver.rebuilt(), lost)).toEqual(replaced);
    const { changes } = planHolds(driver.machine, lost, now, false, replaced);
    return lost.filter(({ key }) => changes.get(key) !== 0).length;
  }
}

describe.each<Kind>(['agents', 'native leases'])('instances with %s', (kind) => {
  test('are held if they have renewed since the outage, however long overloads have recurred', () => {
    const fleet = new Fleet(kind);
    fleet.outage(3_000);
    for (let ms = 0; ms < 600_000; ms += 10_000) {
      fleet.pass(8_000);
      fleet.pass(2_000, true);
    }
    fleet.stop(...most);
    fleet.pass(ttlMs);
    expect(fleet.held()).toBe(4);
    fleet.pass(15_000);
    expect(fleet.held()).toBe(4);
  });

  test('are dropped if they have not renewed since the outage', () => {
    const fleet = new Fleet(kind);
    fleet.stop(...most);
    fleet.outage(3_000);
    fleet.pass(ttlMs);
    expect(fleet.held()).toBe(0);
  });

  test('are held until another instance has renewed', () => {
    const fleet = new Fleet(kind);
    fleet.pass(5_000);
    fleet.stop(...most);
    fleet.pass(5_000);
    fleet.stop('x');
    fleet.outage(3_000);
    fleet.pass(ttlMs - 4_000);
    expect(fleet.held()).toBe(4);
    fleet.start('x');
    fleet.pass(1_000);
    expect(fleet.held()).toBe(0);
  });

  // The storm outlasts the longest extension of their leases.
  test.each([0, 14_000])('are held until 10 s after a storm that starts %i ms after the outage', (calmMs) => {
    const fleet = new Fleet(kind);
    fleet.stop(...most);
    fleet.outage(3_000);
    fleet.pass(calmMs);
    fleet.pass(11 * ttlMs, true);
    fleet.pass(9_500);
    expect(fleet.held()).toBe(4);
    fleet.pass(1_500);
    expect(fleet.held()).toBe(0);
  });

  test('get 10 s to return if they were held before the outage', () => {
    const fleet = new Fleet(kind);
    fleet.stop(...most);
    fleet.pass(ttlMs + 1_000);
    fleet.outage(3_000);
    fleet.pass(10_000);
    expect(fleet.held()).toBe(4);
    fleet.pass(2_500);
    expect(fleet.held()).toBe(0);
  });

  test('are held if they were dropped, have returned, and are cut off', () => {
    const fleet = new Fleet(kind);
    fleet.stop(...most);
    fleet.outage(3_000);
    fleet.pass(ttlMs);
    for (const id of most) fleet.start(id);
    fleet.stop(...most);
    fleet.pass(ttlMs + 2_000);
    expect(fleet.held()).toBe(4);
  });
});
