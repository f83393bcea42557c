/** Reports on the subscribers connected to this member. */

import { hash } from 'node:crypto';
import { limits } from '../../base/limits.js';
import type { Replica } from '../../replica/types.js';
import { hasAcknowledgedRevision, keysOf } from '../../replica/watch/subscribers.js';
import type { WatchSubject } from '../../replica/watch/subscriptions.js';
import type { Subscriber } from '../../wire/http/subscribers.js';
import { localAdoption, watchStates } from '../config/adoption.js';
import type { PollRow } from '../config/polling/latest-polls.js';
import { pollerStates } from '../config/polling/poller-rows.js';
import type { Pollers } from '../config/polling/pollers.js';
import type { PeerQueries, PeerQueryResults } from './queries.js';

type Host = Pick<Replica, 'subscribers' | 'memberName' | 'machine'>;

export function localSubscribers(
  host: Host,
  pollers: Pollers,
  query: PeerQueries['subscribers'],
): PeerQueryResults['subscribers'] {
  if (query.kind === 'services') return subscriberList(serviceSubscribers(host, query));
  return { ...subscriberList(documentSubscribers(host, query)), pollers: pollingSubscribers(host, pollers, query) };
}

export function memberAdoption(host: Host, pollers: Pollers, query: PeerQueries['uptake']): PeerQueryResults['uptake'] {
  const watching = localAdoption(host, query);
  const polling = pollerStates(host, pollers, query).map(({ poll, state }) => ({ poll, state: state?.consumer }));
  return { ...watching, pollers: polling, tag: localAdoptionTag(host, pollers, query.revision) };
}

export function subscriberList(all: Subscriber[]): PeerQueryResults['subscribers'] {
  const current = all.filter((each) => each.current).length;
  return { total: all.length, current, subscribers: all.sort(laggingFirst).slice(0, limits.subscribersListed) };
}

export function laggingFirst(a: Subscriber, b: Subscriber): number {
  return (
    Number(a.current) - Number(b.current) || (a.name === b.name ? a.sinceMs - b.sinceMs : a.name < b.name ? -1 : 1)
  );
}

export function localSubscriberCounts({ subscribers }: Host): PeerQueryResults['subscriberCounts'] {
  const counts = new Map<string, number>();
  for (const { subject } of subscribers.all)
    if (subject.kind === 'services') for (const key of keysOf(subject)) counts.set(key, (counts.get(key) ?? 0) + 1);
  return [...counts];
}

export function localSubscribersTag({ subscribers }: Host, kind: WatchSubject['kind']): string {
  let [open, progress] = [0, 0];
  for (const { subject, name, position } of subscribers.all) {
    if (subject.kind !== kind) continue;
    open++;
    progress += position.lastChange + subscribers.acknowledgedBy(name);
  }
  return `${subscribers.all.changes[kind]} ${open} ${progress}`;
}

/** Returns a tag that changes when a polling consumer comes, goes or reports something new, but not on every poll. */
export function localPollersTag(pollers: Pollers): string {
  const nowMs = pollers.now();
  const listed = [...pollers].filter((poller) => poller.isListed(nowMs));
  return hash('sha256', JSON.stringify(listed.map(({ id, processed, request }) => [id, processed, request.rejection])));
}

/** Returns a tag that changes when a consumer comes, goes, reports something new, or is sent the revision. */
export function localAdoptionTag(
  { subscribers }: Pick<Host, 'subscribers'>,
  pollers: Pollers,
  revision: number,
): string {
  let [open, progress] = [0, 0];
  for (const { subject, position } of subscribers.all) {
    if (subject.kind !== 'documents') continue;
    open++;
    progress += position.lastChange + Number(position.told >= revision);
  }
  return `${subscribers.all.changes.documents} ${open} ${progress} ${localPollersTag(pollers)}`;
}

function serviceSubscribers(
  { subscribers, memberName: member }: Host,
  query: PeerQueries['subscribers'],
): Subscriber[] {
  return [...subscribers.all].flatMap(({ subject, name, address, sinceMs, position, refusal }) => {
    if (subject.kind !== 'services' || subject.namespace !== query.namespace) return [];
    if (subject.services.length > 0 && !subject.services.includes(query.name)) return [];
    const revision =
      name === '' ? position.lastChange : Math.min(subscribers.acknowledgedBy(name), position.lastChange);
    return {
      name,
      address,
      sinceMs,
      member,
      current: refusal === undefined && hasAcknowledgedRevision(query.revision, position, revision),
      revision,
      refusal,
    };
  });
}

function documentSubscribers(host: Host, { namespace, name: key, revision }: PeerQueries['subscribers']): Subscriber[] {
  return watchStates(host, { documents: [{ namespace, key }], revision }).map((state) => {
    const { name, address, sinceMs, subject } = state.subscription;
    return {
      name,
      address,
      sinceMs,
      member: state.member,
      current: state.current,
      revision: state.revision,
      consumer: subject.consumer && state.name,
      version: state.version || undefined,
      release: state.release || undefined,
      refusal: state.refusal || undefined,
    };
  });
}

function pollingSubscribers(
  host: Host,
  pollers: Pollers,
  { namespace, name: key, revision }: PeerQueries['subscribers'],
): PollRow<Subscriber>[] {
  return pollerStates(host, pollers, { documents: [{ namespace, key }], revision }).map(({ poll, state }) => {
    if (!state) return { poll };
    const { id, address, sinceMs } = state.poller;
    const { name, member, current, version, release, refusal } = state.consumer;
    const held = { version: version || undefined, release: release || undefined, refusal: refusal || undefined };
    const progress = { current, revision: current ? revision : 0 };
    return { poll, state: { name: id, address, sinceMs, member, consumer: name, ...progress, ...held } };
  });
}
