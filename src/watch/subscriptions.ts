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
      readonly heldBack: readonly HeldBack[];
    };

export interface Subscription {
  readonly subject: Subject;
  /** Empty: it gave none. */
  readonly name: string;
  readonly address: string;
  readonly sinceMs: number;
  readonly position: WatchPosition;
}

export class Subscriptions implements Iterable<Subscription> {
  private readonly open = new Set<Subscription>();
  /** How many there have been. */
  begun = 0;

  /** Returns what tells that it has ended. */
  add(subscription: Subscription): () => void {
    this.begun++;
    this.open.add(subscription);
    return () => void this.open.delete(subscription);
  }

  [Symbol.iterator](): Iterator<Subscription> {
    return this.open.values();
  }
}
