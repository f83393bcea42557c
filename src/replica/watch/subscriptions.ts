/** The registry of service and document watches, which subscriber listings and canary releases query. */
import { FairMap } from '../../base/collections/fair-map.js';
import { limits } from '../../base/limits.js';
import type { Consumer, ConsumerInstance } from '../../core/model/consumer.js';
import { Exits } from './exits.js';
import { FormerReaders, type ServiceReader, servicesOf } from './former-readers.js';
import type { WatchReport, WatchReports } from './reports.js';

/** The services that a subscriber watches. */
export interface WatchedServices {
  readonly namespace: string;
  /** If empty, every service in the namespace. */
  readonly services: readonly string[];
}

/** The progress of a subscriber's watch. */
export interface WatchPosition {
  /** All matching changes up to this revision have been sent. 0 if nothing has been sent yet. */
  readonly told: number;
  /** The latest revision at which a change was actually sent. */
  readonly lastChange: number;
  /**
   * For protocols whose acknowledgment does not prove that a change is in use. Returns true once the subscriber has
   * confirmed the change at `revision`, and otherwise asks it to. Called from the main loop while a drain waits, so it
   * must only schedule work.
   */
  confirm?(revision: number): boolean;
  /** True if the program may keep using an earlier list after its client library has acknowledged a change. */
  readonly mayCache?: boolean;
}

export interface WatchedDocuments {
  readonly kind: 'documents';
  readonly namespace: string;
  readonly selects: (key: string) => boolean;
  /** Returns a name that is equal for subscriptions that select the same documents. */
  readonly selection: () => string;
  readonly consumer: Consumer | undefined;
  /** Undefined if the consumer does not send reports. */
  readonly reports: WatchReports | undefined;
  /** Looks up the instances of a consumer that cannot report them. Their health counts as its own. */
  readonly instances?: () => readonly ConsumerInstance[];
  /** The namespace of the services that the consumer passes the documents on to (see bakeOnlyLabel). */
  readonly standsFor?: string | undefined;
}

export type WatchSubject = ({ readonly kind: 'services' } & WatchedServices) | WatchedDocuments;

export interface Subscription<Of extends WatchSubject = WatchSubject> {
  readonly subject: Of;
  /** Empty if the subscriber gave no name. */
  readonly name: string;
  readonly user: string | undefined;
  readonly address: string;
  readonly sinceMs: number;
  readonly position: WatchPosition;
  /** Why the subscriber rejected the latest instance list, if it did. */
  readonly refusal?: string | undefined;
  /** Undefined while the watch is open. */
  readonly end?: { readonly atMs: number; readonly revision: number };
}

export function isDocumentSubscription(subscription: Subscription): subscription is Subscription<WatchedDocuments> {
  return subscription.subject.kind === 'documents';
}

export function readersOf(
  { namespace, selection, selects }: WatchedDocuments,
  services: readonly string[],
): ServiceReader[] {
  return services.map((service) => ({ service, namespace, selection: selection(), selects }));
}

export class Subscriptions implements Iterable<Subscription> {
  private readonly open = new Set<Subscription>();
  /** Ended subscriptions that are being retained. Each user has a share, because they show crashed canaries. */
  private readonly kept = new FairMap<Subscription, Subscription>();
  /** The newest subscription for each name and user. */
  private readonly named = new Map<string, Subscription>();
  /**
   * Change counters for service and document subscriptions. They increase on each new watch and on its progress.
   */
  readonly changes = { services: 0, documents: 0 };
  readonly exits = new Exits(() => this.now());
  readonly formerReaders = new FormerReaders(() => this.now());

  /** @param now a monotonic clock in milliseconds */
  constructor(readonly now: () => number) {}

  get size(): number {
    return this.open.size;
  }

  /** The recently ended subscriptions that are being retained. */
  get ended(): Iterable<Subscription> {
    this.forgetOld();
    return [...this.kept.values()];
  }

  /**
   * Registers a subscription and returns a function to call when its watch ends. Pass that function the current
   * revision to retain the ended subscription.
   */
  add(subscription: Subscription): (keepAt?: number) => void {
    const { name, user, subject } = subscription;
    this.changes[subject.kind]++;
    this.open.add(subscription);
    this.named.set(keyOf(name, user), subscription);
    return (revision) => {
      if (!this.open.delete(subscription)) return;
      if (subject.kind === 'documents')
        for (const reader of readersOf(subject, servicesOf(subject.consumer, subject.reports?.instances)))
          this.formerReaders.add(reader);
      if (isDocumentSubscription(subscription)) this.exits.add(subscription, revision !== undefined);
      if (revision !== undefined) this.keep(subscription, revision);
      this.forget(subscription);
      this.forgetOld();
    };
  }

  /**
   * Records a consumer's report. Returns false if the user has no such open watch on this member. A report that the
   * consumer is leaving is accepted after the watch has ended, because the end of the stream may arrive first.
   */
  report(name: string, user: string | undefined, report: WatchReport): boolean {
    if (report.exit) this.exits.reportLate(name, user, report.exit);
    const subscription = this.named.get(keyOf(name, user));
    if (!subscription || (subscription.end && !report.leaving && !report.exit)) return false;
    const { subject } = subscription;
    if (subject.kind !== 'documents' || !subject.reports) return false;
    this.record(subject.reports, report);
    return true;
  }

  record(reports: WatchReports, report: WatchReport): void {
    // Request counts are not a change, because they alter nothing that the console shows.
    const shown = () => JSON.stringify([reports.revision, reports.heldBack, reports.leaving]);
    const before = shown();
    reports.add(report, this.now());
    if (shown() !== before) this.changes.documents++;
  }

  [Symbol.iterator](): Iterator<Subscription> {
    return this.open.values();
  }

  private keep(subscription: Subscription, revision: number): void {
    // Copy the fields, because `position` is the stream object and would keep it alive.
    const { told, lastChange } = subscription.position;
    const ended = { ...subscription, position: { told, lastChange }, end: { atMs: this.now(), revision } };
    const key = keyOf(ended.name, ended.user);
    this.kept.set(ended, ended, ended.user ?? '', 1);
    if (this.named.get(key) === subscription) this.named.set(key, ended);
  }

  private forgetOld(): void {
    const { kept } = this;
    const oldestMs = this.now() - limits.endedWatchMs;
    while (kept.oldest && (kept.oldest.key.end?.atMs ?? 0) <= oldestMs) this.forget(kept.oldest.key);
    while (kept.size > limits.consumersPerRelease && kept.oldestOfLargest) this.forget(kept.oldestOfLargest.key);
  }

  private forget(subscription: Subscription): void {
    const key = keyOf(subscription.name, subscription.user);
    this.kept.delete(subscription);
    if (this.named.get(key) === subscription) this.named.delete(key);
  }
}

function keyOf(name: string, user = ''): string {
  return `${name} ${user}`;
}
