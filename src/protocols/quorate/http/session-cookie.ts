import { createHmac } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { TLSSocket } from 'node:tls';
import { limits } from '../../../base/limits.js';

/** With it the cookie of a login over TLS is another one than that of a login without, which could not replace it. */
const securePrefix = '__Secure-';

/** A session where no script can read it. */
export class SessionCookie {
  constructor(
    private readonly request: IncomingMessage,
    private readonly response: ServerResponse,
    private readonly signingKey: () => string | undefined,
  ) {}

  /** Those that the request shows for this cluster, the one for TLS first. */
  get sessions(): string[] {
    const pairs = this.request.headers.cookie?.split(/; */);
    if (!pairs) return [];
    const { name } = this;
    return [`${securePrefix}${name}=`, `${name}=`].flatMap(
      (start) => pairs.find((pair) => pair.startsWith(start))?.slice(start.length) ?? [],
    );
  }

  set(session: string): void {
    this.write(session, limits.sessionMs / 1000, this.isSecure);
  }

  remove(): void {
    this.write('', 0, false);
    if (this.isSecure) this.write('', 0, true);
  }

  /** Cookies do not tell ports apart, and two clusters on a host may have the same name and id. They never have the same key. */
  private get name(): string {
    return `quorate-${createHmac('sha256', this.signingKey() ?? '')
      .update('cookie')
      .digest('hex')
      .slice(0, 12)}`;
  }

  /** Also behind a proxy that ends TLS. */
  private get isSecure(): boolean {
    return this.request.socket instanceof TLSSocket || this.request.headers.origin?.startsWith('https:') === true;
  }

  private write(value: string, seconds: number, isSecure: boolean): void {
    const cookie = `${this.name}=${value}; Path=/api/v1; Max-Age=${seconds}; HttpOnly; SameSite=Lax`;
    this.response.appendHeader('set-cookie', isSecure ? `${securePrefix}${cookie}; Secure` : cookie);
  }
}
