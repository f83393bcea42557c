import { limits } from '../../base/limits.js';
import type { Replica } from '../../replica/types.js';
import type { CandidateSource, ConsumerList, RanksQuery, WatchRow } from '../releases/consumer-list.js';
import { mergeWatches } from '../releases/merge-watches.js';
import { PeerQuerier, type PeerResponses } from './peer-querier.js';
import { mayHaveClients } from './unresponsive-members.js';

/**
 * Returns a consumer source that queries all members.
 * @param isCandidate narrows `candidates`, before the watches that share a consumer name are merged
 */
export function clusterConsumers(
  replica: Pick<Replica, 'members' | 'peerQueries'>,
  isCandidate: (row: WatchRow, query: RanksQuery) => boolean = () => true,
): CandidateSource {
  const isTooLong = (list: readonly unknown[]) => list.length > limits.consumersPerRelease;
  const merge = (
    { responses, unreachable }: PeerResponses<'candidates' | 'releaseWatches'>,
    isKept: (row: WatchRow) => boolean = () => true,
  ): ConsumerList => {
    const parts = [...responses.values()];
    const rows = parts.flat().filter(isKept);
    return {
      ...mergeWatches(rows),
      tooMany: parts.some((part) => isTooLong(part.filter(({ runs }) => !runs))),
      silent: mayHaveClients(replica, unreachable),
    };
  };
  return {
    async ranks(query) {
      const { responses, unreachable } = await new PeerQuerier(replica, 'places').queryEach(() => query);
      const parts = [...responses.values()];
      const ranks = [...new Set(parts.flatMap((part) => part.places))].sort((a, b) => a - b);
      return { places: ranks, tooMany: isTooLong(ranks), silent: mayHaveClients(replica, unreachable) };
    },
    candidates: async (query) =>
      merge(await new PeerQuerier(replica, 'candidates').queryEach(() => query), (row) => isCandidate(row, query)),
    async followers(namespace, id, step) {
      const querier = new PeerQuerier(replica, 'releaseWatches', limits.analysisQueryMs);
      return merge(await querier.queryEach(() => ({ namespace, id, step })));
    },
  };
}
