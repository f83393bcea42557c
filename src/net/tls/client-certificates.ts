/** Tracks the certificates that clients present to this member, to warn of those that expire soon. */
import type { X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import { groupBy } from '../../base/collections/group-by.js';
import type { ClientCertificateFacts } from '../../base/conditions/credentials.js';
import { limits } from '../../base/limits.js';
import { wallNow } from '../../base/wall-clock.js';
import { expiryOf, pathToAuthority, presentedChain } from './certificate-path.js';
import type { Credentials } from './credentials.js';

const dayMs = 86_400_000;

/** A certificate's latest TLS handshake. */
export interface Handshake {
  readonly name: string;
  /** The earliest expiry among the certificate and its CAs. */
  readonly expiresAtMs: number;
  readonly connectedAtMs: number;
}

interface Use extends Handshake {
  readonly warnAtMs: number;
  connectedAtMs: number;
  /** When its last connection opened or closed. */
  usedAtMs: number;
  from: string;
  connections: number;
}

export class ClientCertificates {
  /** By fingerprint. */
  private readonly uses = new Map<string, Use>();

  constructor(private readonly credentials: Pick<Credentials, 'authorities'>) {}

  /**
   * Counts a certificate as in use until the socket closes. Only one that a trusted CA has signed counts: OpenSSL also
   * reports a forged certificate as merely expired.
   */
  note(certificate: X509Certificate, socket: Pick<Socket, 'once' | 'remoteAddress'>): void {
    const use = this.uses.get(certificate.fingerprint256) ?? this.add(certificate);
    if (!use) return;
    use.connectedAtMs = use.usedAtMs = wallNow();
    use.from = socket.remoteAddress?.replace(/^::ffff:/, '') ?? '';
    use.connections++;
    socket.once('close', () => {
      use.connections--;
      use.usedAtMs = wallNow();
    });
  }

  /** Returns the most urgent certificate of each name that has been used in its warning period, soonest first. */
  expiring(nowMs: number): ClientCertificateFacts[] {
    const due = [...this.uses.values()].filter((use) => isDue(use, nowMs));
    const byName = groupBy(
      due.sort((a, b) => a.expiresAtMs - b.expiresAtMs),
      ({ name }) => name,
    );
    return [...byName.values()]
      .slice(0, limits.reportedCredentials)
      .flatMap((uses) => uses.slice(0, 1))
      .map((use) => ({
        name: use.name,
        expiresAtMs: use.expiresAtMs,
        used: { from: use.from, atMs: lastUse(use, nowMs) },
      }));
  }

  /** Returns the names of the expiring certificates that no connection uses, and that may therefore have been renewed. */
  idleNames(nowMs: number): string[] {
    const idle = [...this.uses.values()].filter((use) => use.connections === 0 && isDue(use, nowMs));
    return [...new Set(idle.map(({ name }) => name))];
  }

  handshakesOf(names: readonly string[]): Handshake[] {
    const wanted = new Set(names);
    return [...this.uses.values()]
      .filter(({ name }) => wanted.has(name))
      .map(({ name, expiresAtMs, connectedAtMs }) => ({ name, expiresAtMs, connectedAtMs }));
  }

  /** Forgets each unused certificate after which a longer-lived one of the same name has connected, to any member. */
  forgetRenewed(handshakes: readonly Handshake[]): void {
    const byName = groupBy(handshakes, ({ name }) => name);
    for (const [fingerprint, use] of this.uses) {
      const replaces = (each: Handshake) =>
        each.expiresAtMs > use.expiresAtMs && each.connectedAtMs >= use.connectedAtMs;
      if (use.connections === 0 && byName.get(use.name)?.some(replaces)) this.uses.delete(fingerprint);
    }
  }

  /** Forgets the certificates that have been unused for a day. Beyond the limit, it keeps those that expire first. */
  forgetUnused(nowMs: number): void {
    const idle = [...this.uses].filter(([, use]) => use.connections === 0);
    let kept = 0;
    for (const [fingerprint, use] of idle.sort(([, a], [, b]) => a.expiresAtMs - b.expiresAtMs))
      if (nowMs - use.usedAtMs > dayMs || ++kept > limits.rememberedCredentials) this.uses.delete(fingerprint);
  }

  private add(certificate: X509Certificate): Use | undefined {
    const path = pathToAuthority(presentedChain(certificate), this.credentials.authorities);
    if (!path) return undefined;
    const expiresAtMs = Math.min(...path.map(expiryOf));
    const warnAtMs = expiresAtMs - warningPeriodMs(expiryOf(certificate) - Date.parse(certificate.validFrom));
    const name = nameOf(certificate).slice(0, limits.labelLength);
    const use = { name, expiresAtMs, warnAtMs, connectedAtMs: 0, usedAtMs: 0, from: '', connections: 0 };
    this.uses.set(certificate.fingerprint256, use);
    return use;
  }
}

/** A certificate for a day or less is renewed automatically: by SPIRE after half its life, by cert-manager after two thirds. */
function warningPeriodMs(lifetimeMs: number): number {
  // Issuers backdate certificates, so one for a day may be valid for longer.
  return lifetimeMs < 1.5 * dayMs ? lifetimeMs / 4 : limits.tokenWarningMs;
}

function lastUse({ connections, usedAtMs }: Use, nowMs: number): number {
  return connections > 0 ? nowMs : usedAtMs;
}

function isDue(use: Use, nowMs: number): boolean {
  return lastUse(use, nowMs) >= use.warnAtMs;
}

function nameOf({ subject = '', subjectAltName, serialNumber }: X509Certificate): string {
  return /^CN=(.+)$/m.exec(subject)?.[1] ?? subjectAltName ?? `serial number ${serialNumber}`;
}
