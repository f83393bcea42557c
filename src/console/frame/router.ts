/**
 * Client-side routing. Every view, tab, filter and selected row is stored in the URL, and links are plain `<a href>`.
 */
import { Store, useStore } from '../data/store.js';

export interface PageLocation {
  readonly path: string;
  /** The decoded path segments, such as ['services', 'prod', 'checkout']. */
  readonly segments: readonly string[];
  readonly query: URLSearchParams;
}

/** Query parameters. Undefined and empty values are omitted. */
export type Query = Readonly<Record<string, string | number | boolean | undefined>>;

/** Debounces history updates, which browsers rate-limit and which are too slow for every keystroke. */
const replaceAfterMs = 150;

export const pageLocation = new Store(locationOf(location.href));
const area = new Store(areaOf(pageLocation.value));
pageLocation.subscribe((next) => area.set(areaOf(next)));
let replacing: ReturnType<typeof setTimeout> | undefined;

export function useLocation(): PageLocation {
  return useStore(pageLocation);
}

/** Returns the current area. Unlike useLocation(), it does not re-render on every keystroke in a filter. */
export function useArea(): string | undefined {
  return useStore(area);
}

export function href(segments: readonly string[], query: Query = {}): string {
  return withQuery(`/${segments.map(encodeURIComponent).join('/')}`, query);
}

/** Returns the current URL with some query parameters changed. */
export function hrefWith(changes: Query): string {
  return withQuery(pageLocation.value.path, { ...Object.fromEntries(pageLocation.value.query), ...changes });
}

export function navigate(to: string, { replace = false } = {}): void {
  if (replacing !== undefined) writeQuery();
  if (replace || new URL(to, location.href).href === location.href) history.replaceState(null, '', to);
  else history.pushState(null, '', to);
  const next = locationOf(to);
  if (next.path !== pageLocation.value.path) scrollTo(0, 0);
  pageLocation.set(next);
}

/** Updates the query without adding a history entry, so that Back does not undo a filter letter by letter. */
export function setQuery(changes: Query): void {
  pageLocation.set(locationOf(hrefWith(changes)));
  clearTimeout(replacing);
  replacing = setTimeout(writeQuery, replaceAfterMs);
}

export function startRouter(): void {
  addEventListener('popstate', () => pageLocation.set(locationOf(location.href)));
  document.addEventListener('click', (event) => {
    const link = event.target instanceof Element ? event.target.closest('a') : null;
    const modified = event.button !== 0 || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey;
    if (!link || modified || event.defaultPrevented || !leadsToView(link)) return;
    event.preventDefault();
    navigate(link.href);
  });
}

/** An area is the first path segment, except that a release's page is under /config. */
function areaOf({ segments: [first], query }: PageLocation): string | undefined {
  return first === 'config' && query.get('view') === 'releases' && query.has('id') ? 'releases' : first;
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

function locationOf(url: string): PageLocation {
  const { pathname, searchParams } = new URL(url, location.href);
  // Decoding cannot fail, because members do not serve the console at undecodable paths.
  const segments = pathname.replace(/\/$/, '').split('/').slice(1).map(decodeURIComponent);
  return { path: pathname, segments, query: searchParams };
}
