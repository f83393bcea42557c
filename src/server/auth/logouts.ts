/**
 * Ends login sessions. A logout takes effect on this member at once, and on the others when it is committed. Without a
 * quorum, it stays in this member's memory and is retried until the session expires.
 */

import { limits } from '../../base/limits.js';
import { wallNow } from '../../base/wall-clock.js';
import type { LoginSession } from '../../core/machine/auth/ended-sessions.js';
import type { Replica } from '../../replica/types.js';
import { CommandQueue } from '../../replica/writes/command-queue.js';
import { submitAsMember } from '../../replica/writes/submit.js';

export class Logouts {
  /** The logouts that this member has accepted and not yet applied, by session ID. */
  private readonly pending = new Map<string, LoginSession>();
  private readonly waiters = new Set<() => void>();
  private readonly queue = new CommandQueue();
  private isWriting = false;

  /** @param onEnded ends the open requests of sessions that are no longer valid */
  constructor(
    private readonly replica: Pick<Replica, 'machine' | 'submit'>,
    private readonly onEnded: () => void,
  ) {}

  has(session: LoginSession): boolean {
    return (this.pending.size > 0 && this.pending.has(session.id)) || this.isCommitted(session);
  }

  /** Resolves to true once the logout is committed, or to false if that takes longer than `limits.logoutWaitMs`. */
  end(session: LoginSession): Promise<boolean> {
    if (this.isCommitted(session)) return Promise.resolve(true);
    if (!this.pending.has(session.id) && this.pending.size < limits.endedSessions) {
      this.pending.set(session.id, session);
      this.onEnded();
    }
    return new Promise((resolve) => {
      const settle = (): void => {
        clearTimeout(timer);
        this.waiters.delete(check);
        resolve(this.isCommitted(session));
      };
      const check = (): void => void (this.pending.has(session.id) || settle());
      const timer = setTimeout(settle, limits.logoutWaitMs).unref();
      this.waiters.add(check);
      this.flush();
    });
  }

  /** Replicates the pending logouts, one at a time. Call it periodically to retry. */
  flush(): void {
    if (this.isWriting || this.pending.size === 0) return;
    const now = wallNow();
    for (const { id, untilMs } of this.pending.values()) if (untilMs <= now) this.pending.delete(id);
    const [session] = this.pending.values();
    if (!session) return;
    this.isWriting = true;
    const command = { kind: 'changeAuth', change: { action: 'endSession', ...session } } as const;
    void submitAsMember(this.replica, command, {
      queue: this.queue,
      done: ({ error }) => {
        this.isWriting = false;
        if (error) return;
        this.pending.delete(session.id);
        for (const check of this.waiters) check();
        this.flush();
      },
    });
  }

  private isCommitted(session: LoginSession): boolean {
    return this.replica.machine.auth.endedSessions.has(session);
  }
}
