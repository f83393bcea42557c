/** Stands between a program and a real member, to record what the program reports, and to make that member fail. */
import { EventEmitter, once } from 'node:events';
import http from 'node:http';
import http2 from 'node:http2';
import type { AddressInfo, Server, Socket } from 'node:net';
import type { Writable } from 'node:stream';
import { type CallCounts, type Outcomes, sumOfCounts } from '../../../src/base/documents/outcomes.js';
import { configService } from '../../../src/wire/proto/gen/quorate.js';
import { Link } from '../../chaos/link.js';

export type Protocol = 'http' | 'grpc';

/** Responds in place of the member. */
export type Fault = (
  response: Writable & {
    readonly socket: Socket | null;
    writeHead(status: number, headers?: http.OutgoingHttpHeaders): unknown;
  },
) => unknown;

export function responding(status: number, body: string, headers?: http.OutgoingHttpHeaders): Fault {
  return (response) => {
    response.writeHead(status, headers);
    response.end(body);
  };
}

interface Report {
  readonly calls?: number;
  readonly errors?: number;
  readonly outcomes?: Outcomes | undefined;
  readonly exit?: { readonly cause: string; readonly reason?: string } | undefined;
}

const exitCauses = [undefined, 'orderly', 'crash', 'unknown'];
const grpcPrefixBytes = 5;

export class MemberProxy {
  readonly requests: { readonly path: string; readonly hasCredentials: boolean; body: string }[] = [];
  readonly connections = { open: 0, total: 0 };
  readonly counts = { calls: 0, errors: 0 };
  private readonly reports: CallCounts[] = [];
  exit: Report['exit'];
  readonly events = new EventEmitter<{ request: [] }>();
  private fault: Fault | undefined;
  private isHangingUp = false;
  private isAffected: (path: string) => boolean = () => true;
  private readonly agent = new http.Agent({ keepAlive: true, timeout: 4_000 });

  private constructor(
    readonly endpoint: string,
    private readonly server: Server,
    private readonly link: Link,
    private member: string,
    private readonly hidden: readonly string[],
  ) {}

  /** @param hidden the cluster's client addresses, which a gRPC client would otherwise discover and use directly */
  static async start(
    protocol: Protocol,
    port: number,
    member: string,
    hidden: readonly string[],
  ): Promise<MemberProxy> {
    const server: Server = protocol === 'grpc' ? http2.createServer() : http.createServer({ keepAliveTimeout: 0 });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const link = new Link((server.address() as AddressInfo).port, port);
    const proxy = new MemberProxy(`127.0.0.1:${await link.open()}`, server, link, member, hidden);
    server.on('connection', (socket) => proxy.onConnection(socket));
    if (protocol === 'grpc') server.on('session', (session) => proxy.onSession(session));
    else server.on('request', (request, response) => proxy.onRequest(request, response));
    return proxy;
  }

  /** Returns the outcomes that were reported since the last time. */
  takeOutcomes(): Outcomes | undefined {
    return sumOfCounts(this.reports.splice(0)).outcomes;
  }

  /** Refuses connections, like the host of a member that has exited. */
  refuse(): void {
    this.link.close();
  }

  /** Closes every connection at once. Unlike refused connections, these are counted. */
  hangUp(): void {
    this.isHangingUp = true;
    this.link.cut();
  }

  /** Accepts connections and never responds, like a frozen member. */
  freeze(): void {
    this.link.block('listener');
    [this.fault, this.isAffected] = [() => {}, () => true];
  }

  /** Delays all responses, like a slow member, until the returned function is called. */
  holdResponses(): () => void {
    this.link.block('listener');
    return () => this.link.unblock();
  }

  inject(fault: Fault, isAffected = (_path: string) => true): void {
    [this.fault, this.isAffected] = [fault, isAffected];
    this.link.cut();
  }

  /** Ends all faults. With `member`, another member takes over this address. */
  async recover(member = this.member): Promise<void> {
    [this.member, this.fault, this.isHangingUp] = [member, undefined, false];
    this.link.cut();
    this.link.unblock();
    await this.link.open();
  }

