/**
 * Remembers how each consumer's short-lived processes ended. Canary analysis needs that to know a job between its runs,
 * and to compare exits with those from before a release.
 */
import { FairMap } from '../../base/collections/fair-map.js';
import { RecentMap } from '../../base/collections/recent-map.js';
import { limits } from '../../base/limits.js';
import { processMemory } from '../../base/memory/process-memory.js';
import { consumerName } from '../../core/model/consumer.js';
import type { CallCounts, ProcessExit } from './reports.js';
import type { Subscription, WatchedDocuments } from './subscriptions.js';

export interface EndedProcess {
  readonly watch: string;
  readonly endedAtMs: number;
  readonly lastedMs: number;
  /** The revisions that it started with, and that it was last sent. */
  readonly firstRevision: number;
  readonly lastRevision: number;
  /** Its last requests, unless a release keeps its whole subscription. */
  readonly counts: CallCounts | undefined;
  /** Undefined if its watch broke. */
  exit: ProcessExit | undefined;
}

export interface ExitHistory extends Pick<Subscription<WatchedDocuments>, 'subject' | 'address'> {
  /** Oldest first. */
  readonly processes: readonly EndedProcess[];
}

const keptProcesses = 6;
/** The estimated memory of an entry, and of each character of its key. */
const [entryBytes, characterBytes] = [4_096, 4];

export class Exits implements Iterable<ExitHistory> {
  private readonly entries = new FairMap<string, ExitHistory>();
  /** The end of a stream can overtake the last report. */
  private readonly unreported = new RecentMap<string, EndedProcess>(1_000);

  /** @param now a monotonic clock in milliseconds */
  constructor(private readonly now: () => number) {}

  add(
    { subject, name, user = '', address, sinceMs, position }: Subscription<WatchedDocuments>,
    isInRelease: boolean,
  ): void {
    const { namespace, consumer, reports, instances } = subject;
    // Clients of other protocols report no exits, and a process can close a watch and go on.
    if (!consumer || !reports || instances || (reports.leaving && !reports.exit)) return;
    const lastedMs = Math.max(0, Date.now() - sinceMs);
    if (lastedMs > limits.shortLivedMs) return;
    const ended = {
      watch: name,
      endedAtMs: this.now(),
      lastedMs,
      firstRevision: reports.firstRevision || position.lastChange,
      lastRevision: position.lastChange,
      counts: isInRelease ? undefined : reports.countsFrom(0, this.now()),
      exit: reports.exit,
    };
    if (!ended.exit) this.unreported.set(`${name} ${user}`, ended);
    const { entries } = this;
    const key = JSON.stringify([user, namespace, consumerName(consumer), subject.selection()]);
    const known = entries.get(key)?.value.processes ?? [];
    // During a release, the earlier exits stay for comparison.
    const fixed = isInRelease ? keptProcesses : 0;
    const processes = [...known.slice(0, fixed), ...[...known.slice(fixed), ended].slice(-keptProcesses)];
    const entry = { subject, address, processes };
    // Names that are used only once have a share of their own, so that they cannot evict a daily job.
    entries.set(key, entry, `${user} ${known.length > 0}`, entryBytes + characterBytes * key.length);
    while (entries.weight > processMemory.budget('exitHistoryBytes') && entries.oldestOfLargest)
      entries.delete(entries.oldestOfLargest.key);
  }

  reportLate(watch: string, user: string | undefined, exit: ProcessExit): void {
    const ended = this.unreported.get(`${watch} ${user ?? ''}`);
    if (ended) ended.exit ??= exit;
  }

  /** Iterates in the order of the consumers' latest exits. */
  *[Symbol.iterator](): Iterator<ExitHistory> {
    const { entries } = this;
    const oldestMs = this.now() - limits.exitHistoryMs;
    while (entries.oldest && (entries.oldest.value.processes.at(-1)?.endedAtMs ?? 0) < oldestMs)
      entries.delete(entries.oldest.key);
    yield* entries.values();
  }
}
