/** Mutual TLS between members. Each side presents a certificate that contains its member name. */
import type { Socket } from 'node:net';
import { type ConnectionOptions, connect, type PeerCertificate, type TLSSocket } from 'node:tls';
import { describePeerTlsError } from '../../net/tls/error-messages.js';
import type { MemberNames } from '../../net/tls/member-names.js';
import type { PeerTls } from '../../net/tls/member-tls.js';
import type { PortTls } from '../../net/tls/port-security.js';

const minVersion = 'TLSv1.3';

/** The TLS policy of the peer port. */
export function peerPortTls({ credentials, names, mode }: PeerTls): PortTls {
  return {
    credentials,
    minVersion,
    certificates: 'required',
    rejectionOf: (altNames) =>
      names.in(altNames).length > 0
        ? undefined
        : `presented a certificate that is not a member certificate: expected ${names.expected('<name>')}`,
    allowsPlaintext: () => mode !== 'require',
  };
}

/** TLS options for a connection to a member. Members are identified by their certificates, not by their addresses. */
export function peerClientTls(member: string | undefined, { credentials, names }: PeerTls): ConnectionOptions {
  return {
    ...credentials.current,
    minVersion,
    ALPNProtocols: ['h2'],
    // Verify even if NODE_TLS_REJECT_UNAUTHORIZED disables verification.
    rejectUnauthorized: true,
    checkServerIdentity: (_host, certificate) => wrongMember(certificate, member, names),
  };
}

/**
 * Starts TLS on a connection to a peer. Calls `done` once, asynchronously, unless the returned cancel function is
 * called first.
 */
export function encrypt(
  socket: Socket,
  member: string | undefined,
  tls: PeerTls,
  timeoutMs: number,
  done: (result: TLSSocket | Error) => void,
): () => void {
  const secure = connect({ socket, ...peerClientTls(member, tls) });
  let settled = false;
  const settle = (result: TLSSocket | Error | undefined) => {
    if (settled) return;
    settled = true;
    clearTimeout(timer);
    if (result !== secure) secure.destroy();
    if (result) done(result);
  };
  const timer = setTimeout(() => settle(new Error('the TLS handshake timed out')), timeoutMs);
  secure.once('secureConnect', () => settle(secure));
  secure.on('error', (error: NodeJS.ErrnoException) =>
    settle(new Error(describePeerTlsError(error, secure.getPeerX509Certificate()), { cause: error.code ?? 'name' })),
  );
  secure.once('close', () => settle(new Error('it closed the connection during the TLS handshake')));
  return () => settle(undefined);
}

/** @param member the expected member name, or undefined to accept any member */
function wrongMember(
  { subjectaltname }: PeerCertificate,
  member: string | undefined,
  names: MemberNames,
): Error | undefined {
  const found = names.in(subjectaltname);
  if (member === undefined ? found.length > 0 : found.includes(member)) return undefined;
  const shown = found.length === 0 ? 'its certificate names no member' : `its certificate is for ${found.join(', ')}`;
  return new Error(`${shown}, but it must include ${names.expected(member ?? '<name>')}`);
}
