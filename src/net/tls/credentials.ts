/**
 * A member's certificate, private key and trusted CAs. They are reloaded when their files change, and apply to new
 * connections.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import { ExitCode, FatalError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import type { Log } from '../../base/log.js';
import { errorMessage } from '../../base/thrown.js';
import { expiryOf, pathToAuthority } from './certificate-path.js';

/** PEM-encoded credentials. */
export interface CredentialTexts {
  /** The certificate, followed by any intermediate certificates. */
  readonly cert: string;
  readonly key: string;
  /** One or more CA certificates. */
  readonly ca: string;
}

export interface CredentialSource {
  /** @throws Error with a message that names the file and the fix */
  read(): CredentialTexts;
  /** The command that renews the certificate, for use in messages. */
  readonly renewal: string;
}

const reloadIntervalMs = 5_000;
const day = 86_400_000;
/** How long before a certificate expires the member starts to warn. */
export const warnBeforeMs = limits.certificateWarningMs;

/** Expiry times, as Unix time in milliseconds. */
export type CertificateExpiry = Readonly<Record<'member' | 'ca', number>>;

export class Credentials {
  private readonly listeners: (() => void)[] = [];
  private readonly timer: NodeJS.Timeout;
  private warnedAt = Number.NEGATIVE_INFINITY;
  private problem: string | undefined;
  private parsedAuthorities: readonly X509Certificate[] | undefined;

  private constructor(
    private readonly source: CredentialSource,
    private readonly log: Log,
    private texts: CredentialTexts,
    private expiry: CertificateExpiry,
  ) {
    this.warnOfExpiry();
    this.timer = setInterval(() => this.reload(), reloadIntervalMs);
    this.timer.unref();
  }

  /** @throws FatalError SETTINGS */
  static open(source: CredentialSource, log: Log): Credentials {
    try {
      const texts = source.read();
      return new Credentials(source, log, texts, validateCredentials(texts));
    } catch (error) {
      throw new FatalError(errorMessage(error), ExitCode.SETTINGS, { cause: error });
    }
  }

  get current(): CredentialTexts {
    return this.texts;
  }

  get expiresAt(): CertificateExpiry {
    return this.expiry;
  }

  get authorities(): readonly X509Certificate[] {
    this.parsedAuthorities ??= certificatesIn(this.texts.ca, 'CA');
    return this.parsedAuthorities;
  }

  onChange(listener: () => void): void {
    this.listeners.push(listener);
  }

  close(): void {
    clearInterval(this.timer);
  }

  /**
   * Reloads the files if they have changed. A mismatched set may be a rotation in progress, so the old credentials stay
   * in use.
   */
  reload(): void {
    this.warnOfExpiry();
    try {
      const texts = this.source.read();
      const { cert, key, ca } = this.texts;
      if (texts.cert !== cert || texts.key !== key || texts.ca !== ca) this.install(texts);
      this.problem = undefined;
    } catch (error) {
      const problem = errorMessage(error);
      if (problem !== this.problem) this.log.warn({}, `${problem}; still using the previously loaded certificate`);
      this.problem = problem;
    }
  }

  private install(texts: CredentialTexts): void {
    this.expiry = validateCredentials(texts);
    this.texts = texts;
    this.parsedAuthorities = undefined;
    this.warnedAt = Number.NEGATIVE_INFINITY;
    for (const listener of this.listeners) listener();
    this.log.info(
      {},
      `loaded a new certificate, valid until ${dayOf(this.expiry.member)}; it applies to new connections`,
    );
    this.warnOfExpiry();
  }

  private warnOfExpiry(): void {
    const now = Date.now();
    if (now - this.warnedAt < day) return;
    for (const [whose, end] of Object.entries(this.expiry)) {
      if (end - now > warnBeforeMs) continue;
      this.warnedAt = now;
      const what = whose === 'ca' ? 'the CA certificate' : "this member's certificate";
      const expiresAt = end <= now ? `expired on ${dayOf(end)} and is no longer trusted` : `expires on ${dayOf(end)}`;
      const how = whose === 'ca' ? 'rotate the CA: quorate certs rotate-ca' : `renew it: ${this.source.renewal}`;
      this.log.warn({ expires: new Date(end).toISOString() }, `${what} ${expiresAt}; ${how}`);
    }
  }
}

/** @throws Error if the key does not match the certificate, or if OpenSSL rejects the credentials */
function validateCredentials(texts: CredentialTexts): CertificateExpiry {
  const { cert, key, ca } = texts;
  const chain = certificatesIn(cert, 'certificate');
  const [own] = chain;
  if (!own?.checkPrivateKey(createPrivateKey(key))) throw new Error('the private key does not match the certificate');
  createSecureContext(texts);
  const authorities = certificatesIn(ca, 'CA');
  // The bundle may hold other CAs, such as the next one of a rotation. They do not extend this certificate's life.
  const issuers = pathToAuthority(chain, authorities)?.slice(1);
  const caEnd = issuers ? Math.min(...issuers.map(expiryOf)) : Math.max(...authorities.map(expiryOf));
  return { member: expiryOf(own), ca: caEnd };
}

/** Splits a PEM bundle into one PEM string per certificate. */
export function certificateBlocks(pem: string): string[] {
  return (pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []).map((block) => `${block}\n`);
}

/** @throws Error if the text contains no certificate */
export function certificatesIn(pem: string, what: string): X509Certificate[] {
  const blocks = certificateBlocks(pem);
  if (blocks.length === 0) throw new Error(`the ${what} is not a PEM-encoded certificate`);
  return blocks.map((block) => new X509Certificate(block));
}

export function dayOf(time: number): string {
  return new Date(time).toISOString().slice(0, 10);
}
