/** How a client encrypts: what its options say, or else files that the environment names. */
import { readFileSync } from 'node:fs';
import { createSecureContext, type SecureContext } from 'node:tls';
import { QuorateError } from '../base/errors.js';
import { wrong } from './checks.js';

/** PEM, as the files hold it. */
export interface TlsOptions {
  /** The CAs whose members are trusted; by default those that Node.js trusts. */
  readonly ca?: string | Uint8Array | undefined;
  /** A certificate of the program's own, where members ask for one, and its key. */
  readonly cert?: string | Uint8Array | undefined;
  readonly key?: string | Uint8Array | undefined;
}

/** Variables of the environment that name files. */
export const tlsVariables = { ca: 'QUORATE_CACERT', cert: 'QUORATE_CERT', key: 'QUORATE_KEY' } as const;

/** @throws QuorateError INVALID_FIELD when a file cannot be read */
export function tlsFromEnvironment(environment: NodeJS.ProcessEnv): TlsOptions {
  const read = (name: string): Buffer | undefined => {
    const file = environment[name];
    return file ? readPem(file, name) : undefined;
  };
  return { ca: read(tlsVariables.ca), cert: read(tlsVariables.cert), key: read(tlsVariables.key) };
}

/** @throws QuorateError INVALID_FIELD */
export function readPem(file: string, name: string): Buffer {
  try {
    return readFileSync(file);
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    throw new QuorateError('INVALID_FIELD', `${name} names ${file}, which cannot be read: ${why}`);
  }
}

/**
 * @param tls undefined: nothing is encrypted
 * @throws QuorateError INVALID_FIELD for what is no certificate or no key
 */
export function secureContext(tls: TlsOptions | undefined): SecureContext | undefined {
  if (tls === undefined) return undefined;
  if (typeof tls !== 'object' || tls === null) throw wrong('tls', 'an object with ca, cert and key', tls);
  if ((tls.cert === undefined) !== (tls.key === undefined))
    throw new QuorateError('INVALID_FIELD', 'tls needs both cert and key, or neither');
  try {
    return createSecureContext({ ca: pem(tls.ca), key: pem(tls.key), cert: pem(tls.cert) });
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    throw new QuorateError('INVALID_FIELD', `tls holds something else than certificates and a key in PEM form: ${why}`);
  }
}

/** Of "host:port", without the brackets of IPv6. */
export function hostOf(address: string): string {
  return address.slice(0, address.lastIndexOf(':')).replace(/^\[|\]$/g, '');
}

export function pem(text: string | Uint8Array | undefined): Buffer | undefined {
  return text === undefined ? undefined : Buffer.from(text);
}
