/** Health checks across several members: which member runs each check, and what is written to the log. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, describe, expect, it } from 'vitest';
import { type Key, type LeaseId, type MemberId, NO_LEASE, type Revision } from '../../../../src/base/ids.js';
import { silentLog } from '../../../../src/base/log.js';
import { prefixEnd } from '../../../../src/base/ranges.js';
import type { SetHealthCommand } from '../../../../src/core/machine/commands/set-health.js';
import { rangeQuery } from '../../../../src/core/machine/kv/range-query.js';
import { instanceFromVersion, instanceJson } from '../../../../src/core/model/instance.js';
import { REGISTRY_ROOT } from '../../../../src/core/model/registry-keys.js';
import { settingsJson } from '../../../../src/core/model/service-settings.js';
import type { Check } from '../../../../src/probes/check.js';
import type { ProbeResult } from '../../../../src/probes/probe.js';
import { HealthChecks } from '../../../../src/server/registry/checks/health-checks.js';
import { InstanceMirror } from '../../../../src/server/registry/mirror.js';
import {
  Instance,
  type InstanceIn,
  ServiceSettings,
  type ServiceSettingsIn,
} from '../../../../src/wire/proto/gen/quorate.js';
import { FakeClock } from '../../../probes/fake-clock.js';
import { FakeProbe } from '../../../probes/fake-probe.js';
import { FakeReplica } from '../../../support/fake-replica.js';

const tcp = { tcp: {}, intervalMs: 1_000, timeoutMs: 400, rise: 2, fall: 3 };

/** One member's health check engine. All members share one fake replica. */
class Member {
  readonly probes = new Map<number, FakeProbe>();
  readonly checks: HealthChecks;
  leader: MemberId | undefined = 1 as MemberId;
  isCurrent = true;
  readonly mirror: InstanceMirror;

  constructor(
    private readonly world: World,
    readonly id: MemberId,
  ) {
    const { replica, clock } = world;
    const isCurrent = () => this.isCurrent;
    this.mirror = new InstanceMirror(replica, (callback) => clock.after(world.pageMs, callback));
    this.checks = new HealthChecks({
      instances: this.mirror,
      replica: {
        get isCurrent() {
          return isCurrent();
        },
        memberId: id,
        members: replica.members,
        machine: replica.machine,
        faults: replica.faults,
        hub: replica.hub,
        status: () => ({ ...replica.status(), leader: this.leader }),
        submit: (command, requestId, deadlineMs, done) => replica.submit(command, requestId, deadlineMs, done),
      },
      isConnected: (other) => world.members.some((member) => member.id === other && member.isCurrent),
      log: silentLog,
      clock,
      openProbe: (check) => ('port' in check ? this.open(check) : new FakeProbe(clock)),
    });
  }

  /** The ports that this member is currently probing. */
  get ports(): number[] {
    return [...this.probes].flatMap(([port, { closed }]) => (closed === 0 ? [port] : [])).sort();
  }

  /** The number of probes that its latest checks have sent. */
  get sent(): number {
    return [...this.probes.values()].reduce((sum, { startTimes }) => sum + startTimes.length, 0);
  }

  private open(check: Check): FakeProbe {
    const probe = new FakeProbe(this.world.clock);
    if (this.world.down.has(check.port)) probe.state = 'down';
    const run = probe.run.bind(probe);
    probe.run = (done: (result: ProbeResult) => void) => {
      probe.state = this.world.down.has(check.port) ? 'down' : 'up';
      if (this.world.silent.has(check.port)) probe.state = 'silent';
      return run(done);
    };
    this.probes.set(check.port, probe);
    return probe;
  }
}

class World {
  readonly clock = new FakeClock();
  readonly replica = new FakeReplica();
  readonly members: Member[] = [];
  readonly down = new Set<number>();
  readonly silent = new Set<number>();
  /** The time that a member takes to read a page of instances. */
  pageMs = 0;
  private port = 5_000;

  /** Starts the health check engine on `count` members. */
  async start(count: number): Promise<this> {
    for (const { id } of this.replica.members.slice(0, count)) this.members.push(new Member(this, id));
    for (const { checks } of this.members) checks.start();
    await this.pass(0);
    return this;
  }

  /** Advances the clock and lets pending commands commit. */
  async pass(milliseconds: number): Promise<void> {
    for (let left = milliseconds; left >= 0; left -= 50) {
      this.clock.advance(Math.min(50, left));
      for (let i = 0; i < 3; i++) await nextTurn();
    }
  }

