/** The open watches of services and documents, for people who ask who follows what. */
import type { Followed, WatchPosition } from './subscribers.js';

/** A document whose newest version a subscriber has not put into force. */
export interface HeldBack {
  readonly key: string;
  /** That it works with instead; 0: none. */
  readonly version: number;
  readonly reason: string;
}

export type Subject =
  | ({ readonly kind: 'services' } & Followed)
  | {
      readonly kind: 'documents';
      readonly namespace: string;
      readonly selects: (key: string) => boolean;
      heldBack: readonly HeldBack[];
    };

export interface Subscription {
  readonly subject: Subject;
  /** Empty: it gave none. */
  readonly name: string;
  readonly user: string | undefined;
  readonly address: string;
  readonly sinceMs: number;
  readonly position: WatchPosition;
}

export class Subscriptions implements Iterable<Subscription> {
  private readonly open = new Set<Subscription>();
  /** The newest of each name and user. */
  private readonly named = new Map<string, Subject>();
  /** Counts beginnings, and changes of what is held back. */
  readonly changes = { services: 0, documents: 0 };

  /** Returns what tells that it has ended. */
  add(subscription: Subscription): () => void {
    const { name, user = '', subject } = subscription;
    const key = `${name} ${user}`;
    this.changes[subject.kind]++;
    this.open.add(subscription);
    this.named.set(key, subject);
    return () => {
      this.open.delete(subscription);
      if (this.named.get(key) === subject) this.named.delete(key);
    };
  }

  holdBack(name: string, documents: readonly HeldBack[], user = ''): void {
    const subject = this.named.get(`${name} ${user}`);
    if (subject?.kind !== 'documents') return;
    subject.heldBack = documents;
    this.changes[subject.kind]++;
  }

  [Symbol.iterator](): Iterator<Subscription> {
    return this.open.values();
  }
}
