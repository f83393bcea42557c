/** Verifies the JWTs of workloads, each of them once. This writes nothing to the log. */

import { Serial } from '../../base/async/serial.js';
import { type DecodedJwt, decodeJwt } from '../../base/auth/jwt.js';
import { tokenHash } from '../../base/auth/token-secret.js';
import { RecentMap } from '../../base/collections/recent-map.js';
import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { wallNow } from '../../base/wall-clock.js';
import type { JwtTrust } from '../../core/machine/auth/table.js';
import { type Issuer, keysOf, type PublicKey } from '../../core/model/issuer.js';
import type { Session } from './sessions.js';
import { ExpiredRuleError, expiredJwt, invalidJwt, isSameKey, issuersFor, unknownKey, Workload } from './workload.js';

export interface KnownIssuers {
  /** Returns the issuers and rules in this member's local state. */
  trust(): JwtTrust;
  /** Resolves once this member has applied all previously acknowledged writes, or after a timeout. */
  catchUp(): Promise<void>;
  /** Resolves once the issuer's keys are up to date, or sooner if it is slow or was asked recently. */
  refreshForUnknownKey(issuer: Issuer): Promise<void>;
}

/** Only asymmetric algorithms: with HMAC, a public key could serve as the secret. */
const algorithms = ['RS', 'PS', 'ES'].flatMap((kind) => [256, 384, 512].map((bits) => kind + bits));
algorithms.push('EdDSA', 'Ed25519');

const oversized = invalidJwt(`is longer than ${limits.jwtLength} characters`);
const malformed = invalidJwt('is malformed');
const unsigned = invalidJwt('must be signed with an RSA, ECDSA or Ed25519 key');
const endless = invalidJwt('has no expiry');
const early = invalidJwt('is not valid yet');
const overloaded = new QuorateError('OVERLOADED', 'too many JWTs are waiting to be verified');

/** The verifications in progress for one client address. */
interface Share {
  size: number;
  /** Only the first of them is in `Jwts.signatures`, so that addresses take turns. */
  readonly signatures: Serial;
}

export class Jwts {
  /** JWTs that matched a rule, by their hash. */
  private readonly verified = new RecentMap<string, Workload>(limits.cachedJwts);
  private readonly pending = new Map<string, Promise<Session>>();
  private readonly shares = new Map<string, Share>();
  /** Signatures are verified one at a time, because the thread pool also writes the log. */
  private readonly signatures = new Serial();

  constructor(private readonly issuers: KnownIssuers) {}

  /** Returns the session of a JWT that was verified earlier and is still valid. */
  cached(hash: string): Session | undefined {
    const workload = this.verified.get(hash);
    const session = workload && this.sessionOf(workload);
    return session instanceof QuorateError ? undefined : session;
  }

  /** @throws QuorateError INVALID_TOKEN, OVERLOADED */
  async check(jwt: string, address: string): Promise<Session> {
    const decoded = checkForm(jwt);
    const hash = tokenHash(jwt);
    const known = this.cached(hash) ?? this.pending.get(hash);
    if (known !== undefined) return known;
    const share = this.shares.get(address) ?? { size: 0, signatures: new Serial() };
    if (share.size >= limits.waitingJwtsPerAddress || this.pending.size >= limits.waitingJwts) throw overloaded;
    this.shares.set(address, share);
    share.size++;
    const checked = this.verify(jwt, decoded, share)
      .then((session) => {
        if (session.workload) this.verified.set(hash, session.workload);
        return session;
      })
      .finally(() => {
        this.pending.delete(hash);
        if (--share.size === 0) this.shares.delete(address);
      });
    this.pending.set(hash, checked);
    return checked;
  }

  private async verify(jwt: string, { header, claims }: DecodedJwt, share: Share): Promise<Session> {
    const issuers = () => this.upToDate(() => issuersFor(claims, this.issuers.trust()));
    const tried: PublicKey[] = [];
    const findKey = async (): Promise<PublicKey | undefined> => {
      for (const key of (await issuers()).flatMap(keysOf)) {
        if ((header.kid !== undefined && header.kid !== key.kid) || tried.some((each) => isSameKey(each, key)))
          continue;
        tried.push(key);
        if (await share.signatures.run(() => this.signatures.run(() => isSignedWith(jwt, key)))) return key;
      }
      return undefined;
    };
    let key = await findKey();
    if (!key) {
      // A known key ID with a wrong signature is no sign of a rotation.
      const stale = tried.length === 0 || header.kid === undefined ? await issuers() : [];
      await Promise.all([this.issuers.catchUp(), ...stale.map((each) => this.issuers.refreshForUnknownKey(each))]);
      key = await findKey();
    }
    if (!key) throw unknownKey;
    const workload = new Workload(claims, key);
    return this.upToDate(() => this.sessionOf(workload));
  }

  /** Looks again after catching up, because the issuer or the rule may have just been added on another member. */
  private async upToDate<T>(lookUp: () => T | QuorateError): Promise<T> {
    let found = lookUp();
    if (found instanceof QuorateError) found = await this.issuers.catchUp().then(lookUp);
    if (found instanceof QuorateError) throw found;
    return found;
  }

  private sessionOf(workload: Workload): Session | QuorateError {
    const rule = workload.ruleIn(this.issuers.trust());
    if (rule instanceof QuorateError) return rule;
    if (rule.expiresAtMs <= wallNow() && workload.untilMs > wallNow()) return new ExpiredRuleError(rule);
    const untilMs = Math.min(workload.untilMs, rule.expiresAtMs);
    return untilMs > wallNow() ? { principal: rule.id, untilMs, endsStreams: true, workload } : expiredJwt;
  }
}

export async function isSignedWith(jwt: string, key: PublicKey): Promise<boolean> {
  return (await import('./jwt-signature.js')).isSignedWith(jwt, key, algorithms);
}

/** The checks that need neither the cluster's state nor any cryptography. */
function checkForm(jwt: string): DecodedJwt {
  if (jwt.length > limits.jwtLength) throw oversized;
  const decoded = decodeJwt(jwt);
  if (!decoded) throw malformed;
  const { exp, nbf } = decoded.claims;
  if (!algorithms.some((alg) => alg === decoded.header.alg) || jwt.endsWith('.')) throw unsigned;
  if (typeof exp !== 'number') throw endless;
  if (exp * 1_000 + limits.jwtClockSkewMs <= wallNow()) throw expiredJwt;
  if (typeof nbf === 'number' && nbf * 1_000 - limits.jwtClockSkewMs > wallNow()) throw early;
  return decoded;
}
