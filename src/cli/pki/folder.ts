/**
 * The directory of a cluster's CA: its key, the trust bundle, root's first password and the list of invited members.
 * Running members do not need it.
 */

import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { limits } from '../../base/limits.js';
import { makeDirectorySync } from '../../base/system/make-directory.js';
import { replaceFile } from '../../base/system/replace-file.js';
import { readSecretFile } from '../../client/auth/secret-file.js';
import { rootHashFile } from '../../member/settings/starts-closed.js';
import { certificateBlocks } from '../../net/tls/credentials.js';
import { PasswordHasher } from '../../server/auth/password-hasher.js';
import { certifyClient, certifyMember, clusterOf, crossSign, type KeyPair, makeAuthority } from './authority.js';

/** A member for which a join file was created. */
export interface Invited {
  readonly name: string;
  /** "host:port" */
  readonly client: string;
}

export interface CertificatePaths {
  readonly cert: string;
  readonly key: string;
}

const trustedFile = 'ca.crt';
/**
 * Holds the CA certificate, the cross-signed certificate during a rotation, and the private key. One file lets them be
 * replaced atomically.
 */
const authorityFile = 'ca.key';
const invitedFile = 'invited.json';
const passwordFile = 'root.password';

export class CertificateFolder {
  constructor(readonly directory: string) {}

  file(name: string): string {
    return path.join(this.directory, name);
  }

  get exists(): boolean {
    return existsSync(this.file(authorityFile));
  }

  /** True during a CA rotation, while both the old and the new CA are trusted. */
  get isRotating(): boolean {
    return certificateBlocks(this.authority.cert).length > 1;
  }

  /** The PEM bundle of all CAs that members and clients should trust. */
  get trusted(): string {
    return this.read(trustedFile);
  }

  /** The CA that signs certificates. @throws Error if there is none, or it was not created by `quorate certs ca` */
  get authority(): KeyPair & { readonly cluster: string } {
    if (!this.exists)
      throw new Error(
        `no CA found in ${this.directory}: create one with "quorate certs ca", or specify its directory with --dir`,
      );
    const text = this.read(authorityFile);
    const [own, ...intermediates] = certificateBlocks(text);
    const key = /-----BEGIN PRIVATE KEY-----[^-]+-----END PRIVATE KEY-----/.exec(text)?.[0];
    const cluster = own && clusterOf(own);
    if (own === undefined || cluster === undefined || key === undefined)
      throw new Error(`${this.file(authorityFile)} was not created by "quorate certs ca"`);
    return { cert: [own, ...intermediates].join(''), key: `${key}\n`, cluster };
  }

  get invited(): readonly Invited[] {
    if (!existsSync(this.file(invitedFile))) return [];
    const list: unknown = JSON.parse(this.read(invitedFile));
    return Array.isArray(list) ? list.filter(isInvited) : [];
  }

  /** The files with root's first password and with its hash. Only the hash is for members. */
  get rootFiles(): { readonly password: string; readonly hash: string } {
    return { password: this.file(passwordFile), hash: this.file(rootHashFile) };
  }

  get rootHash(): string | undefined {
    return existsSync(this.rootFiles.hash) ? this.read(rootHashFile).trim() : undefined;
  }

  /**
   * Writes the hash of root's password, and a random password unless there is one: a cluster may be using that.
   * @throws Error if the existing password is unusable
   */
  async createRootPassword(): Promise<void> {
    const file = this.rootFiles.password;
    makeDirectorySync(this.directory, 0o700);
    if (!existsSync(file)) await this.write(passwordFile, `${randomBytes(18).toString('hex')}\n`);
    const { secret } = readSecretFile(file);
    if (secret.length > limits.passwordLength)
      throw new Error(`the password in ${file} must have at most ${limits.passwordLength} characters`);
    await this.write(rootHashFile, `${await new PasswordHasher().hash(secret)}\n`);
  }

  async createAuthority(cluster: string): Promise<void> {
    await this.createRootPassword();
    const { cert, key } = await makeAuthority(cluster);
    await this.write(trustedFile, cert);
    await this.write(authorityFile, cert + key);
  }

  /** Starts a rotation. A new CA signs from now on, and is cross-signed by the old one. */
  async startRotation(): Promise<void> {
    const old = this.authority;
    const successor = await makeAuthority(old.cluster);
    const intermediates = await crossSign(successor, old, old.cluster);
    // Write the trust bundle first, so that a rotation interrupted here can be restarted.
    await this.write(trustedFile, successor.cert + certificateBlocks(old.cert)[0]);
    await this.write(authorityFile, successor.cert + intermediates + successor.key);
  }

  /** Completes a rotation by removing the old CA from the trust bundle. */
  async finishRotation(): Promise<void> {
    const { cert, key } = this.authority;
    const own = certificateBlocks(cert)[0] ?? '';
    await this.write(trustedFile, own);
    await this.write(authorityFile, own + key);
  }

  async invite(member: Invited): Promise<void> {
    const others = this.invited.filter(({ name }) => name !== member.name);
    await this.write(invitedFile, `${JSON.stringify([...others, member], undefined, 2)}\n`);
  }

  /**
   * Writes a member's certificate and key where `tls: {}` expects them. @param hosts its host names and IP addresses
   */
  async addMember(name: string, hosts: readonly string[] = [], days?: number): Promise<CertificatePaths> {
    const { authority } = this;
    return this.writePair(name, await certifyMember(authority, authority.cluster, name, hosts, days));
  }

  async addClient(name: string, days?: number): Promise<CertificatePaths> {
    const { authority } = this;
    return this.writePair(`client-${name}`, await certifyClient(authority, authority.cluster, name, days));
  }

  private async writePair(name: string, { cert, key }: KeyPair): Promise<CertificatePaths> {
    await this.write(`${name}.key`, key);
    await this.write(`${name}.crt`, cert);
    return { cert: this.file(`${name}.crt`), key: this.file(`${name}.key`) };
  }

  /** Writes a file that only its owner can read. */
  private async write(name: string, text: string): Promise<void> {
    await replaceFile(this.file(name), text);
  }

  private read(name: string): string {
    return readFileSync(this.file(name), 'utf8');
  }
}

function isInvited(entry: unknown): entry is Invited {
  return (
    typeof entry === 'object' &&
    entry !== null &&
    'name' in entry &&
    'client' in entry &&
    typeof entry.name === 'string' &&
    typeof entry.client === 'string'
  );
}
