import { cachedDataVersionTag } from 'node:v8';
import { expect, test } from 'vitest';
import { ProcessGauges, unreclaimableBytesIn } from '../../../src/base/system/memory-use.js';
import { until } from '../../support/until.js';

const MiB = 1024 ** 2;

test('mapped files do not count', () => {
  const status = 'VmRSS:\t  543744 kB\nRssAnon:\t  176128 kB\nRssFile:\t  367616 kB\nRssShmem:\t       0 kB\n';
  expect(unreclaimableBytesIn(status)).toBe(172 * MiB);
  expect(unreclaimableBytesIn('VmRSS:\t  543744 kB\n')).toBeUndefined();
});

test.runIf(process.platform === 'linux')('buffers count', () => {
  const gauges = new ProcessGauges();
  const before = gauges.unreclaimableBytes() ?? Number.NaN;
  const buffer = Buffer.alloc(128 * MiB, 1);
  expect(gauges.unreclaimableBytes()).toBeGreaterThan(before + buffer.length / 2);
});

test("a forced collection frees buffers, is noticed each time, and leaves V8's flags as they were", async () => {
  const gauges = new ProcessGauges();
  const tag = cachedDataVersionTag();
  let collections = 0;
  gauges.onCollected(() => collections++);
  for (let round = 0; round < 2; round++) {
    const held = [Buffer.alloc(64 * MiB)];
    const { externalBytes } = gauges.v8();
    const before = collections;
    held.pop();
    await until('the buffer is freed', () => {
      gauges.collect();
      return collections > before && gauges.v8().externalBytes < externalBytes - 32 * MiB;
    });
  }
  expect(cachedDataVersionTag()).toBe(tag);
});
