import { expect, test } from 'vitest';
import { replaySince } from '../../../../src/core/machine/replay-levels.js';
import { deregister, keepAlive, leaseId, putService, range, register, revoke, setStatus, text } from '../builders.js';
import { Driver } from '../driver.js';

const DAY = 86_400_000;
const TTL = 5_000;
const I1 = '/quorate/registry/prod/web/i1';
const operator = { operatorName: 'ann' };

function overrideDriver(): Driver {
  const driver = new Driver(0);
  driver.level = replaySince.statusOverrides;
  return driver;
}

function fields(driver: Driver, key = I1): Record<string, unknown> | undefined {
  const item = driver.machine.range(range(key)).items[0];
  return item && (JSON.parse(text(item.value)) as Record<string, unknown>);
}

function join(driver: Driver, status = 'UP', lease = ''): string {
  return driver.ok(register('i1', { id: 'i1', status, registeredAtMs: '1' }, lease), 'register').lease;
}

/** A status update and its source: the lease owner, an operator, an unidentified caller or a new registration. */
type StatusUpdate = readonly ['owner' | 'operator' | 'somebody' | 'registers', string];

test.each<{ said: readonly StatusUpdate[]; counts: string; mark?: string; own?: string }>([
  { said: [['operator', 'DOWN']], counts: 'DOWN', mark: 'DOWN' },
  {
    said: [
      ['operator', 'DOWN'],
      ['registers', 'UP'],
    ],
    counts: 'DOWN',
    mark: 'DOWN',
  },
  {
    said: [
      ['operator', 'DRAINING'],
      ['owner', 'UP'],
    ],
    counts: 'DRAINING',
    mark: 'DRAINING',
  },
  {
    said: [
      ['operator', 'DRAINING'],
      ['owner', 'DOWN'],
    ],
    counts: 'DOWN',
    mark: 'DRAINING',
    own: 'DOWN',
  },
  {
    said: [
      ['operator', 'DRAINING'],
      ['registers', 'STARTING'],
    ],
    counts: 'DRAINING',
    mark: 'DRAINING',
    own: 'STARTING',
  },
  {
    said: [
      ['operator', 'DOWN'],
      ['registers', 'UP'],
      ['operator', 'UP'],
    ],
    counts: 'UP',
  },
  {
    said: [
      ['operator', 'DOWN'],
      ['owner', 'DRAINING'],
      ['operator', 'UP'],
    ],
    counts: 'DRAINING',
    own: 'DRAINING',
  },
  {
    said: [
      ['owner', 'DOWN'],
      ['operator', 'UP'],
    ],
    counts: 'DOWN',
    own: 'DOWN',
  },
  {
    said: [
      ['registers', 'DOWN'],
      ['operator', 'UP'],
    ],
    counts: 'DOWN',
    own: 'DOWN',
  },
  {
    said: [
      ['owner', 'DOWN'],
      ['owner', 'UP'],
    ],
    counts: 'UP',
  },
  {
    said: [
      ['owner', 'DOWN'],
      ['registers', 'UP'],
    ],
    counts: 'UP',
  },
  { said: [['somebody', 'DOWN']], counts: 'DOWN' },
  {
    said: [
      ['somebody', 'DOWN'],
      ['registers', 'UP'],
    ],
    counts: 'UP',
  },
  {
    said: [
      ['somebody', 'DOWN'],
      ['operator', 'UP'],
    ],
    counts: 'UP',
  },
  {
    said: [
      ['owner', 'DOWN'],
      ['somebody', 'UP'],
    ],
    counts: 'UP',
  },
  {
    said: [
      ['operator', 'DRAINING'],
      ['somebody', 'UP'],
    ],
    counts: 'DRAINING',
    mark: 'DRAINING',
  },
  {
    said: [
      ['operator', 'DRAINING'],
      ['somebody', 'DOWN'],
    ],
    counts: 'DOWN',
    mark: 'DRAINING',
  },
  {
    said: [
      ['operator', 'DOWN'],
      ['operator', 'DRAINING'],
    ],
    counts: 'DRAINING',
    mark: 'DRAINING',
  },
])('$said results in $counts', ({ said, counts, mark, own }) => {
  const driver = overrideDriver();
  let lease = leaseId(join(driver));
  for (const [who, status] of said) {
    if (who === 'registers') lease = leaseId(join(driver, status));
    else if (who === 'owner') driver.ok(setStatus('i1', status, { lease }), 'setStatus');
    else driver.ok(setStatus('i1', status, who === 'operator' ? operator : {}), 'setStatus');
  }
  const { status, mark: marked, ownStatus } = fields(driver) ?? {};
  expect({ status, mark: (marked as { status?: string } | undefined)?.status, own: ownStatus }).toEqual({
    status: counts,
    mark,
    own,
  });
  expect(driver.machine.range(range('/quorate/mark/prod/web/i1')).count).toBe(mark === undefined ? 0 : 1);
});

