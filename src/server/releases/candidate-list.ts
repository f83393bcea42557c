/** Lists the consumers that a release could select, with the attributes that its steps can filter by. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { limits } from '../../base/limits.js';
import { type Consumer, consumerName } from '../../core/model/consumer.js';
import { attributesOf, type CanaryCandidate, NAME_ATTRIBUTE } from '../../core/model/releases/release.js';
import { isDocumentSubscription, type Subscriptions } from '../../replica/watch/subscriptions.js';
import type { ReleaseCandidates } from '../../wire/http/releases.js';
import { latestPolls, type PollStamp } from '../config/polling/latest-polls.js';
import { stampOf } from '../config/polling/poller-rows.js';
import type { Pollers } from '../config/polling/pollers.js';

export interface IdentitiesQuery {
  readonly namespace: string;
  readonly keys: readonly string[];
}

/** The consumers that one member serves. */
export interface Identities {
  /** A row without a consumer stands for a poller that has left. */
  readonly rows: { readonly consumer?: CanaryCandidate | undefined; readonly poll?: PollStamp }[];
  readonly truncated: boolean;
}

const rowsPerTurn = 256;

export function localIdentities(
  subscriptions: Subscriptions,
  pollers: Pollers,
  { namespace, keys }: IdentitiesQuery,
): Identities {
  const rows: Identities['rows'] = [];
  let characters = 0;
  const add = (row: Identities['rows'][number]): boolean => {
    characters += JSON.stringify(row).length;
    return characters <= limits.candidateCharacters && rows.push(row) <= limits.consumersPerRelease;
  };
  for (const { subject } of [...subscriptions].filter(isDocumentSubscription)) {
    const { consumer, reports } = subject;
    if (!consumer || subject.namespace !== namespace || reports?.leaving || !keys.some(subject.selects)) continue;
    if (!add({ consumer: identityOf(consumer) })) return { rows, truncated: true };
  }
  const nowMs = pollers.now();
  for (const poller of pollers) {
    const { request } = poller;
    if (request.namespace !== namespace || !keys.some(request.selects)) continue;
    const consumer = poller.isListed(nowMs) ? identityOf(request.consumer) : undefined;
    if (!add({ consumer, poll: stampOf(poller, nowMs) })) return { rows, truncated: true };
  }
  return { rows, truncated: false };
}

function identityOf({ name, service, instance, zone, version, labels }: Consumer): CanaryCandidate {
  return { name, service, instance, zone, version, labels };
}

/**
 * Merges the members' consumers by name, and counts them by service and label.
 * @param search words that a listed consumer, service or label value must contain
 * @param mayReadLabels decides whether the labels of a service's consumers are shown
 */
export async function listCandidates(
  parts: readonly Identities[],
  search: string,
  mayReadLabels: (service: string) => boolean,
): Promise<Omit<ReleaseCandidates, 'silent'>> {
  const words = [...new Set(search.toLowerCase().split(/\s+/))].filter(Boolean);
  const matches = (text: string) => {
    const lowercase = text.toLowerCase();
    return words.every((word) => lowercase.includes(word));
  };
  const names = new Set<string>();
  const consumers: ReleaseCandidates['consumers'] = [];
  const services: Counts = new Map();
  const labels = new Map<string, Counts>();
  let withheld = 0;
  for (const [at, { consumer }] of latestPolls(parts.flatMap(({ rows }) => rows)).entries()) {
    if (at % rowsPerTurn === 0) await nextTurn();
    if (!consumer || names.has(consumerName(consumer))) continue;
    const { service } = consumer;
    const name = consumerName(consumer);
    names.add(name);
    const isWithheld = Object.keys(consumer.labels).length > 0 && !mayReadLabels(service);
    if (isWithheld) withheld++;
    const attributes = Object.entries(attributesOf(isWithheld ? { ...consumer, labels: {} } : consumer)).filter(
      ([label]) => label !== NAME_ATTRIBUTE && label !== 'instance',
    );
    if (service !== '' && matches(service)) countOne(services, service);
    for (const [label, value] of attributes)
      if (matches(`${label}=${value}`)) labels.set(label, countOne(labels.get(label) ?? new Map(), value));
    if (matches([name, ...attributes.map((pair) => pair.join('='))].join(' ')))
      consumers.push({ name, labels: Object.fromEntries(attributes) });
  }
  // Labels with few values, such as zones, come first, because they divide the consumers into useful groups.
  const listedLabels = [...labels]
    .sort(([a, one], [b, other]) => one.size - other.size || compare(a, b))
    .slice(0, limits.candidateLabels);
  return {
    total: names.size,
    matching: consumers.length,
    consumers: consumers.sort((a, b) => compare(a.name, b.name)).slice(0, limits.listedCandidates),
    services: valuesOf(services),
    labels: listedLabels.map(([name, counts]) => ({ name, ...valuesOf(counts) })),
    unlistedLabels: labels.size - listedLabels.length,
    withheld,
    truncated: parts.some(({ truncated }) => truncated),
  };
}

type Counts = Map<string, number>;

function countOne(counts: Counts, value: string): Counts {
  return counts.set(value, (counts.get(value) ?? 0) + 1);
}

function valuesOf(counts: Counts): ReleaseCandidates['services'] {
  const listed = [...counts.keys()].sort().slice(0, limits.candidateLabels);
  return {
    values: listed.map((value) => ({ value, consumers: counts.get(value) ?? 0 })),
    unlisted: counts.size - listed.length,
  };
}

function compare(a: string, b: string): number {
  return a < b ? -1 : 1;
}