  /** Closes the idle connections to the member, which outlast the program's. */
  dropUpstream(): void {
    this.agent.destroy();
  }

  close(): void {
    this.link.close();
    this.server.close();
    this.agent.destroy();
  }

  private onConnection(socket: Socket): void {
    this.connections.total++;
    this.connections.open++;
    socket.once('close', () => this.connections.open--);
    if (this.isHangingUp) socket.destroy();
  }

  private onRequest(request: http.IncomingMessage, response: http.ServerResponse): void {
    const { method, url = '', headers } = request;
    this.record(url, headers, request);
    if (this.fault && this.isAffected(url)) return void this.fault(response);
    const upstream = http.request(`http://${this.member}${url}`, { method, headers, agent: this.agent }, (reply) =>
      reply.pipe(response.writeHead(reply.statusCode ?? 502, reply.headers)),
    );
    response.on('close', () => response.writableEnded || upstream.destroy());
    request.pipe(upstream.on('error', () => response.destroy()));
  }

  private onSession(session: http2.ServerHttp2Session): void {
    const member = http2.connect(`http://${this.member}`);
    member.on('error', () => {}).on('close', () => session.destroy());
    session.on('close', () => member.destroy());
    session.on('stream', (stream, headers) => {
      stream.on('error', () => {});
      this.record(headers[':path'] ?? '', headers, stream);
      if (this.fault && this.isAffected(headers[':path'] ?? '')) this.fault(new http2.Http2ServerResponse(stream));
      else if (member.closed || member.destroyed) session.destroy();
      else this.relay(stream, member.request(headers));
    });
  }

  private relay(stream: http2.ServerHttp2Stream, upstream: http2.ClientHttp2Stream): void {
    let trailers = {};
    stream.pipe(upstream);
    stream.on('wantTrailers', () => stream.sendTrailers(trailers));
    stream.on('close', () => upstream.close(http2.constants.NGHTTP2_CANCEL));
    upstream.on('response', (headers) => {
      const endStream = 'grpc-status' in headers;
      if (!stream.closed && !stream.destroyed) stream.respond(headers, { endStream, waitForTrailers: !endStream });
    });
    upstream.on('trailers', (received) => {
      trailers = received;
    });
    upstream.on('data', (chunk: Buffer) => {
      // All test ports have five digits, so the message keeps its length.
      for (const address of [this.member, ...this.hidden])
        while (chunk.includes(address)) chunk.write(this.endpoint, chunk.indexOf(address));
      stream.write(chunk);
    });
    upstream.on('end', () => stream.end()).on('error', () => stream.destroy());
  }

  private record(path: string, headers: http.IncomingHttpHeaders, request: NodeJS.ReadableStream): void {
    const [entry, chunks] = [{ path, hasCredentials: 'authorization' in headers, body: '' }, [] as Buffer[]];
    this.requests.push(entry);
    this.events.emit('request');
    request.on('data', (chunk: Buffer) => {
      chunks.push(chunk);
      entry.body += chunk;
    });
    request.on('end', () => {
      const { calls = 0, errors = 0, outcomes, exit = this.exit } = reportOf(path, Buffer.concat(chunks));
      this.counts.calls += calls;
      this.counts.errors += errors;
      this.reports.push({ calls, errors, outcomes });
      this.exit = exit;
    });
  }
}

/** Resolves with the member that gets the next request. */
export function firstTried(members: readonly MemberProxy[]): Promise<MemberProxy> {
  return Promise.race(members.map((member) => once(member.events, 'request').then(() => member)));
}

function reportOf(path: string, body: Buffer): Report {
  if (/\/poll(\?|$)/.test(path)) return JSON.parse(body.toString());
  if (path !== configService.report.path) return {};
  const { calls, errors, outcomes, exitCause, exitReason } = configService.report.request.decode(
    body.subarray(grpcPrefixBytes),
  );
  const cause = exitCauses[exitCause];
  return { calls, errors, outcomes: outcomes ?? undefined, exit: cause ? { cause, reason: exitReason } : undefined };
}
