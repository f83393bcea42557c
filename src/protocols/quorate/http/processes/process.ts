/**
 * A process that polls this member. Its subscriptions last from one poll to the next, and end as a stream would: when it
 * leaves, hangs up or falls silent. Every poll carries the process's whole state, so any member can take over.
 */
import { limits } from '../../../../base/limits.js';
import { type Consumer, consumerName } from '../../../../core/model/consumer.js';
import type { MemoryAccount } from '../../../../net/connections/call-memory.js';
import type { Caller } from '../../../../server/call/caller.js';
import type { Waiter, WakeQueue } from '../../../../server/call/wake-queue.js';
import { rejectionOf } from '../../../../server/config/polling/pollers.js';
import { consumerOf } from '../poll-request.js';
import { DocumentSubscription, type ProcessReport } from './document-subscription.js';
import type { FollowedServices } from './followed-services.js';
import type { Owner } from './owner.js';
import { type PollInput, partsOf, type Selection } from './selection.js';
import { ServiceSubscription } from './service-subscription.js';
import { isFailureTag } from './updates.js';

export interface OpenPoll extends Waiter {
  /** Responds without waiting any longer. */
  stopWaiting(): void;
}

export interface ProcessHost {
  readonly replica: Owner['replica'];
  readonly followed: FollowedServices;
  readonly wakeQueue: WakeQueue;
}

/** Estimated heap usage of a process, and of each name that it follows. */
const processBytes = 2_048;
const nameBytes = 768;

export class Process implements Owner {
  readonly replica: Owner['replica'];
  readonly listing: Owner['listing'];
  /** By namespace. */
  readonly documents = new Map<string, DocumentSubscription>();
  /** By `namespace/service`. */
  readonly services = new Map<string, ServiceSubscription>();
  readonly zone: string;
  private readonly identity: string;
  private readonly consumer: Consumer;
  private poll: OpenPoll | undefined;
  private isWoken = false;
  private isExiting = false;
  private gapTimer: NodeJS.Timeout | undefined;
  private reserved: { readonly account: MemoryAccount; readonly bytes: number } | undefined;

  /** @throws QuorateError INVALID_FIELD, INVALID_NAME */
  constructor(
    private readonly host: ProcessHost,
    { userName, origin }: Caller,
    { id, consumer, zone = '' }: PollInput,
    private readonly onEnd: () => void,
  ) {
    this.replica = host.replica;
    this.identity = consumer;
    this.zone = zone;
    this.consumer = { ...consumerOf(consumer.trim()), clientId: id };
    const slot = consumerName(this.consumer).replace(/[^\w.:-]/g, '.');
    const name = `${slot.slice(0, limits.subscriberLength - id.length - 1)}:${id}`;
    this.listing = { name, user: userName, address: origin.address, sinceMs: Date.now() };
  }

  readonly onChange = (): void => {
    if (this.poll) this.host.wakeQueue.add(this.poll);
  };

  isDescribedBy({ consumer, zone = '' }: PollInput): boolean {
    return consumer === this.identity && zone === this.zone;
  }

  /** Whether the poll holds only what this member has sent. Otherwise the process may be ahead of this member. */
  isContinuedBy({ documents = [], services = [] }: PollInput): boolean {
    const hasDocument = (name: string, tag: string | undefined) => {
      if (!name.includes('/')) return false;
      const [namespace, key] = partsOf(name);
      return this.documents.get(namespace)?.wasSent(key, tag);
    };
    return (
      documents.every(({ name, tag }) => isFailureTag(tag) || hasDocument(name, tag)) &&
      services.every(({ name, tag }) => isFailureTag(tag) || this.services.get(name)?.wasSent(tag))
    );
  }

  /** @throws QuorateError OVERLOADED */
  reserve(account: MemoryAccount, { consumer, documents = [], services = [] }: PollInput): void {
    const texts = [...documents, ...services].reduce((sum, { name }) => sum + nameBytes + 4 * name.length, 0);
    const reasons = documents.reduce((sum, { rejected = '' }) => sum + 2 * rejected.length, 0);
    const bytes = processBytes + 4 * consumer.length + texts + reasons;
    this.release();
    account.reserve(bytes);
    this.reserved = { account, bytes };
  }

  attach(poll: OpenPoll): void {
    const previous = this.poll;
    clearTimeout(this.gapTimer);
    this.poll = poll;
    previous?.stopWaiting();
    if (this.isWoken) poll.stopWaiting();
    this.isWoken = false;
  }

  detach(poll: OpenPoll, isFinal: boolean): void {
    if (!this.isAttached(poll)) return;
    this.poll = undefined;
    if (isFinal) this.end();
    else this.gapTimer = setTimeout(() => this.end(), limits.processGapMs).unref();
  }

  isAttached(poll: OpenPoll): boolean {
    return this.poll === poll;
  }

  wake(): void {
    if (this.poll) this.poll.stopWaiting();
    else this.isWoken = true;
  }

  /** Starts and ends subscriptions to match the poll, and records its reports. */
  report(input: PollInput, { documents, services }: Selection): void {
    const report = reportOf(input);
    this.isExiting = report.exit !== undefined;
    for (const [namespace, subscription] of this.documents) {
      if (documents.has(namespace)) continue;
      subscription.end(true);
      this.documents.delete(namespace);
    }
    for (const [namespace, polled] of documents) {
      const subscription = this.documents.get(namespace) ?? new DocumentSubscription(this, namespace, this.consumer);
      this.documents.set(namespace, subscription);
      subscription.report(polled, report);
    }
    for (const [path, subscription] of this.services) {
      if (services.has(path)) continue;
      subscription.end();
      this.services.delete(path);
    }
    for (const [path, tag] of services) {
      const subscription = this.services.get(path) ?? new ServiceSubscription(this, this.host.followed, path);
      this.services.set(path, subscription);
      subscription.report(tag);
    }
  }

  end(): void {
    const { poll, replica, listing } = this;
    this.poll = undefined;
    clearTimeout(this.gapTimer);
    poll?.stopWaiting();
    for (const subscription of [...this.documents.values(), ...this.services.values()]) subscription.end();
    const isOwnName = !replica.subscribers.belongsToOtherUser(listing.name, listing.user);
    // Drains wait a while for a subscriber that has vanished, because it may be moving to another member.
    if (this.isExiting && isOwnName) replica.subscribers.leave(listing.name);
    this.release();
    this.onEnd();
  }

  private release(): void {
    this.reserved?.account.release(this.reserved.bytes);
    this.reserved = undefined;
  }
}

function reportOf({ calls = 0, errors = 0, outcomes, exit, leaving }: PollInput): ProcessReport {
  if (!exit && !leaving) return { calls, errors, outcomes, leaving: false };
  const { cause = 'unknown', reason = '' } = exit ?? {};
  return {
    calls,
    errors,
    outcomes,
    leaving: cause !== 'crash',
    exit: { cause, reason: rejectionOf(reason, 0).reason },
  };
}
