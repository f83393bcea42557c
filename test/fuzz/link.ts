/** The fuzzer's connections to one member. */
import { Agent } from 'node:http';
import { type ClientHttp2Session, connect } from 'node:http2';
import type { DnsClient } from './wire/dns.js';
import { type GrpcReply, type GrpcRequest, sendGrpc } from './wire/grpc.js';
import { type HttpReply, type HttpRequest, sendHttp } from './wire/http.js';

export class Link {
  /** The timeout closes idle connections before the member does, so that no request meets one that is closing. */
  private readonly agent = new Agent({ keepAlive: true, timeout: 2_000 });
  private session: ClientHttp2Session | undefined;

  constructor(
    readonly address: string,
    /** Undefined if the member has no DNS port. */
    readonly dns?: { readonly address: string; readonly client: DnsClient },
    /** The link to Nacos' HTTP port, if the member has one. */
    readonly nacos?: Link,
    /** The link to the xDS port, if the member has one. */
    readonly xds?: Link,
  ) {}

  http(request: HttpRequest, token: string | undefined): Promise<HttpReply> {
    return sendHttp(this.address, this.agent, { ...request, headers: { ...bearer(token), ...request.headers } });
  }

  grpc(request: GrpcRequest, token: string | undefined): Promise<GrpcReply> {
    if (!this.session || this.session.closed || this.session.destroyed)
      // Errors reach the streams, too.
      this.session = connect(`http://${this.address}`).on('error', () => {});
    return sendGrpc(this.session, { ...request, headers: { ...bearer(token), ...request.headers } });
  }

  /** The next request connects again. */
  disconnect(): void {
    this.agent.destroy();
    this.nacos?.disconnect();
    this.xds?.disconnect();
    this.session?.destroy();
  }
}

export function bearer(token: string | undefined): Record<string, string> {
  return token === undefined ? {} : { authorization: `Bearer ${token}` };
}
