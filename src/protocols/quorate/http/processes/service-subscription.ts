/** One service that a process follows. Listings and drains see it as a watch. */
import type { WatchPosition } from '../../../../replica/watch/subscriptions.js';
import type { FollowedService, FollowedServices, InstanceList } from './followed-services.js';
import type { Owner } from './owner.js';
import type { Updates } from './updates.js';

/** The time for a request to connect to an instance that a thread picked just before the process switched lists. */
const connectMarginMs = 500;

export class ServiceSubscription implements WatchPosition {
  readonly service: FollowedService;
  lastChange = 0;
  /** The tag of the list that the process uses. */
  private held: string | undefined;
  private sent: Omit<InstanceList, 'entry'> | undefined;
  /** The acknowledgments that are younger than the margin, and the last revision of the older ones. */
  private readonly recent: { readonly revision: number; readonly atMs: number }[] = [];
  private settled = 0;
  private readonly unlist: readonly (() => void)[];

  constructor(
    private readonly owner: Owner,
    private readonly services: FollowedServices,
    path: string,
  ) {
    const { replica, listing, onChange } = owner;
    this.service = services.follow(path, onChange);
    const { namespace, service } = this.service.name;
    const subject = { kind: 'services', namespace, services: [service] } as const;
    this.unlist = [
      replica.subscribers.all.add({ ...listing, subject, position: this }),
      replica.subscribers.add(listing.name, subject, this, listing.user),
    ];
  }

  get told(): number {
    const { sent, service } = this;
    if (!sent) return 0;
    return sent.revision < service.changedAt ? sent.revision : Math.max(sent.revision, service.revision);
  }

  confirm(revision: number): boolean {
    this.settle();
    return this.settled >= revision;
  }

  get isStale(): boolean {
    return this.isUrgent || (this.sent?.revision ?? 0) < this.service.changedAt;
  }

  /** False if the process can keep using its list, because instances have only been added. */
  get isUrgent(): boolean {
    const { sent, service } = this;
    if (!sent || sent.tag !== this.held) return true;
    return sent.revision < (sent.isEmpty ? service.changedAt : service.urgentAt);
  }

  wasSent(tag: string | undefined): boolean {
    return tag !== undefined && tag === this.sent?.tag;
  }

  /** Records the tag in a poll. */
  report(tag: string | undefined): void {
    if (tag === this.held) return;
    this.held = tag;
    this.acknowledge();
  }

  deliver({ entry, ...list }: InstanceList, updates: Updates): void {
    if (list.tag !== this.held) updates.add('services', entry);
    if (list.tag !== this.held || list.tag !== this.sent?.tag) this.lastChange = list.revision;
    this.sent = list;
    this.acknowledge();
  }

  end(): void {
    for (const unlist of this.unlist) unlist();
    this.services.unfollow(this.service, this.owner.onChange);
  }

  private acknowledge(): void {
    const { replica, listing } = this.owner;
    if (!this.wasSent(this.held)) return;
    replica.subscribers.acknowledge(listing.name, this.lastChange);
    this.settle();
    this.recent.push({ revision: this.lastChange, atMs: performance.now() });
  }

  private settle(): void {
    const dueMs = performance.now() - connectMarginMs;
    for (let [next] = this.recent; next && next.atMs <= dueMs; [next] = this.recent) {
      this.settled = next.revision;
      this.recent.shift();
    }
  }
}
