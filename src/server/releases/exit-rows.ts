/** Lists the recent exits of a release's consumers on this member, as rows beside those of their watches. */
import { limits } from '../../base/limits.js';
import type { Consumer } from '../../core/model/consumer.js';
import { inAudience, isBakeOnly, type Release } from '../../core/model/releases/release.js';
import type { EndedProcess, ExitHistory } from '../../replica/watch/exits.js';
import type { Subscriptions } from '../../replica/watch/subscriptions.js';
import { identityOf, type RanksQuery, ranksIn, type WatchRow } from './consumer-list.js';
import { membership, rankOf, selectedAt } from './rank.js';
import type { Run } from './runs.js';

type History = ExitHistory & { readonly consumer: Consumer };

export function candidateExits(subscriptions: Subscriptions, { namespace, keys, salt, step }: RanksQuery): WatchRow[] {
  const nowMs = subscriptions.now();
  return historiesOf(subscriptions, namespace, keys).flatMap((history) => {
    const { consumer, processes } = history;
    const place = inAudience(step.who, consumer) ? rankOf(salt, consumer, step.by, true) : undefined;
    const runs = processes.map((each) =>
      runOf(each, nowMs, { isOld: true, isUsual: true, isUntouched: true, isCurrent: false }),
    );
    return place === undefined ? [] : { place, runs, ...rowOf(history, keys) };
  });
}

/** @param step see ConsumerSource.followers */
export function releaseExits(subscriptions: Subscriptions, release: Release, step: number | undefined): WatchRow[] {
  const keys = release.versions.map(({ key }) => key);
  const histories = historiesOf(subscriptions, release.namespace, keys);
  if (step === undefined || histories.length === 0) return [];
  const [nowMs, rankInStep] = [subscriptions.now(), ranksIn(release, step)];
  return histories.map((history) => {
    const { consumer, processes } = history;
    const { enteredAt, removedAt, isWithheld } = membership(release, consumer);
    const firstSelectedAt = selectedAt(release, consumer);
    const runs = processes.map((each) => {
      const { firstRevision, lastRevision, exit } = each;
      // A run that gets the release halfway may not use it. Its success then proves nothing, but its crash counts.
      const usedRevision = enteredAt !== undefined && exit?.cause === 'crash' ? lastRevision : firstRevision;
      const isCurrent = usedRevision >= (enteredAt ?? removedAt ?? release.id);
      return runOf(each, nowMs, {
        isOld: lastRevision < release.id,
        isUsual: firstRevision < firstSelectedAt,
        isUntouched: lastRevision < firstSelectedAt,
        isCurrent,
      });
    });
    const place = rankInStep(consumer, enteredAt !== undefined || isWithheld === true);
    return { place, enteredAt, isWithheld, runs, ...rowOf(history, keys) };
  });
}

function historiesOf(subscriptions: Subscriptions, namespace: string, keys: readonly string[]): History[] {
  const histories = [...subscriptions.exits].flatMap((history) => {
    const { consumer, selects } = history.subject;
    const isConcerned = history.subject.namespace === namespace && keys.some(selects);
    return consumer && isConcerned && !isBakeOnly(consumer) ? { consumer, ...history } : [];
  });
  // If there are too many, likely jobs go first, and then the latest exits.
  const mayBeJob = ({ consumer, processes }: History) => Number(consumer.instance === '' && processes.length > 1);
  return histories.sort((a, b) => mayBeJob(a) - mayBeJob(b)).slice(-limits.exitHistoriesPerRelease);
}

function rowOf({ subject, address, consumer }: History, keys: readonly string[]): WatchRow {
  const { name, service, instance, kind } = identityOf({ name: '', subject, address }, consumer, keys);
  const instances = subject.reports?.instances;
  return { watch: '', name, service, instance, kind, instances, has: false, leaving: true, calls: 0, errors: 0 };
}

function runOf(
  { watch, endedAtMs, lastedMs, exit, counts }: EndedProcess,
  nowMs: number,
  relation: Pick<Run, 'isOld' | 'isUntouched' | 'isUsual' | 'isCurrent'>,
): Run {
  const endedMs = Math.round(nowMs - endedAtMs);
  return { watch, endedMs, lastedMs, exit, before: endedMs < limits.reportedCallsMs ? counts : undefined, ...relation };
}
