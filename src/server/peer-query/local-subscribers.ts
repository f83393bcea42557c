/** Reports on the subscribers connected to this member. */

import { limits } from '../../base/limits.js';
import type { Replica } from '../../replica/types.js';
import { hasAcknowledgedRevision, keysOf } from '../../replica/watch/subscribers.js';
import type { Subject } from '../../replica/watch/subscriptions.js';
import type { Subscriber } from '../../wire/http/subscribers.js';
import { watchStates } from '../config/adoption.js';
import type { PeerQueries, PeerQueryResults } from './queries.js';

type Host = Pick<Replica, 'subscribers' | 'memberName' | 'machine'>;

export function localSubscribers(host: Host, query: PeerQueries['subscribers']): PeerQueryResults['subscribers'] {
  const all = query.kind === 'services' ? serviceSubscribers(host, query) : documentSubscribers(host, query);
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

export function localSubscribersTag({ subscribers }: Host, kind: Subject['kind']): string {
  let [open, progress] = [0, 0];
  for (const { subject, name, position } of subscribers.all) {
    if (subject.kind !== kind) continue;
    open++;
    progress += position.lastChange + subscribers.acknowledgedBy(name);
  }
  return `${subscribers.all.changes[kind]} ${open} ${progress}`;
}

function serviceSubscribers(
  { subscribers, memberName: member }: Host,
  query: PeerQueries['subscribers'],
): Subscriber[] {
  return [...subscribers.all].flatMap(({ subject, name, address, sinceMs, position }) => {
    if (subject.kind !== 'services' || subject.namespace !== query.namespace) return [];
    if (subject.services.length > 0 && !subject.services.includes(query.name)) return [];
    const revision =
      name === '' ? position.lastChange : Math.min(subscribers.acknowledgedBy(name), position.lastChange);
    return {
      name,
      address,
      sinceMs,
      member,
      current: hasAcknowledgedRevision(query.revision, position, revision),
      revision,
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
