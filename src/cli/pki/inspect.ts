/** Inspects certificate files for their names, expiry dates and problems. */
import { createPrivateKey, type X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { readJoinFile } from '../../member/settings/join-file.js';
import { expiryOf } from '../../net/tls/certificate-path.js';
import { certificatesIn, dayOf, warnBeforeMs } from '../../net/tls/credentials.js';

export interface Inspected {
  readonly file: string;
  /** The host names and addresses in the certificate. */
  readonly names: readonly string[];
  readonly expires: string;
  /** Empty if the certificate has no problems. */
  readonly problems: readonly string[];
}

/** @param trusted the PEM bundle of trusted CAs; if undefined, the signature is not checked */
export function inspect(file: string, trusted: string | undefined): Inspected {
  const { cert, key } = file.endsWith('.join')
    ? readJoinFile(file)
    : { cert: readFileSync(file, 'utf8'), key: undefined };
  const [own] = certificatesIn(cert, file);
  if (!own) throw new Error(`${file} contains no certificate`);
  return {
    file,
    names: (own.subjectAltName ?? own.subject).split(', '),
    expires: new Date(expiryOf(own)).toISOString(),
    problems: [...timeProblems(own), ...signatureProblems(own, cert, trusted), ...keyProblems(own, key)],
  };
}

function timeProblems(certificate: X509Certificate): string[] {
  const now = Date.now();
  const end = expiryOf(certificate);
  if (end <= now) return [`expired on ${dayOf(end)}: issue a new certificate`];
  if (Date.parse(certificate.validFrom) > now) return ['is not valid yet: check the system clock'];
  return end - now < warnBeforeMs ? [`expires on ${dayOf(end)}: issue a new certificate`] : [];
}

function signatureProblems(own: X509Certificate, chain: string, trusted: string | undefined): string[] {
  if (trusted === undefined) return [];
  const authorities = certificatesIn(trusted, 'CA');
  const intermediates = certificatesIn(chain, 'chain').slice(1);
  let last = own;
  for (let steps = 0; steps <= intermediates.length; steps++) {
    if (authorities.some((signer) => isSignedBy(last, signer))) return [];
    last = intermediates.find((signer) => isSignedBy(last, signer)) ?? last;
  }
  return ['is not signed by a CA in ca.crt: issue a new certificate'];
}

function isSignedBy(certificate: X509Certificate, signer: X509Certificate): boolean {
  return certificate.checkIssued(signer) && certificate.verify(signer.publicKey);
}

function keyProblems(own: X509Certificate, key: string | undefined): string[] {
  return key === undefined || own.checkPrivateKey(createPrivateKey(key))
    ? []
    : ['the private key does not match the certificate'];
}
