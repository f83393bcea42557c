import { expect, test } from 'vitest';
import { replaySince } from '../../../../src/core/machine/replay-levels.js';
import { deregister, keepAlive, range, register, revoke, setStatus, text } from '../builders.js';
import { Driver } from '../driver.js';

const worker = { id: 'w', address: '127.0.0.1', port: 80, status: 'UP', registeredAtMs: '1', shared: true };

/** Registers three workers, from `a`, the oldest, to `c`. */
function workers({ renewed = true } = {}) {
  const driver = new Driver(0);
  driver.level = replaySince.sharedInstances;
  const join = (more = {}) => driver.ok(register('w', { ...worker, ...more }, ''), 'register').lease;
  const [a, b, c] = [join(), join(), join()];
  driver.advance(1_000);
  if (renewed) driver.run(keepAlive(a, b, c));
  const status = () => {
    const [item] = driver.machine.range(range('/quorate/registry/prod/web/w')).items;
    return item ? JSON.parse(text(item.value)).status : 'gone';
  };
  return { driver, join, status, a, b, c };
}

test.each(['abc', 'cba', 'bca'])('only the last of the workers %s drains and removes the instance', (order) => {
  const { driver, status, join: _, ...leases } = workers();
  const seen = [...order].flatMap((name) => {
    const lease = leases[name as keyof typeof leases];
    driver.ok(setStatus('w', 'DRAINING', { lease }), 'setStatus');
    const drained = status();
    driver.ok(deregister('w', lease), 'deregister');
    return [drained, status()];
  });
  expect(seen).toEqual(['UP', 'UP', 'UP', 'UP', 'DRAINING', 'gone']);
});

test('the instance is in service while any worker is UP', () => {
  const { driver, status, join, a, b, c } = workers();
  driver.run(deregister('w', c));
  join({ status: 'STARTING' });
  expect(status()).toBe('UP');
  for (const lease of [a, b]) driver.run(setStatus('w', 'DOWN', { lease }));
  expect(status()).toBe('DOWN');
  driver.run(setStatus('w', 'UP', { lease: a }));
  expect(status()).toBe('UP');
});

test('the instance outlives a revoked and an expired lease, and expires with the last one', () => {
  const { driver, status, a, c } = workers();
  driver.run(revoke(c));
  driver.advance(4_000);
  driver.run(keepAlive(a));
  driver.advance(7_000);
  expect(status()).toBe('UP');
  driver.advance(10_000);
  expect(status()).toBe('gone');
});

test('leases left over from crashed processes do not undo a drain', () => {
  const { driver, status, c } = workers({ renewed: false });
  driver.run(setStatus('w', 'DRAINING', { lease: c }));
  expect(status()).toBe('DRAINING');
  driver.run(deregister('w', c));
  expect(status()).toBe('gone');
});

test("an operator's override and deregistration apply to all workers", () => {
  const { driver, status, c } = workers();
  driver.run(setStatus('w', 'DOWN', { operatorName: 'ann' }));
  driver.run(deregister('w', c));
  expect(status()).toBe('DOWN');
  driver.run(deregister('w'));
  expect(status()).toBe('gone');
});

test.each([{ port: 81 }, { shared: undefined }])('a registration with %o replaces all workers', (other) => {
  const { driver, status, join, a } = workers();
  driver.ok(register('w', worker, a), 'register');
  const lease = join(other);
  expect(driver.rejected(register('w', worker, a)).reason).toBe('LEASE_MISMATCH');
  driver.run(deregister('w', lease));
  expect(status()).toBe('gone');
});
