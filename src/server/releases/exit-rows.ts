/** Lists the recent exits of a release's consumers on this member, as rows beside those of their watches. */
import { since } from '../../base/levels.js';
import { limits } from '../../base/limits.js';
import type { Consumer } from '../../core/model/consumer.js';
import { inAudience, isBakeOnly, type Release } from '../../core/model/releases/release.js';
import type { EndedProcess, ExitHistory } from '../../replica/watch/exits.js';
import type { Subscriptions } from '../../replica/watch/subscriptions.js';
import { identityOf, type RanksQuery, ranksIn, type WatchRow } from './consumer-list.js';
import { membership, rankOf, selectedAt } from './rank.js';
import type { Run } from './runs.js';

export interface ExitSource {
  readonly subscriptions: Subscriptions;
  /** The cluster's feature level. An older leader would take these rows for open watches. */
  readonly level: number;
}

type History = ExitHistory & { readonly consumer: Consumer };

export function candidateExits(source: ExitSource, { namespace, keys, salt, step }: RanksQuery): WatchRow[] {
  const nowMs = source.subscriptions.now();
  return historiesOf(source, namespace, keys).flatMap((history) => {
    const { consumer, processes } = history;
    const place = inAudience(step.who, consumer) ? rankOf(salt, consumer, step.by, true) : undefined;
    const runs = processes.map((each) =>
      runOf(each, nowMs, { isOld: true, isUsual: true, isUntouched: true, isCurrent: false }),
    );
    return place === undefined ? [] : { place, runs, ...rowOf(history, keys) };
  });
}

/** @param step see ConsumerSource.followers */
export function releaseExits(source: ExitSource, release: Release, step: number | undefined): WatchRow[] {
  const keys = release.versions.map(({ key }) => key);
  const histories = historiesOf(source, release.namespace, keys);
  if (step === undefined || histories.length === 0) return [];
  const [nowMs, rankInStep] = [source.subscriptions.now(), ranksIn(release, step)];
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

function historiesOf({ subscriptions, level }: ExitSource, namespace: string, keys: readonly string[]): History[] {
  if (level < since.requestOutcomes) return [];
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
