/** Human-readable TLS errors. Each message follows the address or name of the remote side: "10.0.0.7:4711 …". */
import type { X509Certificate } from 'node:crypto';
import { expiryOf } from './certificate-path.js';
import { dayOf } from './credentials.js';

const problems = new Map([
  ['ERR_TLS_HANDSHAKE_TIMEOUT', 'did not complete the TLS handshake in time'],
  ['ERR_SSL_UNSUPPORTED_PROTOCOL', 'uses a TLS version that is too old: upgrade it'],
  ['ERR_SSL_VERSION_TOO_LOW', 'uses a TLS version that is too old: upgrade it'],
  ['ERR_SSL_TLSV1_ALERT_PROTOCOL_VERSION', 'uses a TLS version that is too old: upgrade it'],
  ['ERR_SSL_WRONG_VERSION_NUMBER', 'sent data that is not TLS'],
  ['ERR_SSL_HTTP_REQUEST', 'sent data that is not TLS'],
  ['ERR_SSL_NO_SHARED_CIPHER', 'offers no cipher that this member supports: upgrade it'],
  ['ERR_SSL_TLSV1_ALERT_UNKNOWN_CA', "does not trust this member's certificate: give it the CA certificate (--cacert)"],
  [
    'ERR_SSL_SSLV3_ALERT_CERTIFICATE_UNKNOWN',
    "does not trust this member's certificate: give it the CA certificate (--cacert)",
  ],
  [
    'ERR_SSL_SSLV3_ALERT_BAD_CERTIFICATE',
    "rejected this member's certificate: check that the certificate includes the address that the client connects to",
  ],
  [
    'ERR_SSL_SSLV3_ALERT_CERTIFICATE_EXPIRED',
    "reports that this member's certificate has expired: renew the certificate, or fix the client's clock",
  ],
]);

/** Error codes of a disconnect during the TLS handshake, which is not worth logging. */
const ignoredCodes = new Set(['ECONNRESET', 'EPIPE', 'ERR_STREAM_DESTROYED', 'ERR_STREAM_PREMATURE_CLOSE']);

/** Returns undefined if the error is not worth logging. */
export function handshakeProblem(error: NodeJS.ErrnoException): string | undefined {
  const { code = '' } = error;
  if (ignoredCodes.has(code)) return undefined;
  return problems.get(code) ?? `failed the TLS handshake: ${error.message.trim()}`;
}

/** Describes an untrusted certificate, given OpenSSL's verification error code. */
export function describeUntrusted(certificate: X509Certificate | undefined, reason: string): string {
  const subject = certificate ? `a certificate (${certificate.subject.replaceAll('\n', ', ')})` : 'a certificate';
  switch (reason) {
    case 'CERT_HAS_EXPIRED':
      return `${subject} that has expired${certificate ? ` (on ${dayOf(expiryOf(certificate))})` : ''}: renew it`;
    case 'CERT_NOT_YET_VALID':
      return `${subject} that is not valid yet: compare the clocks of both hosts`;
    case 'INVALID_PURPOSE':
      return `${subject} with the wrong extended key usage: a member's certificate must allow both server and client authentication`;
    default:
      return `${subject} that is not signed by a CA that this member trusts (${reason}): if both sides belong to the same cluster, issue their certificates from the same CA ("quorate certs show" prints the issuer)`;
  }
}

/** Explains why the TLS handshake with a peer failed. The message refers to the peer as "it". */
export function describePeerTlsError(error: NodeJS.ErrnoException, certificate: X509Certificate | undefined): string {
  const { code = '' } = error;
  if (code === 'ECONNRESET')
    return 'it closed the connection during the TLS handshake: it is stopping, or has no certificate (tls in its cluster.yml)';
  if (code === 'ERR_SSL_WRONG_VERSION_NUMBER')
    return 'it does not use TLS: give it a certificate (tls in its cluster.yml), or set tls.members to accept until every member has one';
  // These are OpenSSL verification codes. Other errors, such as our own name check, already have a readable message.
  const isCertificateError = /CERT|ISSUER|PURPOSE/.test(code) && !code.startsWith('ERR_');
  return isCertificateError ? `it presented ${describeUntrusted(certificate, code)}` : error.message.trim();
}
