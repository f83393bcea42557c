import { limits } from '../../base/limits.js';
import type { Replica } from '../../replica/types.js';
import { type CandidateSource, type ConsumerList, mergeWatches } from '../config/canary/consumer-list.js';
import { PeerQuerier, type PeerResponses } from './peer-querier.js';
import { mayHaveClients } from './unresponsive-members.js';

/** Returns a consumer source that queries all members. */
export function clusterConsumers(replica: Pick<Replica, 'members' | 'peerQueries'>): CandidateSource {
  const isTooLong = (list: readonly unknown[]) => list.length > limits.consumersPerRelease;
  const merge = ({ answers, silent }: PeerResponses<'candidates' | 'releaseWatches'>): ConsumerList => {
    const parts = [...answers.values()];
    return {
      followers: mergeWatches(parts.flat()),
      knownRanks: new Set(parts.flat().map(({ place }) => place)),
      tooMany: parts.some(isTooLong),
      silent: mayHaveClients(replica, silent),
    };
  };
  return {
    async places(query) {
      const { answers, silent } = await new PeerQuerier(replica, 'places').queryEach(() => query);
      const parts = [...answers.values()];
      const places = [...new Set(parts.flatMap((part) => part.places))].sort((a, b) => a - b);
      return {
        places,
        samples: parts.flatMap((part) => part.samples),
        tooMany: isTooLong(places),
        silent: mayHaveClients(replica, silent),
      };
    },
    candidates: async (query) => merge(await new PeerQuerier(replica, 'candidates').queryEach(() => query)),
    followers: async (namespace, id, step) =>
      merge(await new PeerQuerier(replica, 'releaseWatches').queryEach(() => ({ namespace, id, step }))),
  };
}