  register(id: string, more: InstanceIn = {}): { lease: LeaseId; port: number } {
    const port = more.port ?? ++this.port;
    const { lease = '', ...rest } = more;
    const names = { namespace: 'prod', service: 'compute', id };
    const instance = Instance.decode(Instance.encode({ ...names, address: '127.0.0.1', port, ...rest }));
    const { result } = this.replica.apply({
      kind: 'register',
      namespace: 'prod',
      service: 'compute',
      instance: id,
      json: instanceJson(instance, 1),
      lease: lease as LeaseId,
      ttlMs: 60_000,
    });
    if (result.kind !== 'register') throw new Error(`not registered: ${JSON.stringify(result)}`);
    return { lease: result.lease, port };
  }

  deregister(id: string): void {
    this.replica.apply({ kind: 'deregister', namespace: 'prod', service: 'compute', instance: id, lease: NO_LEASE });
  }

  settings(settings: ServiceSettingsIn): void {
    const json = settingsJson(
      ServiceSettings.decode(ServiceSettings.encode({ namespace: 'prod', name: 'compute', ...settings })),
    );
    this.replica.apply({ kind: 'putService', namespace: 'prod', service: 'compute', json, ifVersion: undefined });
  }

  /** Returns the health of each instance by ID. */
  health(): Record<string, number> {
    const key = REGISTRY_ROOT as Key;
    const query = rangeQuery(key, prefixEnd(key), { revision: 0 as Revision, limit: 0, keysOnly: false });
    const instances = this.replica.machine.range(query).items.map(instanceFromVersion);
    return Object.fromEntries(instances.map(({ id, health }) => [id, health]));
  }

  /** The health changes that members have submitted. */
  get reports(): string[] {
    return this.replica.submitted
      .filter((command): command is SetHealthCommand => command.kind === 'setHealth')
      .map(({ instance, health }) => `${instance} ${health}`);
  }
}

const PASSING = 1;
const FAILING = 2;
const SUSPECT = 3;
const UNCHECKED = 4;

let world: World;
afterEach(() => {
  for (const { checks } of world.members) checks.stop();
});

