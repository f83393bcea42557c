/**
 * The origin check, which blocks requests from foreign web pages. A browser lets any page send requests, even to
 * addresses that only its own host can reach. Without this check a page could write to a cluster (cross-site request
 * forgery), or read from one on loopback by pointing its own domain there (DNS rebinding).
 */
import type { IncomingMessage } from 'node:http';
import { isIP, isIPv6 } from 'node:net';
import { type Target, targetOf } from './target.js';

type RequestHead = Pick<IncomingMessage, 'url' | 'method' | 'headers'>;

/**
 * Host names that nobody can register in public DNS, so they cannot be used for DNS rebinding: single-label names,
 * `.localhost` (RFC 6761 §6.3), and `.internal`, which containers use for their host.
 */
const nonPublicName = /^[^.]+$|\.localhost$|\.internal$/;

export class OriginCheck {
  private readonly ownName: string;
  private readonly known: ReadonlySet<string>;
  /** One-entry cache: nearly all requests have the same Host header. */
  private lastOwnHost: string | undefined;

  /**
   * @param address the member's address, "host:port"
   * @param hosts other host names of the member; pages served from them may call it
   * @param onLoopback returns true if the member listens only on a loopback address
   */
  constructor(
    address: string,
    hosts: readonly string[],
    private readonly onLoopback: () => boolean,
  ) {
    this.ownName = nameOf(address);
    this.known = new Set(hosts.map((host) => nameOf(isIPv6(host) ? (hostOf(`http://[${host}]`) ?? host) : host)));
  }

  /**
   * Returns why a request is rejected, or undefined if it is allowed. Of the headers checked, non-browser clients send
   * only Host.
   * @param isCorsAllowed whether the CORS policy allows the request
   */
  rejectionOf(request: RequestHead, isCorsAllowed = false): string | undefined {
    const target = targetOf(request);
    if (target.host !== undefined && this.onLoopback() && !this.isOwn(target.host))
      return (
        `host name "${nameOf(target.host)}" is not allowed on a member that listens on a loopback address; ` +
        'to allow it, add it to http.hosts in cluster.yml'
      );
    if (!isCorsAllowed && this.isForeign(request, target))
      return (
        `cross-origin request from ${request.headers.origin ?? 'an unknown origin'} is not allowed; ` +
        'to allow it, add its host to http.hosts in cluster.yml, ' +
        'or add its origin to etcd.origins for the etcd API only'
      );
    return undefined;
  }

  /**
   * Returns true if an allowed request came from a link on another site. Without `Sec-Fetch-Site`, an image or frame on
   * that site also matches.
   */
  isLinkedFromElsewhere(request: RequestHead): boolean {
    const { origin, referer, 'sec-fetch-site': site } = request.headers;
    return this.isForeign({ headers: { origin: origin ?? referer, 'sec-fetch-site': site } }, targetOf(request));
  }

  private isOwn(host: string): boolean {
    if (host === this.lastOwnHost) return true;
    const name = nameOf(host);
    const isOwn = isIP(name) !== 0 || nonPublicName.test(name) || name === this.ownName || this.known.has(name);
    if (isOwn) this.lastOwnHost = host;
    return isOwn;
  }

  private isForeign({ method, headers }: RequestHead, target: Target): boolean {
    const site = headers['sec-fetch-site'];
    if (site === 'same-origin' || site === 'none') return false;
    const { origin } = headers;
    if (origin !== undefined) {
      const from = hostOf(origin);
      if (from !== undefined && this.known.has(nameOf(from))) return false;
      // Browsers send `Sec-Fetch-Site` only to loopback addresses and over TLS.
      return site !== undefined || from === undefined || from !== hostOf(`http://${target.host}`);
    }
    // Allow top-level navigation: the linking page cannot read the response, and GET changes nothing.
    const followed =
      method === 'GET' && headers['sec-fetch-mode'] === 'navigate' && headers['sec-fetch-dest'] === 'document';
    return site !== undefined && !followed;
  }
}

/** Returns an origin's "host:port", or undefined if it has none, such as the origin `null`. */
function hostOf(origin: string): string | undefined {
  return URL.canParse(origin) ? new URL(origin).host || undefined : undefined;
}

/** Normalizes a host: lowercase, without port, brackets or trailing dot. */
function nameOf(host: string): string {
  return host
    .toLowerCase()
    .replace(/:\d*$/, '')
    .replace(/^\[|\]$/g, '')
    .replace(/\.$/, '');
}
