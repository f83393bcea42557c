/** The certificate of a member, its key and the CAs that it trusts: read again when their files change, for connections from then on. */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import { ExitCode, FatalError } from '../../base/errors.js';
import type { Log } from '../../base/log.js';

/** As PEM. */
export interface CredentialTexts {
  /** With the certificates between it and the CA, if there are any. */
  readonly cert: string;
  readonly key: string;
  /** One or more. */
  readonly ca: string;
}

export interface CredentialSource {
  /** @throws Error with a sentence that names the file and what to do */
  read(): CredentialTexts;
  /** What makes a new certificate, as a sentence goes on after "make a new one". */
  readonly renewal: string;
}

const lookEveryMs = 5_000;
const day = 86_400_000;
/** From so long before its end a certificate is complained of. */
export const warnBeforeMs = 30 * day;

/** Each with its end, milliseconds since 1970. */
export type CertificateEnds = Readonly<Record<'member' | 'ca', number>>;

export class Credentials {
  private readonly listeners: (() => void)[] = [];
  private readonly timer: NodeJS.Timeout;
  private warnedAt = Number.NEGATIVE_INFINITY;
  private problem: string | undefined;

  private constructor(
    private readonly source: CredentialSource,
    private readonly log: Log,
    private texts: CredentialTexts,
    private lasting: CertificateEnds,
  ) {
    this.warnOfEnd();
    this.timer = setInterval(() => this.look(), lookEveryMs);
    this.timer.unref();
  }

  /** @throws FatalError SETTINGS */
  static open(source: CredentialSource, log: Log): Credentials {
    try {
      const texts = source.read();
      return new Credentials(source, log, texts, endsOf(texts));
    } catch (error) {
      throw new FatalError(sentenceOf(error), ExitCode.SETTINGS, { cause: error });
    }
  }

  get current(): CredentialTexts {
    return this.texts;
  }

  get ends(): CertificateEnds {
    return this.lasting;
  }

  onChange(listener: () => void): void {
    this.listeners.push(listener);
  }

  close(): void {
    clearInterval(this.timer);
  }

  /** Looks whether there are new files. Those that do not fit together may be half of a change: the old ones go on. */
  look(): void {
    this.warnOfEnd();
    try {
      const texts = this.source.read();
      const { cert, key, ca } = this.texts;
      if (texts.cert !== cert || texts.key !== key || texts.ca !== ca) this.take(texts);
      this.problem = undefined;
    } catch (error) {
      const problem = sentenceOf(error);
      if (problem !== this.problem) this.log.warn({}, `${problem}; the certificate that was read before is still used`);
      this.problem = problem;
    }
  }

  private take(texts: CredentialTexts): void {
    this.lasting = endsOf(texts);
    this.texts = texts;
    this.warnedAt = Number.NEGATIVE_INFINITY;
    for (const listener of this.listeners) listener();
    this.log.info({}, `new certificate, valid until ${dayOf(this.lasting.member)}: new connections use it`);
    this.warnOfEnd();
  }

  private warnOfEnd(): void {
    const now = Date.now();
    if (now - this.warnedAt < day) return;
    for (const [whose, end] of Object.entries(this.lasting)) {
      if (end - now > warnBeforeMs) continue;
      this.warnedAt = now;
      const what = whose === 'ca' ? 'the certificate of the CA' : 'the certificate of this member';
      const ends = end <= now ? `has expired on ${dayOf(end)}, so nobody trusts it` : `expires on ${dayOf(end)}`;
      const how = whose === 'ca' ? 'replace the CA: quorate certs rotate-ca' : `make a new one: ${this.source.renewal}`;
      this.log.warn({ expires: new Date(end).toISOString() }, `${what} ${ends}; ${how}`);
    }
  }
}

/** @throws Error when they do not fit together, or OpenSSL takes them for no connection */
function endsOf(texts: CredentialTexts): CertificateEnds {
  const { cert, key, ca } = texts;
  const own = certificatesIn(cert, 'certificate')[0];
  if (!own?.checkPrivateKey(createPrivateKey(key))) throw new Error('the key does not belong to the certificate');
  createSecureContext(texts);
  const authorities = certificatesIn(ca, 'CA').map(endOf);
  // Beside one that ends there may be its successor.
  return { member: endOf(own), ca: Math.max(...authorities) };
}

/** The certificates of a PEM text, each as such a text. */
export function certificateBlocks(pem: string): string[] {
  return (pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []).map((block) => `${block}\n`);
}

/** @throws Error when there is none */
export function certificatesIn(pem: string, what: string): X509Certificate[] {
  const blocks = certificateBlocks(pem);
  if (blocks.length === 0) throw new Error(`the ${what} is no certificate in PEM form`);
  return blocks.map((block) => new X509Certificate(block));
}

export function endOf(certificate: X509Certificate): number {
  return Date.parse(certificate.validTo);
}

export function dayOf(time: number): string {
  return new Date(time).toISOString().slice(0, 10);
}

function sentenceOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
