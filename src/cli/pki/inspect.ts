/** What is to say of certificates in files: whose they are, until when, and what is wrong. */
import { createPrivateKey, type X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { readJoinFile } from '../../member/settings/join-file.js';
import { certificatesIn, dayOf, endOf, warnBeforeMs } from '../../net/tls/credentials.js';

export interface Inspected {
  readonly file: string;
  /** Names and addresses in it. */
  readonly names: readonly string[];
  readonly expires: string;
  /** Empty: nothing. */
  readonly problems: readonly string[];
}

/** @param trusted PEM of the CAs; undefined: nothing is said of who has signed */
export function inspect(file: string, trusted: string | undefined): Inspected {
  const { cert, key } = file.endsWith('.join')
    ? readJoinFile(file)
    : { cert: readFileSync(file, 'utf8'), key: undefined };
  const [own] = certificatesIn(cert, file);
  if (!own) throw new Error(`${file} has no certificate`);
  return {
    file,
    names: (own.subjectAltName ?? own.subject).split(', '),
    expires: new Date(endOf(own)).toISOString(),
    problems: [...timeProblems(own), ...signatureProblems(own, cert, trusted), ...keyProblems(own, key)],
  };
}

function timeProblems(certificate: X509Certificate): string[] {
  const now = Date.now();
  const end = endOf(certificate);
  if (end <= now) return [`has expired on ${dayOf(end)}: make a new one`];
  if (Date.parse(certificate.validFrom) > now) return ['is not valid yet: look at the clock'];
  return end - now < warnBeforeMs ? [`expires on ${dayOf(end)}: make a new one`] : [];
}

function signatureProblems(own: X509Certificate, chain: string, trusted: string | undefined): string[] {
  if (trusted === undefined) return [];
  const authorities = certificatesIn(trusted, 'CA');
  const between = certificatesIn(chain, 'chain').slice(1);
  let last = own;
  for (let steps = 0; steps <= between.length; steps++) {
    if (authorities.some((signer) => isSignedBy(last, signer))) return [];
    last = between.find((signer) => isSignedBy(last, signer)) ?? last;
  }
  return ['is not signed by a CA that ca.crt trusts: make a new one'];
}

function isSignedBy(certificate: X509Certificate, signer: X509Certificate): boolean {
  return certificate.checkIssued(signer) && certificate.verify(signer.publicKey);
}

function keyProblems(own: X509Certificate, key: string | undefined): string[] {
  return key === undefined || own.checkPrivateKey(createPrivateKey(key))
    ? []
    : ['its key belongs to another certificate'];
}
