/**
 * Accepts TLS and plaintext connections according to a port's policy. Rejected clients are told why, if their protocol
 * allows it.
 */
import type { Socket } from 'node:net';
import { createServer, type Server, type TLSSocket } from 'node:tls';
import { Complaints } from '../../base/complaints.js';
import type { Log } from '../../base/log.js';
import { type Protocol, tellProtocol } from '../connections/protocol.js';
import type { Credentials } from './credentials.js';
import { Refusals } from './refusals.js';
import { handshakeProblem, untrusted } from './words.js';

export interface PortTls {
  readonly credentials: Credentials;
  readonly minVersion: 'TLSv1.2' | 'TLSv1.3';
  /** Whether TLS clients must present a certificate. A presented certificate must always be valid. */
  readonly certificates: 'none' | 'optional' | 'required';
  /** Returns the reason to reject a certificate that a trusted CA has signed, or undefined to accept it. */
  readonly refuses?: (altNames: string | undefined) => string | undefined;
  /** Whether a host may connect without TLS. */
  takesPlain(host: string): boolean;
}

export interface PortSecurityOptions {
  /** "client" or "peer" */
  readonly port: string;
  /** Undefined if TLS is disabled on this port. */
  readonly tls: PortTls | undefined;
  readonly log: Log;
}

/** Receives an accepted connection, positioned at the first byte of its application protocol. */
type Take = (socket: Socket, protocol: Exclude<Protocol, 'tls'>) => void;

const handshakeMs = 5_000;
/** SSL_OP_NO_TICKET, because a resumed session would outlive a CA rotation. */
const noTickets = 0x4000;

export class PortSecurity {
  private readonly server: Server | undefined;
  private readonly complaints: Complaints;
  private readonly refusals: Refusals;
  /** The handlers of connections that are in the TLS handshake, by remote address. */
  private readonly shaking = new Map<string, Take>();

  constructor(private readonly options: PortSecurityOptions) {
    this.complaints = new Complaints(options.log);
    const { tls, log } = options;
    this.refusals = new Refusals((thrown) =>
      log.error({ err: thrown }, 'failed to reject a connection; this is a bug'),
    );
    if (tls) this.server = this.open(tls);
  }

  take(socket: Socket, take: Take): void {
    tellProtocol(socket, (protocol) => {
      if (protocol === 'tls') this.shake(socket, take);
      else if (this.options.tls?.takesPlain(socket.remoteAddress ?? '') === false) this.refusePlain(socket, protocol);
      else take(socket, protocol);
    });
  }

  private open(tls: PortTls): Server {
    const { credentials, minVersion, certificates } = tls;
    const options = () => ({ ...credentials.current, minVersion, secureOptions: noTickets });
    const server = createServer({
      ...options(),
      // Prefer HTTP/1.1, because only gRPC is served over HTTP/2, and gRPC clients offer only h2.
      ALPNProtocols: ['http/1.1', 'h2'],
      requestCert: certificates !== 'none',
      // Certificates are checked in onSecure(), so that the log can identify the rejected client.
      rejectUnauthorized: false,
      handshakeTimeout: handshakeMs,
    });
    credentials.onChange(() => server.setSecureContext(options()));
    server.on('secureConnection', (socket) => this.onSecure(socket, tls));
    server.on('tlsClientError', (error: NodeJS.ErrnoException, socket) => {
      const problem = handshakeProblem(error);
      if (problem !== undefined) this.complain(error.code ?? 'handshake', callerOf(socket), problem);
      socket.destroy();
    });
    return server;
  }

  private shake(socket: Socket, take: Take): void {
    const { server } = this;
    const caller = callerOf(socket);
    if (!server) {
      this.complain('tls', caller, 'uses TLS, but this member has no certificate: see tls in cluster.yml');
      socket.destroy();
      return;
    }
    this.shaking.set(caller, take);
    socket.once('close', () => this.shaking.delete(caller));
    server.emit('connection', socket);
  }

  private onSecure(socket: TLSSocket, tls: PortTls): void {
    const caller = callerOf(socket);
    const take = this.shaking.get(caller);
    this.shaking.delete(caller);
    // The client disconnected during the handshake.
    if (!take) {
      socket.destroy();
      return;
    }
    socket.on('error', () => {});
    const problem = problemOf(socket, tls);
    tellProtocol(socket, (protocol) => {
      if (protocol === 'tls') socket.destroy();
      else if (problem === undefined) take(socket, protocol);
      else {
        this.complain(problem.cause, caller, problem.sentence);
        this.refusals.refuse(socket, protocol, problem.sentence);
      }
    });
  }

  private refusePlain(socket: Socket, protocol: Exclude<Protocol, 'tls'>): void {
    const sentence = 'does not use TLS, and this port accepts plaintext only from addresses in tls.plain: use https://';
    this.complain('plain', callerOf(socket), sentence);
    this.refusals.refuse(socket, protocol, sentence);
  }

  private complain(cause: string, caller: string, sentence: string): void {
    const { port } = this.options;
    this.complaints.tell(cause, { port, caller }, `rejected a connection to the ${port} port: ${caller} ${sentence}`);
  }
}

interface Problem {
  readonly cause: string;
  readonly sentence: string;
}

function problemOf(socket: TLSSocket, { certificates, refuses }: PortTls): Problem | undefined {
  if (certificates === 'none') return undefined;
  const certificate = socket.getPeerX509Certificate();
  if (!certificate) {
    if (certificates === 'optional') return undefined;
    return { cause: 'no certificate', sentence: 'presented no certificate, but this port requires one' };
  }
  const reason = socket.authorizationError;
  if (!socket.authorized)
    return { cause: String(reason), sentence: `presented ${untrusted(certificate, String(reason))}` };
  const sentence = refuses?.(certificate.subjectAltName);
  return sentence === undefined ? undefined : { cause: 'name', sentence };
}

function callerOf(socket: Socket): string {
  return `${socket.remoteAddress}:${socket.remotePort}`;
}
