/** Makes certificates. All of X.509 is the library's, all cryptography Node.js'. */
import 'reflect-metadata';
import { randomBytes, webcrypto, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import * as x509 from '@peculiar/x509';
import { certificateBlocks } from '../../net/tls/credentials.js';
import { clusterUri, memberUri } from '../../net/tls/member-names.js';

export interface KeyPair {
  /** PEM. Of a CA that follows another: with the certificate that the other one has signed for it. */
  readonly cert: string;
  readonly key: string;
}

const day = 86_400_000;
/** Clocks of other machines may be behind, by a whole time zone if they are set to local time. */
const earlierMs = 86_400_000;
const authorityDays = 3_650;
/** What all clients take: Apple's refuse more, https://support.apple.com/en-us/103769 */
export const longestDays = 825;

const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;
const serverAuth = x509.ExtendedKeyUsage.serverAuth;
const clientAuth = x509.ExtendedKeyUsage.clientAuth;
/** Every member can be called from its own machine. */
const ownMachine = ['localhost', '127.0.0.1', '::1'];

type Name = x509.JsonGeneralName;
type CryptoKey = webcrypto.CryptoKey;

/** A CA for one cluster. */
export async function makeAuthority(cluster: string): Promise<KeyPair> {
  const keys = await makeKeys();
  const cert = await x509.X509CertificateGenerator.createSelfSigned({
    ...lasting(authorityDays),
    name: [{ CN: [`Quorate CA of ${cluster}, ${randomBytes(3).toString('hex')}`] }],
    keys,
    extensions: await authorityExtensions(cluster, keys.publicKey),
  });
  return { cert: pemOf(cert), key: await keyText(keys.privateKey) };
}

/** The certificate of a new CA, signed by the old one: who trusts only the old one trusts the new one by this. */
export async function crossSign(successor: KeyPair, old: KeyPair, cluster: string): Promise<string> {
  const { subjectName, publicKey } = new x509.X509Certificate(successor.cert);
  const key = await publicKey.export();
  return issue(old, authorityDays, { subject: subjectName.toJSON(), key }, await authorityExtensions(cluster, key));
}

/** For a member, which calls others and is called. */
export function certifyMember(
  authority: KeyPair,
  cluster: string,
  member: string,
  hosts: readonly string[],
  days = longestDays,
): Promise<KeyPair> {
  const names = [...new Set([...hosts, ...ownMachine])].map(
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

/** For a program that calls members. */
export function certifyClient(authority: KeyPair, cluster: string, name: string, days = longestDays): Promise<KeyPair> {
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
  // With what leads from a new CA to the old one, while there are two.
  const [, ...between] = certificateBlocks(authority.cert);
  return { cert: [cert, ...between].join(''), key: await keyText(keys.privateKey) };
}

async function issue(
  authority: KeyPair,
  days: number,
  { subject, key }: { readonly subject: x509.JsonName; readonly key: CryptoKey },
  extensions: readonly x509.Extension[],
): Promise<string> {
  const issuer = new x509.X509Certificate(authority.cert);
  const { notBefore, notAfter, ...rest } = lasting(days);
  const cert = await x509.X509CertificateGenerator.create({
    ...rest,
    notBefore,
    // What outlives its CA is trusted no longer than that.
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

function lasting(days: number) {
  const now = Date.now();
  const serialNumber = randomBytes(16);
  // A positive number (RFC 5280 §4.1.2.2).
  serialNumber[0] = ((serialNumber[0] ?? 0) & 0x7f) | 0x40;
  return {
    serialNumber: serialNumber.toString('hex'),
    notBefore: new Date(now - earlierMs),
    notAfter: new Date(now + days * day),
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

/** Of the cluster that a CA is for. */
export function clusterOf(authority: string): string | undefined {
  const { subjectAltName = '' } = new X509Certificate(authority);
  return /^URI:spiffe:\/\/([A-Za-z0-9][A-Za-z0-9._-]*)$/.exec(subjectAltName)?.[1];
}
