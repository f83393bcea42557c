/**
 * The ticket in a join file: a statement, signed with the CA's key, that one member may join. `quorate invite` does not
 * contact the cluster, so it cannot create a token. A member's own key cannot make or extend a ticket.
 */
import { createHash, sign, verify, X509Certificate } from 'node:crypto';
import { expiryOf, pathToAuthority } from './certificate-path.js';
import { certificatesIn } from './credentials.js';

export interface JoinClaims {
  readonly cluster: string;
  readonly name: string;
  readonly clientAddress: string;
  readonly peerAddress: string;
  readonly stayLearner: boolean;
  readonly issuedAtMs: number;
}

export interface JoinTicket extends JoinClaims {
  /** Names the ticket where a user's name would be. It reveals nothing that could be presented. */
  readonly label: string;
}

/** Also signed, so that no other signature of the CA can pass for a ticket. */
const prefix = 'qj_';

/** @param authority the CA's key and certificate; during a rotation, the cross-signed certificate follows */
export function signJoinTicket(claims: JoinClaims, authority: { readonly cert: string; readonly key: string }): string {
  const signed = prefix + Buffer.from(JSON.stringify(claims)).toString('base64url');
  const crossSigned = certificatesIn(authority.cert, 'CA').slice(1);
  const proofs = [sign('sha256', Buffer.from(signed), authority.key), ...crossSigned.map(({ raw }) => raw)];
  return [signed, ...proofs.map((proof) => proof.toString('base64url'))].join('.');
}

export function isJoinTicket(text: string): boolean {
  return text.startsWith(prefix);
}

/** Returns undefined unless one of these CAs has signed the ticket, or has cross-signed the CA that did. */
export function readJoinTicket(
  text: string,
  authorities: readonly X509Certificate[],
  nowMs: number,
): JoinTicket | undefined {
  const [signed = '', signature = '', crossSigned] = text.split('.');
  const hasSigned = ({ publicKey }: X509Certificate) =>
    // Keys of other types sign no tickets, and some make verify() throw.
    publicKey.asymmetricKeyType === 'ec' &&
    verify('sha256', Buffer.from(signed), publicKey, Buffer.from(signature, 'base64url'));
  try {
    const trusted = authorities.filter((each) => expiryOf(each) > nowMs);
    const successor = crossSigned ? new X509Certificate(Buffer.from(crossSigned, 'base64url')) : undefined;
    const isVouchedFor = successor?.ca && pathToAuthority([successor], trusted);
    if (!isJoinTicket(signed) || !(isVouchedFor ? [successor, ...trusted] : trusted).some(hasSigned)) return undefined;
    const claims = JSON.parse(Buffer.from(signed.slice(prefix.length), 'base64url').toString()) as JoinClaims;
    return { ...claims, label: `join-file:${createHash('sha256').update(signed).digest('hex').slice(0, 8)}` };
  } catch {
    return undefined;
  }
}
