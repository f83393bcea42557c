/** Every view, tab, filter and chosen row is in the URL. Links are plain `<a href>`. */
import { Store, useStore } from '../data/store.js';

export interface Place {
  readonly path: string;
  /** Of the path, decoded: ['services', 'prod', 'checkout']. */
  readonly segments: readonly string[];
  readonly query: URLSearchParams;
}

/** What is undefined or empty is left out. */
export type Query = Readonly<Record<string, string | number | boolean | undefined>>;

/** Browsers ration changes of the history, and each takes time that a key press does not have. */
const replaceAfterMs = 150;

export const place = new Store(placeOf(location.href));
const area = new Store(place.value.segments[0]);
place.subscribe(({ segments }) => area.set(segments[0]));
let replacing: ReturnType<typeof setTimeout> | undefined;

export function usePlace(): Place {
  return useStore(place);
}

/** The first segment of the path. Who needs no more is not rendered again for each key press in a filter. */
export function useArea(): string | undefined {
  return useStore(area);
}

export function href(segments: readonly string[], query: Query = {}): string {
  return withQuery(`/${segments.map(encodeURIComponent).join('/')}`, query);
}

/** This view, with some of its query changed. */
export function hrefWith(changes: Query): string {
  return withQuery(place.value.path, { ...Object.fromEntries(place.value.query), ...changes });
}

export function navigate(to: string, { replace = false } = {}): void {
  if (replacing !== undefined) writeQuery();
  if (replace || new URL(to, location.href).href === location.href) history.replaceState(null, '', to);
  else history.pushState(null, '', to);
  const next = placeOf(to);
  if (next.path !== place.value.path) scrollTo(0, 0);
  place.set(next);
}

/** For filters: Back leaves the view, and does not undo each letter. */
export function setQuery(changes: Query): void {
  place.set(placeOf(hrefWith(changes)));
  clearTimeout(replacing);
  replacing = setTimeout(writeQuery, replaceAfterMs);
}

export function startRouter(): void {
  addEventListener('popstate', () => place.set(placeOf(location.href)));
  document.addEventListener('click', (event) => {
    const link = event.target instanceof Element ? event.target.closest('a') : null;
    const modified = event.button !== 0 || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey;
    if (!link || modified || event.defaultPrevented || !leadsToView(link)) return;
    event.preventDefault();
    navigate(link.href);
  });
}

function leadsToView(link: HTMLAnchorElement): boolean {
  const special = link.hash || link.target || link.hasAttribute('download') || link.pathname.startsWith('/api/');
  return link.origin === location.origin && !special;
}

function writeQuery(): void {
  clearTimeout(replacing);
  replacing = undefined;
  history.replaceState(null, '', hrefWith({}));
}

function withQuery(path: string, query: Query): string {
  const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== '');
  if (given.length === 0) return path;
  const text = new URLSearchParams(given.map(([name, value]) => [name, String(value)])).toString();
  return `${path}?${text.replaceAll('%2F', '/')}`;
}

function placeOf(url: string): Place {
  const { pathname, searchParams } = new URL(url, location.href);
  // A member serves the page at no path that cannot be decoded.
  const segments = pathname.replace(/\/$/, '').split('/').slice(1).map(decodeURIComponent);
  return { path: pathname, segments, query: searchParams };
}
