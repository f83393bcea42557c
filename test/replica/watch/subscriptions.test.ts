import { expect, it } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import { Subscriptions } from '../../../src/replica/watch/subscriptions.js';

it("remembers a user's ended watch while another user's clients keep reconnecting, until it is old", () => {
  let now = 0;
  const subscriptions = new Subscriptions(() => now);
  const subject = { kind: 'services', namespace: 'prod', services: ['web'] } as const;
  const watchAndEnd = (user: string, name: string) =>
    subscriptions.add({ subject, name, user, address: '', sinceMs: 0, position: { told: 1, lastChange: 1 } })(1);
  watchAndEnd('quiet', 'canary');
  for (let n = 0; n <= limits.consumersPerRelease; n++) watchAndEnd('noisy', String(n));
  const names = [...subscriptions.ended].map(({ name }) => name);
  expect([names.length, ...names.slice(0, 2)]).toEqual([limits.consumersPerRelease, 'canary', '2']);
  now = limits.endedWatchMs;
  expect([...subscriptions.ended]).toEqual([]);
});
