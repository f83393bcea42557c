/**
 * The expired tokens that clients still present to this member. An entry needs the secret of a stored token, so a
 * stranger cannot add one.
 */
import { RecentMap } from '../../base/collections/recent-map.js';
import type { CredentialUse, TokenFacts } from '../../base/conditions/credentials.js';
import { limits } from '../../base/limits.js';
import type { AuthView } from '../../core/machine/views.js';
import type { Token } from '../../core/model/users.js';

const rememberMs = 86_400_000;
/** How long a denial is reported. Nobody can revoke a token that is already deleted, so its report ends sooner. */
const reportMs = { stored: 3_600_000, deleted: 120_000 };

interface Denial {
  readonly token: Token;
  readonly use: CredentialUse;
  readonly wasStored: boolean;
}

export class DeniedTokens {
  /** By the hash of the secret. */
  private readonly denials = new RecentMap<string, Denial>(limits.rememberedCredentials);

  constructor(private readonly auth: () => AuthView) {}

  /** Returns the expired token with this hash. One that was denied here before is found even after its deletion. */
  find(sha256: string, nowMs: number): Token | undefined {
    const token = this.auth().tokens.get(sha256) ?? this.denials.get(sha256)?.token;
    return token && token.expiresAtMs <= nowMs ? token : undefined;
  }

  note(token: Token, use: CredentialUse): void {
    this.denials.set(token.sha256, { token, use, wasStored: this.auth().tokens.get(token.sha256) !== undefined });
  }

  /** Returns the tokens that were denied recently, and have not been revoked or replaced since. The latest come first. */
  recent(nowMs: number): TokenFacts[] {
    const isCurrent = ({ token, use, wasStored }: Denial): boolean =>
      wasStored
        ? nowMs - use.atMs < reportMs.stored && this.auth().tokens.get(token.sha256)?.expiresAtMs === token.expiresAtMs
        : nowMs - use.atMs < reportMs.deleted;
    return [...this.denials.values()]
      .filter(isCurrent)
      .sort((a, b) => b.use.atMs - a.use.atMs)
      .slice(0, limits.reportedCredentials)
      .map(({ token: { user, name, expiresAtMs }, use }) => ({ user, name, expiresAtMs, denied: use }));
  }

  forgetUnused(nowMs: number): void {
    for (const [sha256, { use }] of this.denials) if (nowMs - use.atMs > rememberMs) this.denials.delete(sha256);
  }
}