test('records the operator, reason and time of an override, and reports the reason of the effective status', () => {
  const driver = overrideDriver();
  const lease = leaseId(join(driver));
  driver.run(setStatus('i1', 'DRAINING', operator, 'new kernel'));
  const mark = { status: 'DRAINING', reason: 'new kernel', operatorName: 'ann', setAtMs: '7' };
  expect(fields(driver)).toMatchObject({
    status: 'DRAINING',
    statusReason: 'new kernel',
    statusChangedAtMs: '7',
    mark,
  });
  driver.run(setStatus('i1', 'DOWN', { lease }, 'disk full'));
  expect(fields(driver)).toMatchObject({ status: 'DOWN', statusReason: 'disk full', mark });
  driver.run(setStatus('i1', 'UP', operator));
  expect(fields(driver)).toMatchObject({ status: 'DOWN', statusReason: 'disk full' });
  join(driver, 'DOWN');
  expect(fields(driver)).toMatchObject({ status: 'DOWN', statusReason: 'disk full', statusChangedAtMs: '7' });
});

test("identifies the owner by the instance's lease, or by its expired lease during self-preservation", () => {
  const driver = overrideDriver();
  driver.run(putService({ guard: { percent: 10, atLeast: 1 } }));
  const lease = leaseId(join(driver));
  expect(driver.rejected(setStatus('i1', 'DOWN', { lease: leaseId('abc') }))).toMatchObject({
    reason: 'LEASE_MISMATCH',
    metadata: { expected: 'abc', actual: lease },
  });
  driver.advance(TTL);
  expect(fields(driver)).toMatchObject({ health: 'SUSPECT', status: 'UP' });
  driver.ok(setStatus('i1', 'DRAINING', { lease }), 'setStatus');
  expect(fields(driver)).toMatchObject({ health: 'SUSPECT', status: 'DRAINING' });
});

test.each([
  ['is deregistered', (driver: Driver) => driver.run(deregister('i1'))],
  ['expires', (driver: Driver) => driver.advance(driver.clock + TTL)],
  [
    'expires with self-preservation disabled',
    (driver: Driver) => {
      driver.run(putService({ guard: { off: true } }));
      driver.advance(driver.clock + TTL);
    },
  ],
  ['is revoked', (driver: Driver) => driver.run(revoke(driver.machine.range(range(I1)).items[0]?.lease ?? ''))],
])('an override is kept for exactly one day after its instance %s', (_how, end) => {
  for (const [passes, counts] of [
    [DAY - 1, 'DOWN'],
    [DAY, 'UP'],
  ] as const) {
    const driver = overrideDriver();
    const lease = join(driver);
    driver.run(setStatus('i1', 'DOWN', operator));
    // The override must not expire while the instance is listed, even after several days.
    for (let days = 0; days < 5; days++) {
      for (let at = 0; at < 30; at++) {
        driver.clock += 4_000;
        driver.run(keepAlive(lease));
      }
      driver.clock += DAY;
      driver.run(keepAlive(lease));
    }
    end(driver);
    expect(fields(driver)).toBeUndefined();
    const gone = driver.clock;
    driver.advance(gone + passes);
    expect(driver.rebuilt().status()).toEqual(driver.machine.status());
    join(driver);
    expect(fields(driver)).toMatchObject({ status: counts });
  }
});

test.each([
  ['DOWN', 365],
  ['DRAINING DOWN', 365],
  ['DRAINING', 1],
  ['DOWN DRAINING', 1],
])('the overrides %s outlast their instance by %i days', (statuses, days) => {
  for (const early of [1, 0]) {
    const driver = new Driver(0);
    driver.level = replaySince.lastingMaintenance;
    join(driver);
    for (const status of statuses.split(' ')) driver.ok(setStatus('i1', status, operator), 'setStatus');
    driver.run(deregister('i1'));
    driver.advance(days * DAY - early);
    expect(driver.machine.status().leases).toBe(early);
    expect(driver.rebuilt().status()).toEqual(driver.machine.status());
    join(driver);
    expect(fields(driver)?.status).toBe(early ? statuses.split(' ').at(-1) : 'UP');
  }
});

