import type { X509Certificate } from 'node:crypto';

const maxIntermediates = 8;

/**
 * Returns the certificates from the first of `chain` up to a trusted CA, or undefined if none has signed it. Validity
 * periods are ignored. Of two CAs that have signed it, the one that expires later is chosen.
 */
export function pathToAuthority(
  [leaf, ...rest]: readonly X509Certificate[],
  authorities: readonly X509Certificate[],
): X509Certificate[] | undefined {
  const intermediates = rest.slice(0, maxIntermediates);
  const path: X509Certificate[] = [];
  for (let next = leaf; next; ) {
    const subject = next;
    const hasSigned = (issuer: X509Certificate) => subject.checkIssued(issuer) && subject.verify(issuer.publicKey);
    path.push(subject);
    const [authority] = authorities.filter(hasSigned).sort((a, b) => expiryOf(b) - expiryOf(a));
    if (authority) return [...path, authority];
    next = intermediates.find((each) => each.ca && !path.includes(each) && hasSigned(each));
  }
  return undefined;
}

/** Returns a peer's certificate, and those that it sent with it. */
export function presentedChain(certificate: X509Certificate): X509Certificate[] {
  const chain = [certificate];
  for (
    let next = certificate.issuerCertificate;
    next && chain.length <= maxIntermediates;
    next = next.issuerCertificate
  )
    chain.push(next);
  return chain;
}

export function expiryOf(certificate: X509Certificate): number {
  return Date.parse(certificate.validTo);
}
