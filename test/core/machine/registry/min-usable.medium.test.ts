import { expect, test } from 'vitest';
import { seededRandom } from '../../../../src/base/random.js';
import { replaySince } from '../../../../src/core/machine/replay-levels.js';
import { leaseId, putService, register, setHealth, setStatus } from '../builders.js';
import { Driver } from '../driver.js';

const operator = { operatorName: 'ann' };

function service(settings: object, ports: readonly number[], level: number = replaySince.minUsable) {
  const driver = new Driver(0);
  driver.level = level;
  driver.ok(putService(settings), 'putService');
  const leases = ports.map((port, at) => {
    const instance = { id: `i${at}`, address: '127.0.0.1', port, status: 'UP' };
    return driver.ok(register(`i${at}`, instance, ''), 'register').lease;
  });
  return { driver, leases };
}

test('the error names the minimum, and the rejected drain changes nothing', () => {
  const { driver } = service({ minUsable: 2 }, [1, 2]);
  const { revision } = driver.machine;
  expect(driver.rejected(setStatus('i0', 'DRAINING', operator))).toMatchObject({
    reason: 'BELOW_MIN_USABLE',
    metadata: { namespace: 'prod', service: 'web', minimum: '2', remaining: '1' },
  });
  expect(driver.machine.revision).toBe(revision);
});

test('settings from an older client keep the minimum, and 0 removes it', () => {
  const { driver } = service({ minUsable: 1 }, [1]);
  driver.ok(putService({ policy: 'round_robin' }), 'putService');
  expect(driver.rejected(setStatus('i0', 'DOWN', operator)).reason).toBe('BELOW_MIN_USABLE');
  driver.ok(putService({ minUsable: 0 }), 'putService');
  driver.ok(setStatus('i0', 'DOWN', operator), 'setStatus');
});

test('below its feature level, the minimum has no effect', () => {
  const { driver } = service({ minUsable: 1 }, [1], replaySince.minUsable - 1);
  expect(driver.run(setStatus('i0', 'DOWN', operator)).kind).toBe('setStatus');
});

test('suspect instances do not count toward the minimum', () => {
  const { driver } = service({ minUsable: 1, guard: { atLeast: 2 } }, [1, 2]);
  driver.ok(register('alive', { address: '127.0.0.1', port: 3, status: 'UP' }, '', 60_000), 'register');
  driver.advance(6_000);
  expect(driver.machine.service('prod', 'web')).toMatchObject({ suspects: 2 });
  expect(driver.rejected(setStatus('alive', 'DRAINING', operator)).metadata.remaining).toBe('0');
  driver.ok(setStatus('i0', 'DRAINING', operator), 'setStatus');
});

test('in random histories, exactly the unforced operator changes that go below the minimum are rejected', () => {
  let rejections = 0;
  for (let seed = 1; seed <= 60; seed++) {
    const random = seededRandom(seed);
    const below = (end: number) => Math.floor(random() * end);
    const minUsable = 1 + below(3);
    // Equal ports stand for a restarted process that is registered twice.
    const model = Array.from({ length: 5 }, () => ({ port: 1 + below(5), own: true, free: true, passes: false }));
    const { driver, leases } = service(
      { minUsable, checks: [{ tcp: {} }] },
      model.map(({ port }) => port),
    );
    const usable = (all: typeof model) =>
      new Set(all.filter(({ own, free, passes }) => own && free && passes).map(({ port }) => port)).size;
    for (let step = 0; step < 60; step++) {
      const at = below(model.length);
      const [id, lease, instance] = [`i${at}`, leases[at] ?? '', model[at]];
      if (!instance) throw new Error('the index is in range');
      const isGood = below(3) > 0;
      const status = isGood ? 'UP' : (['DRAINING', 'DOWN', 'STARTING'][below(3)] ?? '');
      const actor = below(4);
      if (actor === 0) {
        driver.ok(setHealth(id, isGood ? 'PASSING' : 'FAILING', lease), 'setHealth');
        instance.passes = isGood;
      } else if (actor === 1) {
        driver.ok(setStatus(id, status, { lease: leaseId(lease) }), 'setStatus');
        instance.own = isGood;
      } else {
        const force = below(5) === 0;
        const after = usable(model.with(at, { ...instance, free: isGood }));
        const isAllowed = force || after >= minUsable || after >= usable(model);
        const { kind } = driver.run(setStatus(id, status, { ...operator, force }));
        expect(kind, `seed ${seed}, step ${step}`).toBe(isAllowed ? 'setStatus' : 'error');
        if (isAllowed) instance.free = isGood;
        else rejections++;
      }
    }
  }
  expect(rejections).toBeGreaterThan(20);
});
