/**
 * Accepts TLS and plaintext connections according to a port's policy. Rejected clients are told why, if their protocol
 * allows it.
 */
import type { X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import { createServer, type Server, type TLSSocket } from 'node:tls';
import { plainTextRejection } from '../../base/errors.js';
import type { Log } from '../../base/log.js';
import { ThrottledLog } from '../../base/throttled-log.js';
import type { SlowListener } from '../connections/connections.js';
import { ConnectionPacer } from '../connections/pacer.js';
import { detectProtocol, type Protocol } from '../connections/protocol.js';
import type { ClientCertificates } from './client-certificates.js';
import { ConnectionRejector } from './connection-rejector.js';
import type { Credentials } from './credentials.js';
import { describeUntrusted, handshakeProblem } from './error-messages.js';

export interface PortTls {
  readonly credentials: Credentials;
  readonly minVersion: 'TLSv1.2' | 'TLSv1.3';
  /** Whether TLS clients must present a certificate. A presented certificate must always be valid. */
  readonly certificates: 'none' | 'optional' | 'required';
  /** Records the certificates that clients present. The peer port has none, because each member reports its own. */
  readonly clients?: ClientCertificates;
  /** Returns the reason to reject a certificate that a trusted CA has signed, or undefined to accept it. */
  readonly rejectionOf?: (altNames: string | undefined) => string | undefined;
  /** Whether a host may connect without TLS. */
  allowsPlaintext(host: string): boolean;
}

export interface PortSecurityOptions {
  /** The port's name in log messages, such as "client". */
  readonly port: string;
  /** The setting that lists the addresses that may use plaintext. Default: tls.plain */
  readonly plainSetting?: string;
  /** Undefined if TLS is disabled on this port. */
  readonly tls: PortTls | undefined;
  readonly log: Log;
  /** Called repeatedly while new connections wait long to be served. */
  readonly onSlow?: SlowListener;
}

/** Receives an accepted connection, positioned at the first byte of its application protocol. */
type ConnectionHandler = (socket: Socket, protocol: Exclude<Protocol, 'tls'>) => void;

const handshakeMs = 5_000;
/** SSL_OP_NO_TICKET, because a resumed session would outlive a CA rotation. */
const noTickets = 0x4000;

export class PortSecurity {
  private readonly server: Server | undefined;
  private readonly throttledLog: ThrottledLog;
  private readonly rejector: ConnectionRejector;
  private readonly pacer: ConnectionPacer;
  /** The handlers of connections that are in the TLS handshake, by remote address. */
  private readonly handshakes = new Map<string, ConnectionHandler>();

  constructor(private readonly options: PortSecurityOptions) {
    this.throttledLog = new ThrottledLog(options.log);
    this.pacer = new ConnectionPacer(options.onSlow);
    const { tls, log } = options;
    this.rejector = new ConnectionRejector((thrown) =>
      log.error({ err: thrown }, 'failed to reject a connection; this is a bug'),
    );
    if (tls) this.server = this.open(tls);
  }

  accept(socket: Socket, accept: ConnectionHandler): void {
    detectProtocol(socket, (protocol) => this.pacer.add(socket, () => this.serve(socket, protocol, accept)));
  }

  private serve(socket: Socket, protocol: Protocol, accept: ConnectionHandler): void {
    if (protocol === 'tls') this.startHandshake(socket, accept);
    else if (this.options.tls?.allowsPlaintext(socket.remoteAddress ?? '') === false)
      this.rejectPlaintext(socket, protocol);
    else accept(socket, protocol);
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
      if (problem !== undefined) this.logRejection(error.code ?? 'handshake', callerOf(socket), problem);
      socket.destroy();
    });
    return server;
  }

  private startHandshake(socket: Socket, accept: ConnectionHandler): void {
    const { server } = this;
    const caller = callerOf(socket);
    if (!server) {
      this.logRejection('tls', caller, 'uses TLS, but this member has no certificate: see tls in cluster.yml');
      socket.destroy();
      return;
    }
    this.handshakes.set(caller, accept);
    socket.once('close', () => this.handshakes.delete(caller));
    server.emit('connection', socket);
  }

  private onSecure(socket: TLSSocket, tls: PortTls): void {
    const caller = callerOf(socket);
    const accept = this.handshakes.get(caller);
    this.handshakes.delete(caller);
    // The client disconnected during the handshake.
    if (!accept) {
      socket.destroy();
      return;
    }
    socket.on('error', () => {});
    const certificate = socket.getPeerX509Certificate();
    const problem = problemOf(socket, certificate, tls);
    if (certificate && (!problem || problem.cause === 'CERT_HAS_EXPIRED')) tls.clients?.note(certificate, socket);
    detectProtocol(socket, (protocol) => {
      if (protocol === 'tls') socket.destroy();
      else if (problem === undefined) accept(socket, protocol);
      else {
        this.logRejection(problem.cause, caller, problem.message);
        this.rejector.reject(socket, protocol, problem.message);
      }
    });
  }

  private rejectPlaintext(socket: Socket, protocol: Exclude<Protocol, 'tls'>): void {
    const { plainSetting = 'tls.plain' } = this.options;
    const message = `${plainTextRejection}, and this port accepts plaintext only from addresses in ${plainSetting}: use https:// and the cluster's CA certificate (--cacert)`;
    this.logRejection('plain', callerOf(socket), message);
    this.rejector.reject(socket, protocol, message);
  }

  private logRejection(cause: string, caller: string, message: string): void {
    const { port } = this.options;
    this.throttledLog.warn(cause, { port, caller }, `rejected a connection to the ${port} port: ${caller} ${message}`);
  }
}

interface Problem {
  readonly cause: string;
  readonly message: string;
}

function problemOf(
  socket: TLSSocket,
  certificate: X509Certificate | undefined,
  { certificates, rejectionOf }: PortTls,
): Problem | undefined {
  if (certificates === 'none') return undefined;
  if (!certificate) {
    if (certificates === 'optional') return undefined;
    return { cause: 'no certificate', message: 'presented no certificate, but this port requires one' };
  }
  const reason = socket.authorizationError;
  if (!socket.authorized)
    return { cause: String(reason), message: `presented ${describeUntrusted(certificate, String(reason))}` };
  const message = rejectionOf?.(certificate.subjectAltName);
  return message === undefined ? undefined : { cause: 'name', message };
}

function callerOf(socket: Socket): string {
  return `${socket.remoteAddress}:${socket.remotePort}`;
}
