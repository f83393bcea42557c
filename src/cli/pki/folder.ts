/** The folder of a cluster's CA: its key, what members and programs are to trust, and who was invited. No running member needs it. */
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { replaceFile } from '../../base/replace-file.js';
import { certificateBlocks } from '../../net/tls/credentials.js';
import { certifyClient, certifyMember, clusterOf, crossSign, type KeyPair, makeAuthority } from './authority.js';

/** A member that a join file was made for. */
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
/** What signs, in one file, so that it changes at once: the CA's certificate, one that leads to the CA before while both are trusted, and the key. */
const authorityFile = 'ca.key';
const invitedFile = 'invited.json';

export class CertificateFolder {
  constructor(readonly directory: string) {}

  file(name: string): string {
    return path.join(this.directory, name);
  }

  get exists(): boolean {
    return existsSync(this.file(authorityFile));
  }

  /** Both the old and the new CA are trusted. */
  get isChanging(): boolean {
    return certificateBlocks(this.authority.cert).length > 1;
  }

  /** PEM of all CAs that members and programs are to trust. */
  get trusted(): string {
    return this.read(trustedFile);
  }

  /** Signs. @throws Error when there is none, or it is not one of ours */
  get authority(): KeyPair & { readonly cluster: string } {
    if (!this.exists)
      throw new Error(
        `there is no CA in ${this.directory}: make one with "quorate certs ca", or name its folder with --dir`,
      );
    const text = this.read(authorityFile);
    const [own, ...between] = certificateBlocks(text);
    const key = /-----BEGIN PRIVATE KEY-----[^-]+-----END PRIVATE KEY-----/.exec(text)?.[0];
    const cluster = own && clusterOf(own);
    if (own === undefined || cluster === undefined || key === undefined)
      throw new Error(`${this.file(authorityFile)} is not of a CA that "quorate certs ca" has made`);
    return { cert: [own, ...between].join(''), key: `${key}\n`, cluster };
  }

  get invited(): readonly Invited[] {
    if (!existsSync(this.file(invitedFile))) return [];
    const list: unknown = JSON.parse(this.read(invitedFile));
    return Array.isArray(list) ? list.filter(isInvited) : [];
  }

  async found(cluster: string): Promise<void> {
    mkdirSync(this.directory, { recursive: true, mode: 0o700 });
    const { cert, key } = await makeAuthority(cluster);
    await this.write(trustedFile, cert);
    await this.write(authorityFile, cert + key);
  }

  /** From now on a new CA signs; whoever trusts the old one trusts it, too. */
  async beginChange(): Promise<void> {
    const old = this.authority;
    const successor = await makeAuthority(old.cluster);
    const between = await crossSign(successor, old, old.cluster);
    // First whom to trust: a change that is interrupted here can be begun again.
    await this.write(trustedFile, successor.cert + certificateBlocks(old.cert)[0]);
    await this.write(authorityFile, successor.cert + between + successor.key);
  }

  /** The old CA is trusted no more. */
  async endChange(): Promise<void> {
    const { cert, key } = this.authority;
    const own = certificateBlocks(cert)[0] ?? '';
    await this.write(trustedFile, own);
    await this.write(authorityFile, own + key);
  }

  async invite(member: Invited): Promise<void> {
    const others = this.invited.filter(({ name }) => name !== member.name);
    await this.write(invitedFile, `${JSON.stringify([...others, member], undefined, 2)}\n`);
  }

  /** Makes the files of a member's certificate, where `tls: {}` looks for them. @param hosts by which it is called */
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

  /** Only its owner may read it. */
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
