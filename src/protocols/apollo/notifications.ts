/**
 * The long poll. A notification ID holds the revision of a namespace's last change and the tag of the client's label
 * (labels.ts). It derives from replicated state, so a client can continue on any member without missing a change.
 */
import * as z from 'zod';
import { limits } from '../../base/limits.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { historyKey } from '../../core/model/config-keys.js';
import { checkAtMost, invalidField } from '../../core/model/validate.js';
import type { Waiting } from '../../replica/types.js';
import { staleRead } from '../../server/call/call.js';
import { enteredAt } from '../../server/config/canary/rank.js';
import type { DocumentWaiter } from '../../server/config/polling/document-waiters.js';
import type { Poller } from '../../server/config/polling/pollers.js';
import type { Context } from './context.js';
import { releaseReadMs } from './downloads.js';
import { tagOf, tagRange } from './labels.js';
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
}

interface State {
  readonly subscription: Subscription;
  /** The keys of the documents that can affect what the client reads. */
  readonly keys: readonly string[];
  /** The revision of their last change, or 0 if none of them has ever existed. */
  readonly revision: number;
}

export function onNotifications(request: ApolloRequest, context: Context): void {
  new LongPoll(request, context, subscriptionsOf(request.call.query.get('notifications') ?? '')).run();
}

function subscriptionsOf(text: string): Subscription[] {
  const entries = Notifications.safeParse(parseJson(text)).data ?? [];
  checkAtMost('notifications', entries.length, 'entries', limits.apolloPolledNamespaces);
  const subscriptions = entries.flatMap(({ namespaceName: name, notificationId: id }) =>
    name ? { name, id: Number.isSafeInteger(id) && id > 0 ? id : -1 } : [],
  );
  if (subscriptions.length > 0) return subscriptions;
  throw invalidField(
    'notifications',
    'must be a JSON list such as [{"namespaceName":"application","notificationId":-1}]',
  );
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

class LongPoll implements DocumentWaiter, Waiting {
  private readonly startedAt = performance.now();
  private readonly client: string;
  private readonly tag: number;
  /** The label and documents with which the client is listed as a consumer. */
  private listedAs: string | undefined;
  private timer: NodeJS.Timeout | undefined;
  private stopFollowing: (() => void) | undefined;

  constructor(
    private readonly request: ApolloRequest,
    private readonly context: Context,
    private readonly subscriptions: readonly Subscription[],
  ) {
    this.client = request.clientId;
    this.tag = Math.max(0, ...subscriptions.map(({ id }) => id % tagRange));
  }

  run(): void {
    const { call } = this.request;
    call.onPermissionsChanged = () => this.context.waiters.wake(this);
    // Linearizable, or a lagging member would take the client back to an older ID.
    call.readAt(undefined, this.readFirst);
  }

  readonly wake = (): void => {
    this.cancel();
    const { call } = this.request;
    if (!call.over) call.readAt(staleRead, this.read);
  };

  cancel(): void {
    clearTimeout(this.timer);
    this.stopFollowing?.();
    this.context.waiters.remove(this);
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

  private readonly read = (machine: StateMachine): void => {
    this.request.accessKey.check();
    this.respondOrWait(this.statesOf(machine));
  };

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
    const changed = states.filter(
      ({ subscription, revision }) => revision > 0 && subscription.id !== idOf(revision, tag),
    );
    if (changed.length > 0) this.notify(changed, tag);
    else if (remainingMs <= 0 && toRead.length > 0) this.notify(toRead, tag);
    // The client's next poll updates an outdated listing.
    else if (listing !== this.listedAs || remainingMs <= 0) call.reply({ status: 304, headers: {} });
    else {
      waiters.add(this, [accessKey.document, ...states.flatMap(({ keys }) => keys.map((key) => ({ namespace, key })))]);
      this.stopFollowing = labels.follow(this.client, this);
      this.timer = setTimeout(this.wake, remainingMs);
      call.endsAtStop = true;
      call.wait(this);
    }
  }

  /** @param toRead the namespaces that the client must read once the poll ends */
  private holdMs(toRead: readonly State[], isTranslated: boolean): number {
    if (!this.isReleasing(toRead)) return limits.apolloPollMs;
    return isTranslated ? releaseReadMs : downloadMs;
  }

  private isReleasing(states: readonly State[]): boolean {
    return states.some(({ keys }) => hasOpenRelease(this.request, keys));
  }

  private statesOf(machine: StateMachine): State[] {
    const { namespace } = this.request;
    return this.subscriptions.map((subscription) => {
      const keys = keysOf(this.request, this.context.directory, subscription.name);
      return { subscription, keys, revision: Math.max(0, ...keys.map((key) => lastChange(machine, namespace, key))) };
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
    const notified = Math.max(0, Math.floor(subscription.id / tagRange));
    const isValid = notified <= revision && (notified > 0 || revision === 0);
    const held = Math.min(notified, (this.unreadSince(state, label) ?? Number.POSITIVE_INFINITY) - 1);
    subscription.poller = track(this.request, subscription.name, keys, {
      consumer: this.request.consumer(label),
      cursor: isValid ? { revision: held } : undefined,
      ttlMs: limits.pollerTtlMs,
      isFirst: subscription.id < 0 && revision > 0,
      isLeaving: isTranslated,
    });
    // The client may have read from another member, so a crash from here on counts against the release.
    if (isValid) subscription.poller?.deliver({ revision: notified });
  }

  private notify(states: readonly State[], tag: number): void {
    const { call, app, cluster } = this.request;
    const notifications = states.map(({ subscription: { name, poller }, revision }) => {
      poller?.deliver({ revision });
      const id = idOf(revision, tag);
      return { namespaceName: name, notificationId: id, messages: { details: { [`${app}+${cluster}+${name}`]: id } } };
    });
    call.reply({ status: 200, headers: headersOf('application/json'), body: JSON.stringify(notifications) });
  }
}

function idOf(revision: number, tag: number): number {
  return revision * tagRange + tag;
}

/**
 * Returns the revision at which a document last changed for any client, without reading its value. Every transition of
 * a release counts, because this member may not know the label that decides whether the client is a canary.
 */
function lastChange(machine: StateMachine, namespace: string, key: string): number {
  const version = machine.documents.lastVersion(namespace, key);
  if (version === 0) return 0;
  const release = machine.releases.ofVersion(namespace, key, version);
  const written = machine.lastChange({ key: historyKey(namespace, key, version), end: undefined });
  return Math.max(written, release?.movedAt ?? 0, release?.admissions.at(-1)?.revision ?? 0);
}
