/** The long poll. */
import * as z from 'zod';
import { parseJson } from '../../base/json/parse-json.js';
import { limits } from '../../base/limits.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { checkAtMost, invalidField } from '../../core/model/validate.js';
import type { Poller } from '../../server/config/polling/pollers.js';
import { LongPoll } from '../../server/http/long-poll.js';
import { enteredAt } from '../../server/releases/rank.js';
import type { Context } from './context.js';
import { releaseReadMs } from './downloads.js';
import { tagOf, tagRange } from './labels.js';
import { idOf, type LastChange, lastChangeOf, notifiedRevision } from './notification-ids.js';
import { type ApolloRequest, headersOf } from './request.js';
import { hasOpenRelease, keysOf, track, visibleKeys } from './subscription.js';

/** Some clients send the ID as a string. Java sends -1 until it has been notified. */
const Id = z.union([z.number(), z.string().transform(Number)]).pipe(z.number());
const Notifications = z.array(z.object({ namespaceName: z.string().nullish(), notificationId: Id.default(-1) }));

/** Estimated heap usage of one namespace of an open poll, without its document keys. */
const subscriptionBytes = 512;

/** How long a canary gets to read its version from this member, before it is notified again. */
const downloadMs = 3_000;

/** One namespace of a poll. */
interface Subscription {
  readonly name: string;
  /** The client's notification ID, or -1 if it has none. */
  readonly id: number;
  poller?: Poller | undefined;
  /** The revision of the last change when the poll arrived. */
  arrivedAt?: number;
}

interface State extends LastChange {
  readonly subscription: Subscription;
  /** The keys of the documents that can affect what the client reads. */
  readonly keys: readonly string[];
}

/** The differences between the versions of the poll. */
interface Version {
  readonly holdMs: number;
  bodyOf(notifications: readonly object[]): unknown;
}

export function onNotifications(request: ApolloRequest, context: Context): void {
  const subscriptions = subscriptionsOf(request.call.query.get('notifications') ?? '');
  new NotificationPoll(request, context, subscriptions, { holdMs: limits.apolloPollMs, bodyOf: (all) => all }).run();
}

/** The first version polls one namespace, and its clients wait half as long. */
export function onNotification(request: ApolloRequest, context: Context): void {
  const { query } = request.call;
  const subscription = {
    name: query.get('namespace') || 'application',
    id: validId(Number(query.get('notificationId'))),
  };
  new NotificationPoll(request, context, [subscription], {
    holdMs: limits.apolloPollMs / 2,
    bodyOf: ([one]) => one,
  }).run();
}

function validId(id: number): number {
  return Number.isSafeInteger(id) && id > 0 ? id : -1;
}

function subscriptionsOf(text: string): Subscription[] {
  const entries = Notifications.safeParse(parseJson(text)).data ?? [];
  checkAtMost('notifications', entries.length, 'entries', limits.apolloPolledNamespaces);
  const subscriptions = entries.flatMap(({ namespaceName: name, notificationId: id }) =>
    name ? { name, id: validId(id) } : [],
  );
  if (subscriptions.length > 0) return subscriptions;
  throw invalidField(
    'notifications',
    'must be a JSON list such as [{"namespaceName":"application","notificationId":-1}]',
  );
}

class NotificationPoll extends LongPoll {
  private startedAt = performance.now();
  private readonly client: string;
  private readonly tag: number;
  /** The label and documents with which the client is listed as a consumer. */
  private listedAs: string | undefined;
  private stopFollowing: (() => void) | undefined;

  constructor(
    private readonly request: ApolloRequest,
    private readonly context: Context,
    private readonly subscriptions: readonly Subscription[],
    private readonly version: Version,
  ) {
    super(request.call);
    this.client = request.clientId;
    this.tag = Math.max(0, ...subscriptions.map(({ id }) => id % tagRange));
  }

  run(): void {
    const { call } = this.request;
    call.onPermissionsChanged = () => this.context.waiters.wake(this);
    // Linearizable, or a lagging member would take the client back to an older ID.
    call.readAt(undefined, this.readFirst);
  }

  protected unsubscribe(): void {
    this.stopFollowing?.();
    this.context.waiters.remove(this);
  }

  protected stopWaiting(): void {
    this.startedAt = Number.NEGATIVE_INFINITY;
    this.wake();
  }

  private readonly readFirst = (machine: StateMachine): void => {
    this.request.accessKey.check();
    const { labels, downloads } = this.context;
    const states = this.statesOf(machine);
    const existing = states.filter(({ revision }) => revision > 0);
    if (existing.length > 0 && this.subscriptions.every(({ id }) => id < 0)) labels.onStart(this.client);
    const mayHideCanary =
      downloads.onPoll(this.request) && this.isReleasing(states) && this.subscriptions.some(({ id }) => id > 0);
    if (existing.length > 0 && (labels.shouldAsk(this.client, this.tag) || mayHideCanary)) {
      this.notify(existing, this.tag);
      return;
    }
    const keyBytes = states.flatMap(({ keys }) => keys).reduce((sum, { length }) => sum + 2 * length, 0);
    this.request.call.retain(states.length * subscriptionBytes + keyBytes);
    this.respondOrWait(states);
  };

