import { expect, test } from 'vitest';
import { del, grant, key, leaseId, put, range, shown } from '../builders.js';
import { Driver } from '../driver.js';

test('the first put creates revision 2, because an empty store has revision 1 (etcd)', () => {
  const driver = new Driver();
  expect(driver.machine.revision).toBe(1);
  expect(driver.outcome(put('a', '1')).revision).toBe(2);
});

test('recreating a key resets its create revision and version', () => {
  const driver = new Driver();
  const one = () => driver.machine.range(range('a')).items[0];
  driver.run(put('a', '1'));
  driver.run(put('a', '2'));
  expect(one()).toMatchObject({ createRevision: 2, modRevision: 3, version: 2 });
  driver.run(del('a'));
  driver.run(put('a', '3'));
  expect(one()).toMatchObject({ createRevision: 5, modRevision: 5, version: 1 });
});

test('prev_kv returns the previous version, or nothing for a new key', () => {
  const driver = new Driver(0);
  expect(driver.ok(put('a', '1', { prevKv: true }), 'put').previous).toBeUndefined();
  const previous = driver.ok(put('a', '2', { prevKv: true }), 'put').previous;
  expect(previous && shown(previous)).toBe('a=1');
  expect(previous).toMatchObject({ modRevision: 2, version: 1 });
});

test('ignore_value keeps the value, ignore_lease the lease (etcd)', () => {
  const driver = new Driver(0);
  const one = () => driver.machine.range(range('a')).items.map((item) => `${shown(item)} lease ${item.lease}`);
  driver.run(grant('1', 5000));
  driver.run(put('a', 'old', { lease: leaseId('1') }));
  driver.run(put('a', 'dropped', { ignoreValue: true, ignoreLease: true }));
  expect(one()).toEqual(['a=old lease 1']);
  driver.run(put('a', 'new', { ignoreLease: true }));
  expect(one()).toEqual(['a=new lease 1']);
  driver.run(put('a', '', { ignoreValue: true }));
  expect(one()).toEqual(['a=new lease ']);
});

test('ignore_value and ignore_lease require an existing key (etcd: key not found)', () => {
  const driver = new Driver();
  driver.run(put('a', '1'));
  driver.run(del('a'));
  for (const options of [{ ignoreValue: true }, { ignoreLease: true }]) {
    expect(driver.rejected(put('a', '2', options)).reason).toBe('KEY_NOT_FOUND');
  }
  expect(driver.machine.revision).toBe(3);
});

test('rejects a put with an unknown lease and changes nothing', () => {
  const driver = new Driver();
  expect(driver.rejected(put('a', '1', { lease: leaseId('99') }))).toMatchObject({
    reason: 'LEASE_NOT_FOUND',
    metadata: { lease: '99' },
  });
  expect(driver.machine.revision).toBe(1);
  expect(driver.last?.changes).toEqual([]);
});

test('a put without a lease detaches the key (etcd)', () => {
  const driver = new Driver();
  driver.run(grant('1', 5000));
  driver.run(put('a', '1', { lease: leaseId('1') }));
  expect(driver.machine.lease(leaseId('1'))?.keys).toEqual(['a']);
  driver.run(put('a', '2'));
  expect(driver.machine.lease(leaseId('1'))?.keys).toEqual([]);
});

test('compares and orders keys as bytes', () => {
  const driver = new Driver();
  const high = Buffer.from([0xff, 0x00]).toString('latin1');
  driver.run({ ...put('', 'high'), key: high as ReturnType<typeof key> });
  driver.run(put('é', 'two bytes'));
  driver.run(put('z', 'one byte'));
  expect(driver.machine.range(range('\0', '\0')).items.map((item) => item.key)).toEqual(['z', key('é'), high]);
});

test('a change refers to the previous live version', () => {
  const driver = new Driver();
  driver.run(put('a', '1'));
  expect(driver.last?.changes[0]?.changes[0]?.previous).toBeUndefined();
  driver.run(put('a', '2'));
  expect(driver.last?.changes[0]?.changes[0]?.previous).toEqual({ revision: 2, sub: 0 });
  driver.run(del('a'));
  driver.run(put('a', '3'));
  expect(driver.last?.changes[0]?.changes[0]?.previous).toBeUndefined();
});

test('a stored value does not pin the buffer of its request', () => {
  const driver = new Driver();
  const message = new Uint8Array(100_000);
  driver.run({ ...put('a', ''), value: message.subarray(500, 600) });
  expect(driver.machine.range(range('a')).items[0]?.value.buffer.byteLength).toBeLessThanOrEqual(2_048);
  const large = message.subarray(0, 90_000);
  driver.run({ ...put('b', ''), value: large });
  expect(driver.machine.range(range('b')).items[0]?.value).toBe(large);
});

test('reports a missing lease before a missing key (etcd)', () => {
  const driver = new Driver();
  const command = put('missing', '', { ignoreValue: true, lease: leaseId('77') });
  expect(driver.rejected(command).reason).toBe('LEASE_NOT_FOUND');
});