describe('health checks', () => {
  it('cost nothing while no instance has checks', async () => {
    world = await new World().start(1);
    world.register('a');
    await world.pass(1_000);
    expect(world.members[0]?.checks.status()).toEqual({ instances: 0, own: 0 });
    expect(world.clock.waiting).toBe(0);
    expect(world.health()).toEqual({ a: PASSING });
  });

  it('remove a preserved instance only if its host refuses connections to all its ports', async () => {
    world = await new World().start(3);
    const portOf = (id: string, check = {}) => world.register(id, { checks: [{ ...tcp, ...check }] }).port;
    const [alive, dead, partitioned] = [portOf('alive'), portOf('dead'), portOf('partitioned')];
    const udp = portOf('udp', { port: 1 });
    portOf('wrong-check', { port: 2 });
    await world.pass(200);
    world.down.add(dead).add(udp).add(2);
    world.silent.add(partitioned);
    world.replica.advance(60_001);
    await world.pass(5_000);
    expect(world.health()).toEqual({ alive: SUSPECT, partitioned: SUSPECT, udp: SUSPECT, 'wrong-check': SUSPECT });
    world.down.add(alive);
    await world.pass(1_100);
    expect(world.health()).not.toHaveProperty('alive');
  });

  it.each([
    ['registered', PASSING],
    ['expired', SUSPECT],
  ])('probe failing %s instances at once when a partition heals', async (state, health) => {
    world = await new World().start(3);
    const checks = [{ ...tcp, intervalMs: 10_000, timeoutMs: 9_000, fall: 1 }];
    const ports = [...'abcdefgh'].map((id) => world.register(id, { checks }).port);
    const healths = () => Object.values(world.health());
    await world.pass(200);
    const cutOff = world.members[2] as Member;
    cutOff.isCurrent = false;
    for (const port of ports) world.silent.add(port);
    await world.pass(22_000);
    if (state === 'expired') world.replica.advance(60_001);
    await world.pass(500);
    expect(healths()).toEqual(ports.map(() => FAILING));
    cutOff.isCurrent = true;
    world.silent.clear();
    await world.pass(600);
    expect(healths()).toEqual(ports.map(() => health));
  });

  it.each([
    ['down', 3 * 1_000],
    ['silent', 3 * 1_000 + 400],
  ] as const)('mark an instance that is %s as FAILING after %i ms at most', async (state, limitMs) => {
    world = await new World().start(3);
    const { port } = world.register('a', { checks: [tcp] });
    await world.pass(2_000);
    // The worst case: the instance fails just after a probe.
    const probes = () => world.members.flatMap((member) => member.probes.get(port)?.startTimes ?? []);
    for (const { length } = probes(); probes().length === length; ) await world.pass(1);
    await world.pass(1);
    world[state].add(port);
    await world.pass(limitMs - 50);
    expect(world.health()).toEqual({ a: PASSING });
    await world.pass(50);
    expect(world.health()).toEqual({ a: FAILING });
  });

  it('cover existing and newly registered instances', async () => {
    world = new World();
    world.register('before', { checks: [tcp] });
    expect(world.health()).toEqual({ before: UNCHECKED });
    await world.start(1);
    world.register('after', { checks: [tcp] });
    await world.pass(200);
    expect(world.health()).toEqual({ before: PASSING, after: PASSING });
    expect(world.reports.sort()).toEqual(['after PASSING', 'before PASSING']);
  });

  it('are run by one member each, and reported once for each change', async () => {
    world = await new World().start(3);
    const ports = Array.from({ length: 30 }, (_, i) => world.register(`i${i}`, { checks: [tcp] }).port);
    await world.pass(1_000);
    expect(world.members.flatMap((member) => member.ports).sort()).toEqual(ports);
    for (const member of world.members) expect(member.ports.length).toBeGreaterThan(0);
    expect(world.reports).toHaveLength(30);
    world.down.add(ports[0] ?? 0);
    await world.pass(5_000);
    expect(world.health()).toMatchObject({ i0: FAILING, i1: PASSING });
    expect(world.reports.slice(30)).toEqual(['i0 FAILING']);
  });

  it('move from a lost member with their current state, and move back when it returns', async () => {
    world = await new World().start(3);
    const ports = Array.from({ length: 30 }, (_, i) => world.register(`i${i}`, { checks: [tcp] }).port);
    await world.pass(1_000);
    const [first, ...others] = world.members;
    if (!first) throw new Error('there are members');
    const its = first.ports;
    first.isCurrent = false;
    await world.pass(500);
    expect(first.ports).toEqual([]);
    expect(others.flatMap((member) => member.ports).sort()).toEqual(ports);
    expect(world.reports).toHaveLength(30);
    first.isCurrent = true;
    await world.pass(1_000);
    expect(first.ports).toEqual(its);
    expect(world.reports).toHaveLength(30);
  });

  it('send no probe that falls due before a member has noticed that it is behind', async () => {
    world = await new World().start(1);
    const [member] = world.members as [Member];
    for (let i = 0; i < 50; i++) world.register(`i${i}`, { checks: [tcp] });
    await world.pass(3_000);
    const before = member.sent;
    member.isCurrent = false;
    await world.pass(3_000);
    expect(member.sent).toBe(before);
    member.isCurrent = true;
    await world.pass(1_500);
    expect(member.ports).toHaveLength(50);
    expect(member.sent).toBeGreaterThanOrEqual(50);
  });

  it('wait after a Raft snapshot until the instances have been read again', async () => {
    world = await new World().start(1);
    const [member] = world.members as [Member];
    const { port } = world.register('a', { checks: [tcp] });
    await world.pass(2_000);
    const before = member.sent;
    world.pageMs = 3_000;
    member.isCurrent = false;
    expect(member.checks.isReady()).toBe(false);
    member.mirror.onCompacted();
    member.isCurrent = true;
    await world.pass(2_500);
    expect(member.checks.isReady()).toBe(false);
    expect(member.sent).toBe(before);
    await world.pass(10_000);
    expect(member.ports).toEqual([port]);
  });

  it('continue on a current member whose list of instances lags under load', async () => {
    world = await new World().start(1);
    const [member] = world.members as [Member];
    const { port } = world.register('a', { checks: [tcp] });
    await world.pass(2_000);
    member.mirror.isCurrent = () => false;
    world.down.add(port);
    await world.pass(3_100);
    expect(world.health()).toEqual({ a: FAILING });
  });

  it.each(['its own', "its service's"])('change nothing with a late result of %s replaced check', async (whose) => {
    world = await new World().start(1);
    const { port, lease } = world.register('a');
    const checkPath = (path: string) => {
      const checks = [{ ...tcp, tcp: undefined, http: { path }, fall: 1 }];
      if (whose === 'its own') world.register('a', { port, lease, checks });
      else world.settings({ checks });
    };
    checkPath('/old');
    world.down.add(port);
    await world.pass(1_500);
    expect(world.health()).toEqual({ a: FAILING });
    const late = world.replica.submitted.find(({ kind }) => kind === 'setHealth') as SetHealthCommand;
    world.down.clear();
    checkPath('/new');
    await world.pass(3_000);
    expect(world.health()).toEqual({ a: PASSING });
    world.replica.apply(late);
    expect(world.health()).toEqual({ a: PASSING });
  });

  it('keep their counters across an election', async () => {
    world = await new World().start(1);
    const { port } = world.register('a', { checks: [tcp] });
    await world.pass(200);
    const [member] = world.members;
    if (!member) throw new Error('there is a member');
    world.down.add(port);
    await world.pass(1_000);
    member.leader = undefined;
    await world.pass(1_000);
    member.leader = 2 as MemberId;
    await world.pass(1_000);
    expect(world.health()).toEqual({ a: FAILING });
  });

  it('stop when the instance, its checks or its lease are removed', async () => {
    world = await new World().start(1);
    const [member] = world.members;
    const { port } = world.register('a', { checks: [tcp] });
    await world.pass(200);
    expect(member?.ports).toEqual([port]);
    world.register('a', { port });
    await world.pass(200);
    expect(member?.ports).toEqual([]);
    expect(world.health()).toEqual({ a: PASSING });
    world.register('a', { port, checks: [tcp] });
    await world.pass(200);
    expect(member?.ports).toEqual([port]);
    world.deregister('a');
    await world.pass(1_000);
    expect(member?.ports).toEqual([]);
    expect(member?.checks.status()).toEqual({ instances: 0, own: 0 });
    expect(world.clock.waiting).toBe(0);
  });

  it('restart when the address or the checks change, and continue otherwise', async () => {
    world = await new World().start(1);
    const [member] = world.members;
    const { port } = world.register('a', { checks: [tcp] });
    await world.pass(200);
    const probe = member?.probes.get(port);
    world.register('a', { port, checks: [tcp], zone: 'b' });
    await world.pass(100);
    expect(probe?.closed).toBe(0);
    expect(world.health()).toEqual({ a: PASSING });
    world.register('a', { port: 6_000, checks: [tcp] });
    await world.pass(0);
    expect(world.health()).toEqual({ a: UNCHECKED });
    await world.pass(100);
    expect(probe?.closed).toBe(1);
    expect(member?.ports).toEqual([6_000]);
    expect(world.health()).toEqual({ a: PASSING });
    const failing = world.down.add(6_000);
    await world.pass(4_000);
    failing.clear();
    world.register('a', { port: 6_000, checks: [{ ...tcp, rise: 5 }] });
    await world.pass(100);
    expect(world.health()).toEqual({ a: PASSING });
  });

  it('of a service apply to instances without their own, until they are removed', async () => {
    world = await new World().start(1);
    const [member] = world.members;
    world.register('plain', { port: 5_001 });
    world.register('own', { port: 5_002, checks: [{ ...tcp, port: 7_000 }] });
    await world.pass(200);
    expect(member?.ports).toEqual([7_000]);
    world.settings({ checks: [{ ...tcp, port: 8_000 }] });
    await world.pass(1_500);
    expect(member?.ports).toEqual([7_000, 8_000]);
    world.down.add(8_000);
    await world.pass(5_000);
    expect(world.health()).toEqual({ own: PASSING, plain: FAILING });
    world.register('late', { port: 5_003 });
    await world.pass(200);
    expect(world.health()).toEqual({ late: FAILING, own: PASSING, plain: FAILING });
    world.settings({});
    await world.pass(500);
    expect(member?.ports).toEqual([7_000]);
    expect(world.health()).toEqual({ late: PASSING, own: PASSING, plain: PASSING });
  });

  it('report their results once a lost quorum returns', async () => {
    world = await new World().start(1);
    const { port } = world.register('a', { checks: [tcp] });
    await world.pass(200);
    world.replica.quorum = false;
    world.down.add(port);
    await world.pass(5_000);
    expect(world.health()).toEqual({ a: PASSING });
    world.replica.quorum = true;
    await world.pass(2_000);
    expect(world.health()).toEqual({ a: FAILING });
  });
});