  protected read(machine: StateMachine): void {
    this.request.accessKey.check();
    this.respondOrWait(this.statesOf(machine));
  }

  private respondOrWait(states: readonly State[]): void {
    const { call, namespace, accessKey } = this.request;
    const { labels, waiters, downloads } = this.context;
    const label = labels.labelOf(this.client, this.tag);
    const tag = label === '' ? this.tag : tagOf(label);
    const isTranslated = !this.request.namesIp && downloads.isTranslated(this.request);
    const toRead = states.filter((state) =>
      isTranslated ? state.revision > 0 : this.unreadSince(state, label) !== undefined,
    );
    const listing = JSON.stringify([label, isTranslated, toRead.length, states.map(({ keys }) => keys)]);
    const remainingMs = this.startedAt + this.holdMs(toRead, isTranslated) - performance.now();
    if (this.listedAs === undefined) for (const state of states) this.track(state, label, isTranslated);
    this.listedAs ??= listing;
    // Any other ID is outdated, even a higher one, which comes from Apollo or from before a restore.
    const changed = states.filter((state) => {
      const { subscription, revision } = state;
      return revision > 0 && (revision !== subscription.arrivedAt || subscription.id !== idOf(state, tag));
    });
    if (changed.length > 0) this.notify(changed, tag);
    else if (remainingMs <= 0 && toRead.length > 0) this.notify(toRead, tag);
    // The client's next poll updates an outdated listing.
    else if (listing !== this.listedAs || remainingMs <= 0) call.reply({ status: 304, headers: {} });
    else {
      waiters.add(this, [accessKey.document, ...states.flatMap(({ keys }) => keys.map((key) => ({ namespace, key })))]);
      this.stopFollowing = labels.follow(this.client, this);
      this.wait(remainingMs);
    }
  }

  /** @param toRead the namespaces that the client must read once the poll ends */
  private holdMs(toRead: readonly State[], isTranslated: boolean): number {
    if (!this.isReleasing(toRead)) return this.version.holdMs;
    return isTranslated ? releaseReadMs : downloadMs;
  }

  private isReleasing(states: readonly State[]): boolean {
    return states.some(({ keys }) => hasOpenRelease(this.request, keys));
  }

  private statesOf(machine: StateMachine): State[] {
    const { namespace } = this.request;
    return this.subscriptions.map((subscription) => {
      const keys = keysOf(this.request, this.context.directory, subscription.name);
      const change = lastChangeOf(machine, namespace, keys);
      subscription.arrivedAt ??= change.revision;
      return { subscription, keys, ...change };
    });
  }

  /** Returns the revision at which the client became a canary, if this member has not served it the release. */
  private unreadSince({ keys }: State, label: string): number | undefined {
    const { request } = this;
    for (const key of visibleKeys(request, keys)) {
      const release = request.call.machine.releases.openReleaseOf(request.namespace, key);
      const entered = release && enteredAt(release, request.consumer(label));
      if (release && entered && !keys.some((each) => this.context.downloads.hasRead(request, release.id, each)))
        return entered;
    }
    return undefined;
  }

  private track(state: State, label: string, isTranslated: boolean): void {
    const { subscription, keys, revision } = state;
    const notified = notifiedRevision(subscription.id, state);
    const lastRead = (this.unreadSince(state, label) ?? Number.POSITIVE_INFINITY) - 1;
    subscription.poller = track(this.request, subscription.name, keys, {
      consumer: this.request.consumer(label),
      cursor: notified === undefined ? undefined : { revision: Math.min(notified, lastRead) },
      ttlMs: limits.pollerTtlMs,
      isFirst: subscription.id < 0 && revision > 0,
      isLeaving: isTranslated,
    });
    // The client may have read from another member, so a crash from here on counts against the release.
    if (notified !== undefined) subscription.poller?.deliver({ revision: notified });
  }

  private notify(states: readonly State[], tag: number): void {
    const { call, givenApp: app, cluster } = this.request;
    const notifications = states.map((state) => {
      const { name, poller } = state.subscription;
      poller?.deliver({ revision: state.revision });
      const id = idOf(state, tag);
      return { namespaceName: name, notificationId: id, messages: { details: { [`${app}+${cluster}+${name}`]: id } } };
    });
    const body = JSON.stringify(this.version.bodyOf(notifications));
    call.reply({ status: 200, headers: headersOf('application/json'), body });
  }
}
