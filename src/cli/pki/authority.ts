/** Issues certificates. The X.509 library does the encoding, and Node.js does the cryptography. */
import 'reflect-metadata';
import { randomBytes, webcrypto, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import * as x509 from '@peculiar/x509';
import { certificateBlocks } from '../../net/tls/credentials.js';
import { clusterUri, memberUri } from '../../net/tls/member-names.js';

export interface KeyPair {
  /** PEM. During a CA rotation, the new CA's certificate is followed by its cross-signed certificate. */
  readonly cert: string;
  readonly key: string;
}

const day = 86_400_000;
/** Certificates are backdated by a day, because a host whose clock is set to local time can be hours behind. */
const backdateMs = 86_400_000;
const authorityDays = 3_650;
/** The longest validity that all clients accept. Apple rejects longer ones: https://support.apple.com/en-us/103769 */
export const maxValidityDays = 825;

const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;
const serverAuth = x509.ExtendedKeyUsage.serverAuth;
const clientAuth = x509.ExtendedKeyUsage.clientAuth;
/** Included in every member certificate, so that local clients can always connect. */
const loopbackHosts = ['localhost', '127.0.0.1', '::1'];

type Name = x509.JsonGeneralName;
type CryptoKey = webcrypto.CryptoKey;

/** Creates the CA of a cluster. */
export async function makeAuthority(cluster: string): Promise<KeyPair> {
  const keys = await makeKeys();
  const cert = await x509.X509CertificateGenerator.createSelfSigned({
    ...validity(authorityDays),
    name: [{ CN: [`Quorate CA of ${cluster}, ${randomBytes(3).toString('hex')}`] }],
    keys,
    extensions: await authorityExtensions(cluster, keys.publicKey),
  });
  return { cert: pemOf(cert), key: await keyText(keys.privateKey) };
}

/** Cross-signs a new CA with the old one, so that anyone who trusts only the old CA also trusts the new one. */
export async function crossSign(successor: KeyPair, old: KeyPair, cluster: string): Promise<string> {
  const { subjectName, publicKey } = new x509.X509Certificate(successor.cert);
  const key = await publicKey.export();
  return issue(old, authorityDays, { subject: subjectName.toJSON(), key }, await authorityExtensions(cluster, key));
}

/** Issues a member certificate, valid for both server and client authentication. */
export function certifyMember(
  authority: KeyPair,
  cluster: string,
  member: string,
  hosts: readonly string[],
  days = maxValidityDays,
): Promise<KeyPair> {
  const names = [...new Set([...hosts, ...loopbackHosts])].map(
    (host): Name => ({ type: isIP(host) ? 'ip' : 'dns', value: host }),
  );
  return certify(
    authority,
    member,
    days,
    [serverAuth, clientAuth],
    [{ type: 'url', value: memberUri(cluster, member) }, ...names],
  );
}

/** Issues a client certificate. */
export function certifyClient(
  authority: KeyPair,
  cluster: string,
  name: string,
  days = maxValidityDays,
): Promise<KeyPair> {
  return certify(
    authority,
    name,
    days,
    [clientAuth],
    [{ type: 'url', value: `${clusterUri(cluster)}/client/${name}` }],
  );
}

async function certify(
  authority: KeyPair,
  name: string,
  days: number,
  purposes: readonly string[],
  names: readonly Name[],
): Promise<KeyPair> {
  const keys = await makeKeys();
  const cert = await issue(authority, days, { subject: [{ CN: [name] }], key: keys.publicKey }, [
    new x509.BasicConstraintsExtension(false, undefined, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
    new x509.ExtendedKeyUsageExtension([...purposes]),
    new x509.SubjectAlternativeNameExtension([...names]),
    await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
  ]);
  // During a CA rotation, append the cross-signed certificate that chains the new CA to the old one.
  const [, ...intermediates] = certificateBlocks(authority.cert);
  return { cert: [cert, ...intermediates].join(''), key: await keyText(keys.privateKey) };
}

async function issue(
  authority: KeyPair,
  days: number,
  { subject, key }: { readonly subject: x509.JsonName; readonly key: CryptoKey },
  extensions: readonly x509.Extension[],
): Promise<string> {
  const issuer = new x509.X509Certificate(authority.cert);
  const { notBefore, notAfter, ...rest } = validity(days);
  const cert = await x509.X509CertificateGenerator.create({
    ...rest,
    notBefore,
    // A certificate cannot be trusted for longer than its CA, so cap its expiry.
    notAfter: notAfter < issuer.notAfter ? notAfter : issuer.notAfter,
    subject,
    issuer: issuer.subjectName.toJSON(),
    publicKey: key,
    signingKey: await signingKey(authority.key),
    extensions: [...extensions, await x509.AuthorityKeyIdentifierExtension.create(await issuer.publicKey.export())],
  });
  return pemOf(cert);
}

async function authorityExtensions(cluster: string, key: CryptoKey): Promise<x509.Extension[]> {
  return [
    new x509.BasicConstraintsExtension(true, undefined, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
    new x509.SubjectAlternativeNameExtension([{ type: 'url', value: clusterUri(cluster) }]),
    await x509.SubjectKeyIdentifierExtension.create(key),
  ];
}

function validity(days: number) {
  const now = Date.now();
  const serialNumber = randomBytes(16);
  // The serial number must be positive (RFC 5280 §4.1.2.2).
  serialNumber[0] = ((serialNumber[0] ?? 0) & 0x7f) | 0x40;
  const start = now - backdateMs;
  const end = now + days * day;
  // Apple's limit counts the backdating, and the validity period includes its last second (RFC 5280 §4.1.2.5).
  const appleLimit = start + maxValidityDays * day - 1_000;
  return {
    serialNumber: serialNumber.toString('hex'),
    notBefore: new Date(start),
    notAfter: new Date(days <= maxValidityDays ? Math.min(end, appleLimit) : end),
    signingAlgorithm: algorithm,
  };
}

function makeKeys(): Promise<webcrypto.CryptoKeyPair> {
  return webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
}

function signingKey(pem: string): Promise<CryptoKey> {
  return webcrypto.subtle.importKey('pkcs8', x509.PemConverter.decodeFirst(pem), algorithm, false, ['sign']);
}

async function keyText(key: CryptoKey): Promise<string> {
  return `${x509.PemConverter.encode(await webcrypto.subtle.exportKey('pkcs8', key), 'PRIVATE KEY')}\n`;
}

function pemOf(certificate: x509.X509Certificate): string {
  return `${certificate.toString('pem')}\n`;
}

/** Returns the name of the cluster that a CA certificate belongs to. */
export function clusterOf(authority: string): string | undefined {
  const { subjectAltName = '' } = new X509Certificate(authority);
  return /^URI:spiffe:\/\/([A-Za-z0-9][A-Za-z0-9._-]*)$/.exec(subjectAltName)?.[1];
}
