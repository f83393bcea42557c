import { limits } from '../../base/limits.js';
import type { Token } from '../../core/model/users.js';
import type { Replica } from '../../replica/types.js';
import { submitAsMember } from '../../replica/writes/submit.js';

const dayMs = 86_400_000;

export class TokenExpiry {
  /** The hashes of the tokens that are due to be announced. */
  private readonly pending = new Set<string>();
  private isWriting = false;

  constructor(private readonly replica: Pick<Replica, 'machine' | 'submit'>) {}

  noteUse(token: Token, nowMs: number): void {
    // A derived token is always close to its expiry, and is extended.
    if (!token.isExpiring && !token.derived && nowMs >= warnAtMs(token)) this.pending.add(token.sha256);
  }

  /** Replicates the pending announcements, one at a time. Call it periodically to retry. */
  flush(): void {
    const { machine } = this.replica;
    if (this.isWriting) return;
    for (const sha256 of this.pending) {
      const token = machine.auth.tokens.get(sha256);
      if (!token || token.isExpiring) this.pending.delete(sha256);
    }
    const [next] = this.pending;
    if (next !== undefined) this.announce(next);
  }

  private announce(sha256: string): void {
    this.isWriting = true;
    const command = { kind: 'changeAuth', change: { action: 'announceExpiry', sha256 } } as const;
    void submitAsMember(this.replica, command, {
      done: ({ error }) => {
        this.isWriting = false;
        if (error) return;
        this.pending.delete(sha256);
        this.flush();
      },
    });
  }
}

/**
 * Returns the time from which a use of the token announces its expiry. A token that lives for less than a day, such as
 * a join token, is meant to expire, so only a use in the second half of its life counts.
 */
export function warnAtMs({ createdAtMs = 0, expiresAtMs }: Token): number {
  const lifetimeMs = expiresAtMs - createdAtMs;
  return expiresAtMs - (lifetimeMs < dayMs ? lifetimeMs / 2 : limits.tokenWarningMs);
}

/** True if the token's expiry was announced, and is still ahead or less than a day ago. */
export function isExpiring(token: Token, nowMs: number): boolean {
  return token.isExpiring === true && nowMs < token.expiresAtMs + dayMs;
}
