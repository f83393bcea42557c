import { expect, test } from 'vitest';
import { findConditions } from '../../../src/base/conditions/table.js';
import type { RemoteUse } from '../../../src/base/registry/remote-use.js';

const use: RemoteUse = {
  service: 'prod/web',
  state: 'always',
  healthyLocal: 1,
  remote: 2,
  suspect: 2,
  confirmedAtMs: 0,
};

test.for([
  [true, false],
  [false, true],
  [undefined, true],
] as const)('the remedies for a sync whose activity is %s name the link', ([isActive, mayBeStopped]) => {
  const sync = { name: 'eu', isActive, problem: 'the source is unreachable', evacuations: [], services: [use] };
  const conditions = findConditions({ syncs: [sync] }, 0);
  expect(conditions.map(({ kind }) => kind)).toEqual(['unconfirmed-copies', 'region-sync']);
  for (const { remedy } of conditions) {
    expect(remedy).toContain('network link to region eu');
    expect(remedy.includes('start the sync')).toBe(mayBeStopped);
  }
});
