/** What failures of TLS mean, for people. Each goes on from a caller or a member: "10.0.0.7:4711 …". */
import type { X509Certificate } from 'node:crypto';
import { dayOf, endOf } from './credentials.js';

const problems = new Map([
  ['ERR_TLS_HANDSHAKE_TIMEOUT', 'began TLS and said no more'],
  ['ERR_SSL_UNSUPPORTED_PROTOCOL', 'speaks a version of TLS that is too old here: update it'],
  ['ERR_SSL_VERSION_TOO_LOW', 'speaks a version of TLS that is too old here: update it'],
  ['ERR_SSL_TLSV1_ALERT_PROTOCOL_VERSION', 'speaks a version of TLS that is too old here: update it'],
  ['ERR_SSL_WRONG_VERSION_NUMBER', 'sends something that is no TLS'],
  ['ERR_SSL_HTTP_REQUEST', 'sends something that is no TLS'],
  ['ERR_SSL_NO_SHARED_CIPHER', 'knows no cipher that is taken here: update it'],
  [
    'ERR_SSL_TLSV1_ALERT_UNKNOWN_CA',
    'does not trust the certificate of this member: give it the certificate of the CA (--cacert)',
  ],
  [
    'ERR_SSL_SSLV3_ALERT_CERTIFICATE_UNKNOWN',
    'does not trust the certificate of this member: give it the certificate of the CA (--cacert)',
  ],
  [
    'ERR_SSL_SSLV3_ALERT_BAD_CERTIFICATE',
    'does not take the certificate of this member: is the address by which it calls in there?',
  ],
  [
    'ERR_SSL_SSLV3_ALERT_CERTIFICATE_EXPIRED',
    'says that the certificate of this member has expired: make a new one, or mend the clock there',
  ],
]);

/** Who goes away in the middle of a handshake is no news. */
const noNews = new Set(['ECONNRESET', 'EPIPE', 'ERR_STREAM_DESTROYED', 'ERR_STREAM_PREMATURE_CLOSE']);

/** Undefined: there is nothing to tell. */
export function handshakeProblem(error: NodeJS.ErrnoException): string | undefined {
  const { code = '' } = error;
  if (noNews.has(code)) return undefined;
  return problems.get(code) ?? `failed in its TLS handshake: ${error.message.trim()}`;
}

/** A certificate that was shown and is not trusted, by OpenSSL's reason. */
export function untrusted(certificate: X509Certificate | undefined, reason: string): string {
  const whose = certificate ? `a certificate (${certificate.subject.replaceAll('\n', ', ')})` : 'a certificate';
  switch (reason) {
    case 'CERT_HAS_EXPIRED':
      return `${whose} that has expired${certificate ? ` on ${dayOf(endOf(certificate))}` : ''}: make a new one`;
    case 'CERT_NOT_YET_VALID':
      return `${whose} that is not valid yet: compare the clocks of both machines`;
    case 'INVALID_PURPOSE':
      return `${whose} that is not made for this side of a connection: members need one for servers and clients (extended key usage)`;
    default:
      return `${whose} that no CA has signed which this member trusts (${reason}): if both are to be in one cluster, make their certificates with the same CA ("quorate certs show" tells whose they are)`;
  }
}

/** Why the connection to a member could not be encrypted: "it …". */
export function untrustedMember(error: NodeJS.ErrnoException, certificate: X509Certificate | undefined): string {
  const { code = '' } = error;
  if (code === 'ECONNRESET')
    return 'it ended the connection during the TLS handshake: it is stopping, or has no certificate (tls in its cluster.yml)';
  if (code === 'ERR_SSL_WRONG_VERSION_NUMBER')
    return 'it does not speak TLS: give it a certificate (tls in its cluster.yml), or set tls.members to accept until all have one';
  // OpenSSL's reasons. Others are our own words, as for a certificate of somebody else, or the system's.
  const isOfCertificate = /CERT|ISSUER|PURPOSE/.test(code) && !code.startsWith('ERR_');
  return isOfCertificate ? `it shows ${untrusted(certificate, code)}` : error.message.trim();
}
