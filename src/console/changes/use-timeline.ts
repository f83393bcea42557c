import { useEffect, useMemo } from 'preact/hooks';
import { api } from '../data/api.js';
import { usePages } from '../data/pages.js';
import { parseName } from '../documents/names.js';
import { timeOf } from './period.js';

const pageSize = 50;
/** A large change takes one line, and must leave room for others. Its own page has all of its entries. */
const maxPerGroup = 20;
/** No event announces a change to users, quotas or members. */
const maxAgeMs = 10_000;
/** The pause before a refresh, for each additional request that a search of a long timeline took. */
const restPerRequestMs = 2_000;

/** Reads the entries that match a query string. Every page but the last is full, so an empty list means no match. */
export function useTimeline(asked: string) {
  const reading = useMemo(() => ({ atMs: 0, restMs: 0, isAbandoned: false }), [asked]);
  useEffect(
    () => () => {
      reading.isAbandoned = true;
    },
    [reading],
  );

  const readPage = async (pageToken: string | undefined) => {
    const request = { ...filterOf(new URLSearchParams(asked)), limit: pageSize, stale: true };
    if (!pageToken) reading.restMs = 0;
    reading.atMs = performance.now();
    const page = await api('GET /change-log', { ...request, pageToken });
    while (page.nextPageToken && page.changes.length < pageSize && !reading.isAbandoned) {
      const next = await api('GET /change-log', { ...request, pageToken: page.nextPageToken });
      page.changes.push(...next.changes);
      page.silent.push(...next.silent);
      page.nextPageToken = next.nextPageToken;
      reading.restMs += restPerRequestMs;
    }
    return page;
  };
  return usePages(
    readPage,
    [asked],
    (event) => performance.now() - reading.atMs >= reading.restMs + (event.name === 'changes' ? 0 : maxAgeMs),
    { backsOff: true },
  );
}

/** Lists the parameters that cannot be parsed, and so filter nothing. The member validates the others. */
export function ignoredFilters(query: URLSearchParams) {
  const { service, sinceMs, untilMs } = filterOf(query);
  const time = 'a duration such as 2h, or a timestamp such as 2027-03-01T09:00Z';
  return [
    { name: 'service', parsed: service, expected: 'a namespace and a name, such as prod/checkout' },
    { name: 'since', parsed: sinceMs, expected: time },
    { name: 'until', parsed: untilMs, expected: time },
  ].filter(({ name, parsed }) => query.get(name) && parsed === undefined);
}

function filterOf(query: URLSearchParams) {
  const get = (name: string) => query.get(name) ?? '';
  const service = parseName(get('service'));
  return {
    namespace: (service.key && service.namespace) || get('namespace') || undefined,
    service: service.key || undefined,
    kind: get('kind') || undefined,
    author: get('author').trim() || undefined,
    search: get('q').trim() || undefined,
    group: get('group') || undefined,
    maxPerGroup: get('group') ? undefined : maxPerGroup,
    sinceMs: timeOf(get('since')),
    untilMs: timeOf(get('until')),
  };
}
