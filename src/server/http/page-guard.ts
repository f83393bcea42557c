/**
 * Keeps out web pages that are none of ours. A browser sends what a page tells it to, also to addresses that only its own machine can reach: so a page from
 * anywhere could write to a cluster (cross-site request forgery), or read one on loopback under a name of its own that it points there (DNS rebinding).
 */
import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import { type Target, targetOf } from './target.js';

type Asked = Pick<IncomingMessage, 'url' | 'method' | 'headers'>;

/** Nobody can have such a name in the public DNS, so no page can point it anywhere: one without a dot, RFC 6761 §6.3, and what containers call their host. */
const unownable = /^[^.]+$|\.localhost$|\.internal$/;

export class PageGuard {
  private readonly ownName: string;
  private readonly known: ReadonlySet<string>;
  /** Nearly all requests name the same one. */
  private lastOwnHost: string | undefined;

  /**
   * @param address of the member, "host:port"
   * @param hosts other names under which it is reached, and whose pages may call it
   * @param onLoopback whether only this machine can connect to the member
   */
  constructor(
    address: string,
    hosts: readonly string[],
    private readonly onLoopback: () => boolean,
  ) {
    this.ownName = nameOf(address);
    this.known = new Set(hosts.map(nameOf));
  }

  /**
   * Why a request is not answered, for whoever wrote the page; undefined: it may come in. Programs say nothing of what is looked at but the host.
   * @param isShared CORS allows it
   */
  refusalOf(request: Asked, isShared = false): string | undefined {
    const target = targetOf(request);
    if (target.host !== undefined && this.onLoopback() && !this.isOwn(target.host))
      return `this member listens on a loopback address and does not know the host name "${nameOf(target.host)}": if it is reached under that name, add it to http.hosts in cluster.yml`;
    if (!isShared && this.isForeign(request, target))
      return `a web page of another site (${request.headers.origin ?? 'unknown'}) may not use this cluster: if this one may, add its host to http.hosts in cluster.yml, or for etcd's API alone its origin to etcd.origins`;
    return undefined;
  }

  /** Of a request that was let in: a link on a page of another site has led to it. Without `Sec-Fetch-Site` so may an image or a frame there. */
  isLinkedFromElsewhere(request: Asked): boolean {
    const { origin, referer, 'sec-fetch-site': site } = request.headers;
    return this.isForeign({ headers: { origin: origin ?? referer, 'sec-fetch-site': site } }, targetOf(request));
  }

  private isOwn(host: string): boolean {
    if (host === this.lastOwnHost) return true;
    const name = nameOf(host);
    const isOwn = isIP(name) !== 0 || unownable.test(name) || name === this.ownName || this.known.has(name);
    if (isOwn) this.lastOwnHost = host;
    return isOwn;
  }

  private isForeign({ method, headers }: Asked, target: Target): boolean {
    const site = headers['sec-fetch-site'];
    if (site === 'same-origin' || site === 'none') return false;
    const { origin } = headers;
    if (origin !== undefined) {
      const from = hostOf(origin);
      if (from !== undefined && this.known.has(nameOf(from))) return false;
      // Browsers say `Sec-Fetch-Site` only to loopback addresses and over TLS.
      return site !== undefined || from === undefined || from !== hostOf(`http://${target.host}`);
    }
    // A link somewhere that a person follows: its page does not see what comes, and GET changes nothing.
    const followed =
      method === 'GET' && headers['sec-fetch-mode'] === 'navigate' && headers['sec-fetch-dest'] === 'document';
    return site !== undefined && !followed;
  }
}

/** "host:port" of an origin; undefined for one that has none, such as `null`. */
function hostOf(origin: string): string | undefined {
  return URL.canParse(origin) ? new URL(origin).host || undefined : undefined;
}

/** Without port, brackets and the dot at the end. */
function nameOf(host: string): string {
  return host
    .toLowerCase()
    .replace(/:\d*$/, '')
    .replace(/^\[|\]$/g, '')
    .replace(/\.$/, '');
}
