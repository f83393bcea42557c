/** Which member runs a stored check, and at which address. */
import { expect, it } from 'vitest';
import { fnv1a } from '../../../../src/base/hash.js';
import type { Key, MemberId } from '../../../../src/base/ids.js';
import { silentLog } from '../../../../src/base/log.js';
import { HealthChecks } from '../../../../src/server/registry/checks/health-checks.js';
import { ownerOf } from '../../../../src/server/registry/checks/ownership.js';
import { FakeClock } from '../../../probes/fake-clock.js';
import { FakeProbe } from '../../../probes/fake-probe.js';
import { FakeReplica } from '../../../support/fake-replica.js';

const key = '/quorate/registry/default/web/a' as Key;
const ids = Array.from({ length: 30 }, (_, at) => at + 1);
const store = { report: () => {}, isRenewed: () => true, expire: () => {}, deregister: () => {} };

/**
 * Simulates three members on separate hosts, with localhost checks registered from member 2's host. No connections are
 * made.
 */
function cluster() {
  const replica = new FakeReplica();
  const clock = new FakeClock();
  const members = replica.members.map((member) => ({ ...member, clientAddress: `host${member.id}.test:7101` }));
  const down = new Set<number>();
  const opened: { member: MemberId; port: number; thisHost: string | undefined; probe: FakeProbe }[] = [];
  replica.advance(1);
  clock.advance(500);
  for (const { id: member } of members) {
    const { machine, faults, hub } = replica;
    const engine = new HealthChecks({
      replica: {
        memberId: member,
        members,
        machine,
        faults,
        hub,
        isCurrent: true,
        status: () => replica.status(),
        submit: replica.submit,
      },
      instances: { subscribe: () => () => {}, redeliver: () => {}, isCurrent: () => true },
      isConnected: (other) => !down.has(other),
      log: silentLog,
      clock,
      openProbe: (check) => {
        const probe = new FakeProbe(clock);
        if ('port' in check) opened.push({ member, port: check.port, thisHost: check.thisHost, probe });
        return probe;
      },
    });
    engine.start();
    const pool = { boundary: faults.boundary('consul-checks') };
    for (const port of ids) {
      const check = {
        kind: 'tcp',
        host: 'localhost',
        port,
        intervalMs: 1_000,
        timeoutMs: 100,
        rise: 1,
        fall: 1,
      } as const;
      const state = { status: 'passing', changedAtMs: 0 } as const;
      engine.add(key, `c${port}`, { plan: { subject: '', check }, state, store, host: 'host2.test' }, pool);
    }
  }
  const running = () =>
    opened
      .filter(({ member, probe }) => probe.closed === 0 && !down.has(member))
      .sort((a, b) => a.port - b.port)
      .map(({ member, thisHost }) => `${member} at ${thisHost ?? 'loopback'}`);
  return { running, down, clock };
}

/** The assignment that every version must compute. */
const hashed = (...members: number[]) =>
  ids
    .map((id) => ownerOf(fnv1a(`${key}\0c${id}`), members as MemberId[]))
    .map((member) => `${member} at ${member === 2 ? 'loopback' : 'host2.test'}`);

it('assigns checks to the member on their host', () => {
  const { running } = cluster();
  expect(running()).toEqual(ids.map(() => '2 at loopback'));
});

it('lets the other members take over when the member on that host is down', () => {
  const { running, down, clock } = cluster();
  down.add(2);
  clock.advance(500);
  expect(running()).toEqual(hashed(1, 3));
});
