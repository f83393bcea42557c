import { expect, it, vi } from 'vitest';
import { processMemory } from '../../../src/base/memory/process-memory.js';
import { cachedPer } from '../../../src/server/registry/derived-cache.js';

it('derives a value once, until any of the caches has used up the shared budget', () => {
  const derive = vi.fn((_source: object) => 'small');
  const small = cachedPer(derive, () => 1);
  const large = cachedPer(
    () => 'large',
    () => processMemory.budget('instanceCacheBytes'),
  );
  const source = {};
  expect([small(source), small(source), derive.mock.calls.length]).toEqual(['small', 'small', 1]);
  large({});
  large({});
  expect([small(source), derive.mock.calls.length]).toEqual(['small', 2]);
});
