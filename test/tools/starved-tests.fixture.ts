/** Tests that fail on purpose, for starvation.long.test.ts. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { TestCluster } from '../support/cluster.js';

const stall = (ms: number) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

describe('with a cluster', () => {
  let cluster: TestCluster;
  let runs = 0;
  beforeAll(async () => {
    cluster = await TestCluster.start({ members: 1 });
  });
  afterAll(() => cluster.stop());

  describe('after a failed hook', () => {
    beforeAll(() => {
      throw new DOMException('the setup failed\nline 2\nline 3');
    });
    it('is skipped', () => {});
  });

  describe('before a failed hook', () => {
    afterAll(() => {
      throw new Error('the teardown failed');
    });
    it('passes', () => {});
  });

  it('times out', { timeout: 1 }, () => new Promise(() => {}));

  it('stalls', async () => {
    stall(600);
    await cluster.kill('n1');
    expect(++runs, 'line 1\nline 2\nline 3').toBe(0);
  });
});

it('has no members', () => {
  expect(1).toBe(0);
});

it('does not start', () => TestCluster.start({ members: 1, settings: 'no-such-setting: 1' }));
