/** What a member says of the subscribers that it serves. */

import type { Subscriber } from '../../../api/subscribers.js';
import { limits } from '../../../base/limits.js';
import type { Replica } from '../../../replica/types.js';
import { actsBy, keysOf } from '../../../watch/subscribers.js';
import type { Subject, Subscription } from '../../../watch/subscriptions.js';
import type { Answers, Questions } from './questions.js';

type Host = Pick<Replica, 'subscribers' | 'memberName'>;

export function ownSubscribers(host: Host, question: Questions['subscribers']): Answers['subscribers'] {
  const all = [...host.subscribers.all]
    .filter(({ subject }) => follows(subject, question))
    .map((each) => subscriberOf(host, each, question));
  const current = all.filter((each) => each.current).length;
  return { total: all.length, current, subscribers: all.sort(laggingFirst).slice(0, limits.subscribersListed) };
}

export function laggingFirst(a: Subscriber, b: Subscriber): number {
  return (
    Number(a.current) - Number(b.current) || (a.name === b.name ? a.sinceMs - b.sinceMs : a.name < b.name ? -1 : 1)
  );
}

export function ownSubscriberCounts({ subscribers }: Host): Answers['subscriberCounts'] {
  const counts = new Map<string, number>();
  for (const { subject } of subscribers.all)
    if (subject.kind === 'services') for (const key of keysOf(subject)) counts.set(key, (counts.get(key) ?? 0) + 1);
  return [...counts];
}

export function ownSubscribersTag({ subscribers }: Host, kind: Subject['kind']): string {
  let [open, progress] = [0, 0];
  for (const { subject, name, position } of subscribers.all) {
    if (subject.kind !== kind) continue;
    open++;
    progress += position.news + subscribers.acknowledgedBy(name);
  }
  return `${subscribers.all.changes[kind]} ${open} ${progress}`;
}

function follows(subject: Subject, { kind, namespace, name }: Questions['subscribers']): boolean {
  if (subject.kind !== kind || subject.namespace !== namespace) return false;
  if (subject.kind === 'documents') return subject.selects(name);
  return subject.services.length === 0 || subject.services.includes(name);
}

function subscriberOf(host: Host, subscription: Subscription, question: Questions['subscribers']): Subscriber {
  const { subject, name, address, sinceMs, position } = subscription;
  const who = { name, address, sinceMs, member: host.memberName };
  const held = subject.kind === 'documents' && subject.heldBack.find(({ key }) => key === question.name);
  if (held) return { ...who, current: false, revision: 0, version: held.version || undefined, refusal: held.reason };
  const confirms = subject.kind === 'services' && name !== '';
  const revision = confirms ? Math.min(host.subscribers.acknowledgedBy(name), position.news) : position.news;
  return { ...who, current: actsBy(question.revision, position, revision), revision };
}
