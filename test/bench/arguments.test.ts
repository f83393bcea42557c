import { describe, expect, it } from 'vitest';
import { isNamed, parseBenchArguments } from '../../bench/arguments.js';

describe('the benchmark arguments', () => {
  it('have defaults, which --quick changes', () => {
    expect(parseBenchArguments([])).toMatchObject({ quick: false, runs: 5, seconds: 5, only: [] });
    expect(parseBenchArguments(['--quick'])).toMatchObject({ quick: true, runs: 1, seconds: 1.5 });
    expect(parseBenchArguments(['--quick', '--runs', '3', '--seconds', '0.5'])).toMatchObject({
      runs: 3,
      seconds: 0.5,
    });
  });

  it('select rows', () => {
    expect(parseBenchArguments(['--only', 'put-1-leader,get-*']).only).toEqual(['put-1-leader', 'get-*']);
    expect(isNamed('get-512-spread', ['put-1-leader', 'get-*'])).toBe(true);
    expect(isNamed('put-1-leader', ['put-1-leader', 'get-*'])).toBe(true);
    expect(isNamed('put-1-leader-h2load', ['put-1-leader', 'get-*'])).toBe(false);
  });

  it('are validated', () => {
    expect(() => parseBenchArguments(['--runs', '0'])).toThrow('--runs');
    expect(() => parseBenchArguments(['--runs', '1.5'])).toThrow('whole');
    expect(() => parseBenchArguments(['--seconds', 'long'])).toThrow('--seconds');
    expect(() => parseBenchArguments(['--store', 'zookeeper'])).toThrow('zookeeper');
    expect(() => parseBenchArguments(['--fast'])).toThrow('--fast');
  });

  it('accept a baseline checkout with its thresholds, but no etcd options', () => {
    expect(parseBenchArguments([]).against).toBeUndefined();
    expect(parseBenchArguments(['--against', '/old', '--worst', '2']).against).toEqual({
      ...{ checkout: '/old', minutes: 10, worst: 2, file: undefined },
    });
    expect(() => parseBenchArguments(['--worst', '2'])).toThrow('--worst needs --against');
    expect(() => parseBenchArguments(['--against', '/old', '--runs', '2'])).toThrow('--runs does not go with');
  });
});
