import { limits } from '../../base/limits.js';
import type { Replica } from '../../replica/types.js';
import { type Followers, followersOf, type PlanningCensus } from '../config/canary/census.js';
import { type Heard, Inquirer } from './inquirer.js';
import { mayHaveClients } from './silence.js';

/** Returns a consumer source that queries all members. */
export function censusOf(replica: Pick<Replica, 'members' | 'inquiries'>): PlanningCensus {
  const isTooLong = (list: readonly unknown[]) => list.length > limits.censusConsumers;
  const joined = ({ answers, silent }: Heard<'candidates' | 'releaseWatches'>): Followers => {
    const parts = [...answers.values()];
    return {
      followers: followersOf(parts.flat()),
      knownPlaces: new Set(parts.flat().map(({ place }) => place)),
      tooMany: parts.some(isTooLong),
      silent: mayHaveClients(replica, silent),
    };
  };
  return {
    async places(query) {
      const { answers, silent } = await new Inquirer(replica, 'places').askEach(() => query);
      const parts = [...answers.values()];
      const places = [...new Set(parts.flatMap((part) => part.places))].sort((a, b) => a - b);
      return {
        places,
        samples: parts.flatMap((part) => part.samples),
        tooMany: isTooLong(places),
        silent: mayHaveClients(replica, silent),
      };
    },
    candidates: async (query) => joined(await new Inquirer(replica, 'candidates').askEach(() => query)),
    followers: async (namespace, id, step) =>
      joined(await new Inquirer(replica, 'releaseWatches').askEach(() => ({ namespace, id, step }))),
  };
}
