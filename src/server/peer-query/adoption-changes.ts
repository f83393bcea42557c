/** Long polls between members, with which a request that waits for adoption learns when to query them again. */
import { setTimeout as sleep } from 'node:timers/promises';
import { limits } from '../../base/limits.js';
import type { Replica } from '../../replica/types.js';
import type { Pollers } from '../config/polling/pollers.js';
import { localAdoptionTag } from './local-subscribers.js';
import { PeerQuerier } from './peer-querier.js';
import type { PeerQueries } from './queries.js';

/** Consumers make progress in protocol-specific ways, so a held query compares this member's tag at this interval. */
const compareMs = 100;

/** Resolves once this member's tag differs from the query's, or after `adoptionHoldMs`. */
export async function holdUntilAdoptionChanges(
  host: Pick<Replica, 'subscribers'>,
  pollers: Pollers,
  { revision, tag }: PeerQueries['adoptionChange'],
): Promise<true> {
  const end = performance.now() + limits.adoptionHoldMs;
  while (localAdoptionTag(host, pollers, revision) === tag && performance.now() < end)
    await sleep(compareMs, undefined, { ref: false });
  return true;
}

/** Keeps at most one long poll open to each member. */
export class AdoptionChanges {
  private readonly querier: PeerQuerier<'adoptionChange'>;
  private readonly open = new Map<string, Promise<unknown>>();

  constructor(
    replica: Pick<Replica, 'members' | 'peerQueries'>,
    private readonly revision: number,
  ) {
    this.querier = new PeerQuerier(replica, 'adoptionChange', limits.adoptionHoldMs + limits.peerQueryMs);
  }

  /** Resolves once any member may have something new to report. */
  next(responses: ReadonlyMap<string, { readonly tag?: string }>): Promise<unknown> {
    if (responses.size === 0) return Promise.resolve();
    for (const [member, { tag = '' }] of responses) {
      if (this.open.has(member)) continue;
      const poll = this.querier.queryEach((name) => (name === member ? { revision: this.revision, tag } : undefined));
      this.open.set(
        member,
        poll.finally(() => this.open.delete(member)),
      );
    }
    return Promise.race(this.open.values());
  }
}
