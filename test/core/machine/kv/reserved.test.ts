import { expect, test } from 'vitest';
import type { Command } from '../../../../src/core/machine/commands/all.js';
import type { Operation } from '../../../../src/core/machine/types.js';
import { del, document, grant, publish, put, range, register, revoke, txn } from '../builders.js';
import { Driver } from '../driver.js';

function withDocument(): Driver {
  const driver = new Driver();
  driver.run(publish([document('prod/url', '1')]));
  driver.run(put('/apps', '1'));
  driver.run(put('/z', '1'));
  return driver;
}

const inside: (Operation & Command)[] = [
  put('/quorate/config/prod/url', 'x'),
  put('/quorate/', 'x'),
  put('/quorate/anything', 'x'),
  del('/quorate/config/prod/url'),
  del('/quorate/nothing'),
  del('/', '0'),
  del('\0', '\0'),
  del('/quorate/config/', '/quorate/config0'),
  txn([], [put('a', '1'), put('/quorate/x', '1')]),
  txn([], [put('a', '1')], [del('/', '\0')]),
  txn([], [txn([], [], [put('/quorate/x', '1')])]),
];

test.each(inside.map((command) => [JSON.stringify(command), command] as const))(
  'rejects the entire command %s',
  (_text, command) => {
    const driver = withDocument();
    const { revision } = driver.machine;
    expect(driver.rejected(command).reason).toBe('RESERVED_KEY');
    expect(driver.machine.revision).toBe(revision);
  },
);

const outside: (Operation & Command)[] = [
  put('/quorate', 'x'),
  put('/quorate0', 'x'),
  put('quorate/', 'x'),
  del('/apps', '/quorate/'),
  del('/quorate0', '\0'),
  del('/quorate/registry/', '/quorate/registry0'),
  del('/z', '/'),
  txn([], [range('/quorate/', '\0'), put('a', '1')]),
];

test.each(outside.map((command) => [JSON.stringify(command), command] as const))('accepts %s', (_text, command) => {
  expect(withDocument().run(command).kind).not.toBe('error');
});

test('rejects a range delete only if the range contains an existing reserved key', () => {
  const driver = new Driver();
  driver.run(put('/a', '1'));
  expect(driver.ok(del('/', '0'), 'deleteRange').deleted).toBe(1);
  driver.run(register('i1', {}, ''));
  expect(driver.rejected(del('/', '0')).reason).toBe('RESERVED_KEY');
  driver.advance(5_000);
  expect(driver.rejected(del('/', '0')).reason, 'self-preservation still has a record').toBe('RESERVED_KEY');
  driver.advance(60_000);
  expect(driver.ok(del('/', '0'), 'deleteRange').deleted).toBe(0);
});

test('restricts only raw commands; typed commands and lease revocation may change reserved keys', () => {
  const driver = new Driver();
  driver.run(grant('1', 5000));
  driver.run(register('i1', {}, '1'));
  expect(driver.run(revoke('1')).kind).toBe('leaseRevoke');
  expect(driver.run(publish([document('a/b', '1')])).kind).toBe('configPublish');
  expect(driver.rejected(put('/quorate/x', '1')).reason).toBe('RESERVED_KEY');
});
