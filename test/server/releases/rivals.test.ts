import { expect, it } from 'vitest';
import { Rivals } from '../../../src/server/releases/rivals.js';

it.each([
  ['a service', 'prod/web', 'prod', 1],
  ['a service that reads another namespace too', 'prod/web', 'shared', 1],
  ['readers of one document', 'readers of app.json', 'prod', 1],
  ['readers of documents with one key', 'readers of app.json', 'shared', undefined],
])('a retry waits only for one on the same consumers: %s', (_title, cohort, namespace, ahead) => {
  const rivals = new Rivals();
  rivals.startRound(0, new Map([[1, { namespace: 'prod', cohorts: [cohort] }]]));
  expect(rivals.claimRetry(2, { namespace, cohorts: [cohort] }, new Set(['prod/web']))).toBe(ahead);
});
