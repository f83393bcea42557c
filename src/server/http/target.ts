/** What a request over HTTP/1.1 is for. */
import type { IncomingMessage } from 'node:http';

export interface Target {
  readonly path: string;
  /** What follows the `?`. */
  readonly query: string;
  /** The host that the caller means, with its port if it says one; undefined for callers of HTTP/1.0, who need not say. */
  readonly host: string | undefined;
}

/** How clients write it that take us for a proxy (RFC 9112 §3.2.2): every server has to understand it. */
const absolute = /^https?:\/\/([^/?]*)/i;

export function targetOf({ url, headers }: Pick<IncomingMessage, 'url' | 'headers'>): Target {
  const text = url ?? '';
  const found = text[0] === '/' ? null : absolute.exec(text);
  const prefix = found?.[0] ?? '';
  const authority = found?.[1];
  const at = text.indexOf('?', prefix.length);
  const path = text.slice(prefix.length, at < 0 ? undefined : at);
  return {
    path: path === '' ? '/' : path,
    query: at < 0 ? '' : text.slice(at + 1),
    // What the target says counts, whatever the header does.
    host: authority?.slice(authority.lastIndexOf('@') + 1) ?? headers.host,
  };
}

export function queryOf(request: IncomingMessage): URLSearchParams {
  return new URLSearchParams(targetOf(request).query);
}
