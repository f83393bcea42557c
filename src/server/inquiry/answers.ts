import { decodeJson } from '../../base/bytes.js';
import type { Calls } from '../call/calls.js';
import { ownCandidates, ownPlaces, ownWatches } from '../config/canary/census.js';
import { ownUptake } from '../config/uptake.js';
import type { HealthChecks } from '../registry/checks/health-checks.js';
import { OwnStatus } from './own-status.js';
import { ownSubscriberCounts, ownSubscribers } from './own-subscribers.js';
import { type Answers, encodeJson, type Inquiry, type Questions, type Topic } from './questions.js';

type Answerers = { readonly [T in Topic]: (question: Questions[T]) => Answers[T] | Promise<Answers[T]> };

/** Starts serving peer queries from other members and from this one. */
export function answerInquiries(
  calls: Calls,
  checks: Pick<HealthChecks, 'lastProbes'> | undefined,
  consulDisabled = false,
): void {
  const { replica, audit } = calls;
  const status = new OwnStatus(calls);
  const answerers: Answerers = {
    status: async () => ({ ...(await status.read()), consulDisabled }),
    subscribers: (question) => ownSubscribers(replica, question),
    subscriberCounts: () => ownSubscriberCounts(replica),
    uptake: (query) => ownUptake(replica, query),
    places: (query) => ownPlaces(replica.subscribers.all, query),
    candidates: (query) => ownCandidates(replica.subscribers.all, query),
    releaseWatches: ({ namespace, id, step }) => {
      const release = replica.machine.releases.get(namespace, id);
      return release ? ownWatches(replica.subscribers.all, release, step) : null;
    },
    probes: (key) => checks?.lastProbes(key).map((probe) => probe ?? null) ?? [],
    wallClock: () => Date.now(),
    masterKeys() {
      const { keys, problem } = calls.keyring.readFile();
      return { keys: keys.map(({ id }) => id), problem };
    },
    audit: async ({ request, scanBytes }) => ({ ...(await audit.list(request, scanBytes)), recording: audit.isOn }),
  };
  const answer = <T extends Topic>({ topic, question }: Inquiry<T>) => answerers[topic](question);
  replica.inquiries.answer = async (data) => {
    try {
      return encodeJson(await answer(decodeJson<Inquiry>(data)));
    } catch (thrown) {
      // errorOf logs unexpected exceptions. The querying member treats a null response as no response.
      calls.errorOf(thrown, 'an inquiry');
      return encodeJson(null);
    }
  };
}
