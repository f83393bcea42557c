import { describe, expect, it } from 'vitest';
import { parseH2load } from '../../../bench/rows/h2load.js';

const output = (time: string, succeeded: number) => `finished in ${time}, 13954.16 req/s, 1.02MB/s
requests: 60000 total, 60000 started, 60000 done, ${succeeded} succeeded, 0 failed, 0 errored, 0 timeout
status codes: 60000 2xx, 0 3xx, 0 4xx, 0 5xx`;

describe('the output of h2load', () => {
  it('yields the duration and the number of successful calls', () => {
    expect(parseH2load(output('4.30s', 60_000))).toEqual({ seconds: 4.3, succeeded: 60_000 });
    expect(parseH2load(output('430ms', 12)).seconds).toBeCloseTo(0.43);
  });

  it('is rejected if it is not a result', () => {
    expect(() => parseH2load('could not connect')).toThrow('could not connect');
  });
});
