import { describe, expect, it } from 'vitest';
import { quantity, type RowResult, tableOf, verdictOf } from '../../bench/table.js';

const row = (given: Partial<RowResult>): RowResult => ({
  ...{ name: 'row', about: '', unit: '/s', better: 'higher', etcd: [100, 300, 200], quorate: [400], failures: [] },
  ...given,
});

describe('the verdict on a row', () => {
  it("compares medians in the row's better direction", () => {
    expect(verdictOf(row({ bar: 2 }))).toEqual({ etcd: 200, quorate: 400, ratio: 2, met: true });
    expect(verdictOf(row({ bar: 2.1 })).met).toBe(false);
    expect(verdictOf(row({ bar: 2, better: 'lower' })).met).toBe(true);
    expect(verdictOf(row({ bar: 1.9, better: 'lower' })).met).toBe(false);
  });

  it("uses only Quorate's result for an absolute target", () => {
    expect(verdictOf(row({ bar: 300, absolute: true })).met).toBe(true);
    expect(verdictOf(row({ bar: 500, absolute: true, etcd: [] })).met).toBe(false);
  });

  it('is undefined without a target, without both stores, or after a failure', () => {
    expect(verdictOf(row({})).met).toBeUndefined();
    expect(verdictOf(row({ bar: 2, etcd: [] })).met).toBeUndefined();
    expect(verdictOf(row({ bar: 2, failures: ['it broke'] })).met).toBeUndefined();
  });
});

describe('the table', () => {
  it('aligns its numbers in columns', () => {
    const rows = [
      row({ name: 'put', etcd: [12_582.4], quorate: [13_918], bar: 1.5 }),
      row({ name: 'put-latency', unit: 'ms', better: 'lower', etcd: [1.25], quorate: [0.5], bar: 1 }),
      row({ name: 'overload', unit: '%', quorate: [91.26], etcd: [], bar: 80, absolute: true }),
      row({ name: 'broken', etcd: [1], quorate: [2], bar: 1, failures: ['it broke'] }),
    ];
    expect(`\n${tableOf(rows)}\n`).toBe(`
                 etcd   Quorate   ratio  should be
put          12,582/s  13,918/s  1.11 ×      ≥ 1.5  NOT MET
put-latency   1.25 ms   0.50 ms  0.40 ×      ≤ 1.0  met
overload                  91.3%            ≥ 80.0%  met
broken         1.00/s    2.00/s  2.00 ×      ≥ 1.0  FAILED
`);
  });

  it('rounds quantities to a readable precision', () => {
    expect(quantity(1_234_567.8, '/s')).toBe('1,234,568/s');
    expect(quantity(12.345, 'ms')).toBe('12.3 ms');
    expect(quantity(0.1234, 's')).toBe('0.12 s');
    expect(quantity(undefined, 's')).toBe('');
  });
});