test('maintenance from before the upgrade lasts once it is set again', () => {
  const driver = overrideDriver();
  join(driver);
  driver.run(setStatus('i1', 'DOWN', operator));
  driver.run(deregister('i1'));
  driver.level = replaySince.lastingMaintenance;
  driver.ok(setStatus('i1', 'DOWN', operator), 'setStatus');
  driver.advance(30 * DAY);
  join(driver);
  expect(fields(driver)?.status).toBe('DOWN');
});

test('can override a recently expired or already overridden instance, but not an unknown one', () => {
  const driver = overrideDriver();
  expect(driver.rejected(setStatus('i1', 'DOWN', operator)).reason).toBe('INSTANCE_NOT_FOUND');
  join(driver);
  driver.advance(TTL);
  driver.ok(setStatus('i1', 'DOWN', operator), 'setStatus');
  expect(fields(driver, '/quorate/guard/prod/web/i1')).toMatchObject({ status: 'DOWN', health: 'SUSPECT' });
  driver.advance(DAY / 2);
  driver.ok(setStatus('i1', 'DRAINING', operator), 'setStatus');
  join(driver);
  expect(fields(driver)).toMatchObject({ status: 'DRAINING' });
  driver.run(deregister('i1'));
  driver.ok(setStatus('i1', 'UP', operator), 'setStatus');
  expect(driver.machine.status()).toMatchObject({ keys: 0, leases: 0 });
  expect(driver.rejected(setStatus('i1', 'UP', operator)).reason).toBe('INSTANCE_NOT_FOUND');
});

test('treats operators and owners like any caller below the required feature level', () => {
  const driver = new Driver(0);
  join(driver);
  driver.run(setStatus('i1', 'DOWN', operator));
  driver.run(setStatus('i1', 'DRAINING', { lease: leaseId('abc') }));
  expect(fields(driver)).toEqual({
    id: 'i1',
    status: 'DRAINING',
    registeredAtMs: '1',
    health: 'PASSING',
    healthChangedAtMs: '1',
    statusChangedAtMs: '7',
  });
  join(driver);
  expect(fields(driver)).toMatchObject({ status: 'UP' });
  expect(driver.machine.status()).toMatchObject({ keys: 1, leases: 1 });
});

const setWeight = (weight: number | undefined) =>
  ({ kind: 'setWeight', namespace: 'prod', service: 'web', instance: 'i1', weight, ...operator, atMs: 7 }) as const;

test('keeps a weight override while the instance is listed, and for a day after it has left', () => {
  const driver = overrideDriver();
  const joinWith = (weight: number) => driver.ok(register('i1', { id: 'i1', weight }, '', DAY), 'register').lease;
  expect(driver.rejected(setWeight(5)).reason).toBe('INSTANCE_NOT_FOUND');
  const lease = joinWith(50);
  for (const weight of [5, 7]) driver.ok(setWeight(weight), 'ok');
  expect(fields(driver)).toMatchObject({ weight: 7, weightOverride: { ownWeight: 50, operatorName: 'ann' } });
  for (let i = 1; i <= 3; i++) {
    driver.run(keepAlive(lease));
    driver.advance((i * DAY) / 2);
  }
  driver.run(deregister('i1'));
  driver.advance(2.5 * DAY - 1);
  expect(driver.rebuilt().status()).toEqual(driver.machine.status());
  joinWith(60);
  expect(fields(driver)).toMatchObject({ weight: 7, weightOverride: { ownWeight: 60 } });
  driver.run(deregister('i1'));
  driver.advance(3.5 * DAY);
  joinWith(70);
  expect(fields(driver)?.weight).toBe(70);
});

test("removing a weight override restores the instance's weight, keeps its status override, and leaves nothing", () => {
  const driver = overrideDriver();
  driver.ok(register('i1', { id: 'i1', weight: 50 }, ''), 'register');
  driver.ok(setWeight(5), 'ok');
  const status = (to: string) => driver.ok(setStatus('i1', to, operator), 'setStatus');
  status('DOWN');
  driver.ok(setWeight(undefined), 'ok');
  expect(fields(driver)).toMatchObject({ weight: 50, status: 'DOWN' });
  expect(fields(driver)).not.toHaveProperty('weightOverride');
  status('UP');
  driver.run(deregister('i1'));
  expect(driver.machine.status()).toMatchObject({ keys: 0, leases: 0 });
});
