/** The cryptography for secrets. The formats are described in docs/internals/storage.md. */
import { createCipheriv, createDecipheriv, createHmac, hkdfSync, randomBytes } from 'node:crypto';
import { asBuffer } from '../../base/bytes.js';
import {
  type DataKeyName,
  ENCRYPTED_PREFIX,
  KEYED_HASH,
  looksEncrypted,
  type MasterKeyId,
  type WrappedKey,
} from '../../core/model/secret.js';

export const keyBytes = 32;
const nonceBytes = 12;
const authTagLength = 16;
/** Size of the ciphertext header: the magic prefix and the data key number. */
const headBytes = ENCRYPTED_PREFIX.length + 4;
/** Values are padded to a multiple of this size, so that the ciphertext does not reveal a password's length. */
const blockBytes = 32;

export function newKey(): Buffer {
  return randomBytes(keyBytes);
}

export class MasterKey {
  readonly id: MasterKeyId;
  readonly #wrapping: Buffer;

  constructor(name: string, key: Buffer) {
    this.id = { name, fingerprint: derive(key, 'fingerprint').toString('hex', 0, 8) };
    this.#wrapping = derive(key, 'wrap');
  }

  wrap({ namespace, number }: DataKeyName, key: Buffer): WrappedKey {
    const wrapped = encrypt(this.#wrapping, `${namespace}/${number}`, key).toString('base64');
    return { namespace, number, master: this.id, wrapped };
  }

  /** Returns undefined if the data key was not wrapped by this master key under that name. */
  unwrap({ namespace, number, wrapped }: WrappedKey): Buffer | undefined {
    return decrypt(this.#wrapping, `${namespace}/${number}`, Buffer.from(wrapped, 'base64'));
  }
}

export class DataKey {
  /** Not from the buffer pool, because a cached key would keep a whole slab alive. */
  private readonly head = Buffer.alloc(headBytes);
  readonly #sealing: Buffer;
  readonly #hashing: Buffer;

  constructor(number: number, key: Buffer) {
    this.head.set(ENCRYPTED_PREFIX);
    this.head.writeUInt32BE(number, ENCRYPTED_PREFIX.length);
    this.#sealing = derive(key, 'seal');
    this.#hashing = derive(key, 'hash');
  }

  /** @param document `namespace/key`; the ciphertext and the hash are bound to this name */
  seal(document: string, value: Uint8Array): { value: Buffer; sha256: string } {
    const padding = blockBytes - (value.length % blockBytes);
    const padded = Buffer.concat([value, Buffer.alloc(padding, padding)]);
    return {
      value: Buffer.concat([this.head, encrypt(this.#sealing, document, padded)]),
      sha256: KEYED_HASH + createHmac('sha256', this.#hashing).update(`${document}\0`).update(value).digest('hex'),
    };
  }

  /** Returns undefined if the value was not encrypted by this key for that document. */
  open(document: string, sealed: Uint8Array): Buffer | undefined {
    const padded = decrypt(this.#sealing, document, sealed.subarray(headBytes));
    return padded?.subarray(0, -padded.readUInt8(padded.length - 1));
  }
}

/** Returns the number of the data key that encrypted these bytes, or 0 if they are not encrypted. */
export function keyNumberOf(sealed: Uint8Array): number {
  return looksEncrypted(sealed) && sealed.length >= headBytes
    ? asBuffer(sealed).readUInt32BE(ENCRYPTED_PREFIX.length)
    : 0;
}

function derive(key: Buffer, purpose: string): Buffer {
  return Buffer.from(hkdfSync('sha256', key, '', `quorate ${purpose}`, keyBytes));
}

function encrypt(key: Buffer, boundTo: string, plain: Uint8Array): Buffer {
  const nonce = randomBytes(nonceBytes);
  const cipher = createCipheriv('aes-256-gcm', key, nonce, { authTagLength }).setAAD(Buffer.from(boundTo));
  return Buffer.concat([nonce, cipher.update(plain), cipher.final(), cipher.getAuthTag()]);
}

function decrypt(key: Buffer, boundTo: string, bytes: Uint8Array): Buffer | undefined {
  if (bytes.length < nonceBytes + authTagLength) return undefined;
  const cipher = createDecipheriv('aes-256-gcm', key, bytes.subarray(0, nonceBytes), { authTagLength });
  cipher.setAAD(Buffer.from(boundTo)).setAuthTag(bytes.subarray(-authTagLength));
  try {
    return Buffer.concat([cipher.update(bytes.subarray(nonceBytes, -authTagLength)), cipher.final()]);
  } catch {
    return undefined;
  }
}
