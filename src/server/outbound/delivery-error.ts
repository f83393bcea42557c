/** Explains failed requests. The messages appear in alarms and logs, so they name no host, URL or credential. */
import { lookupBusy } from '../../base/system/host-lookup.js';
import { targetDenied } from '../../probes/dialer.js';

/** An error whose message may be shown as it is. */
export class DeliveryError extends Error {}

export const closedEarly = 'the connection was closed without a response';

/** How messages name the other end, and the settings that apply to it. */
export interface Peer {
  readonly name: string;
  /** The section of the settings that restricts its addresses. */
  readonly section: string;
  /** How to trust a private CA. */
  readonly caAdvice: string;
  /** Says what is denied even without settings. */
  readonly denialNote?: string;
}

export const extraCaAdvice = 'set NODE_EXTRA_CA_CERTS on the members';

export function notAllowed({ section, denialNote }: Peer): string {
  return `the "${section}" settings do not allow this address or port${denialNote ? ` (${denialNote})` : ''}`;
}

const causes: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'the connection was refused',
  ECONNRESET: closedEarly,
  ENOTFOUND: 'the host name was not found',
  EAI_AGAIN: 'the host name could not be resolved',
  [lookupBusy]: 'the host name could not be resolved in time',
};

/** Uses only the code of Node's errors, because their messages name the host. */
export function causeOf(error: unknown, peer: Peer): string {
  if (error instanceof DeliveryError) return error.message;
  const code =
    error instanceof Error && 'code' in error && typeof error.code === 'string' ? error.code : 'unknown error';
  if (code === targetDenied) return notAllowed(peer);
  if (/SELF_SIGNED|LEAF_SIGNATURE|UNABLE_TO_GET_ISSUER/.test(code))
    return `the ${peer.name}'s TLS certificate is not trusted (${code}): for a private CA, ${peer.caAdvice}`;
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return `the ${peer.name}'s TLS certificate is for another host (${code})`;
  if (/CERT|SIGNATURE|ISSUER/.test(code)) return `the ${peer.name}'s TLS certificate is not valid (${code})`;
  if (code === 'EPROTO' || code.startsWith('ERR_SSL_'))
    return `the TLS handshake failed (${code}): check that the ${peer.name} serves HTTPS on this port`;
  if (code.startsWith('HPE_')) return `the response is not valid HTTP (${code})`;
  return causes[code] ?? `the request failed (${code})`;
}
