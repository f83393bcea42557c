/** The watches of services and documents, for people and releases that ask who follows what. */
import { limits } from '../../base/limits.js';
import type { Consumer } from '../../core/model/consumer.js';
import type { ReportRequest } from '../../wire/proto/gen/quorate.js';
import type { Reports } from './reports.js';

/** What a watch of a subscriber follows. */
export interface Followed {
  readonly namespace: string;
  /** None: every service of the namespace. */
  readonly services: readonly string[];
}

/** How far a watch of a subscriber is. */
export interface WatchPosition {
  /** Everything that it selects was sent up to here; 0: nothing yet. */
  readonly told: number;
  /** The newest revision with which something was sent. */
  readonly news: number;
}

export interface Documents {
  readonly kind: 'documents';
  readonly namespace: string;
  readonly selects: (key: string) => boolean;
  readonly consumer: Consumer | undefined;
  /** Undefined: it does not report. */
  readonly reports: Reports | undefined;
}

export type Subject = ({ readonly kind: 'services' } & Followed) | Documents;

export interface Subscription<Of extends Subject = Subject> {
  readonly subject: Of;
  /** Empty: it gave none. */
  readonly name: string;
  readonly user: string | undefined;
  readonly address: string;
  readonly sinceMs: number;
  readonly position: WatchPosition;
  /** Undefined: it is open. */
  readonly end?: { readonly atMs: number; readonly revision: number };
}

export function isOfDocuments(subscription: Subscription): subscription is Subscription<Documents> {
  return subscription.subject.kind === 'documents';
}

export class Subscriptions implements Iterable<Subscription> {
  private readonly open = new Set<Subscription>();
  /** Oldest first. */
  private readonly kept = new Set<Subscription>();
  /** The newest of each name and user. */
  private readonly named = new Map<string, Subscription>();
  /** Counts beginnings and reports. */
  readonly changes = { services: 0, documents: 0 };

  /** @param now milliseconds of a clock that never goes back */
  constructor(readonly now: () => number) {}

  get size(): number {
    return this.open.size;
  }

  /** Those that have ended lately and were to be kept. */
  get ended(): Iterable<Subscription> {
    this.forgetOld();
    return this.kept;
  }

  /** Returns what tells that it has ended: with the revision of that moment, if it is to be kept. */
  add(subscription: Subscription): (keepAt?: number) => void {
    const { name, user, subject } = subscription;
    this.changes[subject.kind]++;
    this.open.add(subscription);
    this.named.set(keyOf(name, user), subscription);
    return (revision) => {
      if (!this.open.delete(subscription)) return;
      if (revision !== undefined) this.keep(subscription, revision);
      this.forget(subscription);
      this.forgetOld();
    };
  }

  /** False: the user has no such open watch here. A goodbye counts all the same, as the end of the stream may overtake it. */
  report(report: ReportRequest, user: string | undefined): boolean {
    const subscription = this.named.get(keyOf(report.subscriber, user));
    if (!subscription || (subscription.end && !report.leaving)) return false;
    const { subject } = subscription;
    if (subject.kind !== 'documents' || !subject.reports) return false;
    // Periodic reports of calls change nothing that the console shows.
    if (report.calls === 0 || report.revision !== subject.reports.revision) this.changes[subject.kind]++;
    subject.reports.add(report, this.now());
    return true;
  }

  [Symbol.iterator](): Iterator<Subscription> {
    return this.open.values();
  }

  private keep(subscription: Subscription, revision: number): void {
    // A copy, since the position is the whole stream.
    const { told, news } = subscription.position;
    const ended = { ...subscription, position: { told, news }, end: { atMs: this.now(), revision } };
    const key = keyOf(ended.name, ended.user);
    this.kept.add(ended);
    if (this.named.get(key) === subscription) this.named.set(key, ended);
  }

  private forgetOld(): void {
    for (const oldest of this.kept) {
      const isRecent = this.now() - (oldest.end?.atMs ?? 0) < limits.endedWatchMs;
      if (isRecent && this.kept.size <= limits.censusConsumers) return;
      this.forget(oldest);
    }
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
