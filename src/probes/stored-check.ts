/**
 * A check with its own stored status and output, as in Consul. It is either probed, or renewed by its service within a
 * TTL. The protocol that owns the record stores the results.
 */
import { limits } from '../base/limits.js';
import type { CheckRecord, CheckStatus } from '../core/model/agent-record.js';
import type { AnyCheck } from './check.js';
import { outputOf } from './output.js';
import type { ProbeResult } from './probe.js';
import { type CheckRuntime, RunningCheck } from './running-check.js';

/** A check's output can change with every probe, so it is stored at most this often unless the status changes. */
export const outputEveryMs = 300_000;

export type CheckState = Pick<CheckRecord, 'status' | 'output' | 'changedAtMs' | 'reportedAtMs'>;

/** Writes to one check's record. A write may be lost; the engine retries it. */
export interface CheckStore {
  /** Calls `done` whether or not the result was stored. */
  report(status: CheckStatus, output: string, done: () => void): void;
  /** Returns true if the service has renewed the check within its TTL. */
  isRenewed(): boolean;
  /** Marks the check critical, unless it has been renewed. */
  expire(): void;
  /** Deregisters the service if the check has been critical for this long. */
  deregister(afterMs: number): void;
}

export interface CheckPlan {
  /** Identifies the check in log messages. */
  readonly subject: string;
  /** A `remote` check is probed by the agent on its host, so a member only deregisters its service. */
  readonly check: AnyCheck | { readonly kind: 'ttl' } | { readonly kind: 'remote' };
  readonly deregisterAfterMs?: number | undefined;
}

/** Returns true if a result should be stored. A status change always is; an output change is rate-limited. */
export function shouldStore(
  stored: CheckState,
  result: { status: CheckStatus; output: string },
  nowMs: number,
): boolean {
  if (result.status !== stored.status || stored.reportedAtMs === undefined) return true;
  return result.output !== stored.output && nowMs - stored.reportedAtMs >= outputEveryMs;
}

export class StoredCheck {
  private running: RunningCheck | undefined;
  private isOwn = false;
  private isWriting = false;
  private cancelDeregistration = (): void => {};
  private cancelExpiry = (): void => {};

  constructor(
    private readonly plan: CheckPlan,
    private state: CheckState,
    private readonly store: CheckStore,
    private readonly runtime: CheckRuntime,
  ) {}

  begin(): void {
    const { check, subject } = this.plan;
    this.isOwn = true;
    this.scheduleDeregistration();
    if (check.kind === 'remote') return;
    if (check.kind === 'ttl') {
      this.checkTtl();
      return;
    }
    const { status, reportedAtMs } = this.state;
    const known = reportedAtMs === undefined ? 'unknown' : status === 'critical' ? 'failing' : status;
    this.running = new RunningCheck(check, subject, known, this.runtime, (result) => this.onResult(result));
    this.running.start();
  }

  recheck(): void {
    this.running?.recheck();
  }

  end(): void {
    this.isOwn = false;
    this.cancelDeregistration();
    this.cancelExpiry();
    this.running?.stop();
    this.running = undefined;
  }

  /** Called when the record has changed but the check's definition has not. */
  update(state: CheckState): void {
    const hasChanged = state.status !== this.state.status || state.changedAtMs !== this.state.changedAtMs;
    this.state = state;
    if (hasChanged && this.isOwn) this.scheduleDeregistration();
  }

  /** Expires the check if its TTL has run out, and retries until the record is critical. */
  checkTtl(): void {
    this.cancelExpiry();
    if (!this.isOwn || this.plan.check.kind !== 'ttl') return;
    if (this.state.status === 'critical' || this.store.isRenewed()) return;
    this.cancelExpiry = this.after(limits.healthReportMs, () => this.checkTtl());
    this.store.expire();
  }

  private onResult(result: ProbeResult): void {
    const { running, state } = this;
    // A result that arrives during a write is dropped; the next probe will report it again.
    if (!running?.tally.isSettled || this.isWriting) return;
    const { verdict } = running.tally;
    const status = verdict === 'passing' || verdict === 'warning' ? verdict : 'critical';
    const output = outputOf(running.check, result);
    if (!shouldStore(state, { status, output }, this.runtime.clock.wallMs())) return;
    this.isWriting = true;
    this.store.report(status, output, () => {
      this.isWriting = false;
    });
  }

  private scheduleDeregistration(): void {
    this.cancelDeregistration();
    const { deregisterAfterMs: afterMs } = this.plan;
    if (afterMs === undefined || this.state.status !== 'critical') return;
    const remainingMs = Math.max(0, this.state.changedAtMs + afterMs - this.runtime.clock.wallMs());
    // A timer may fire a millisecond early.
    this.cancelDeregistration = this.after(remainingMs + 10, () => {
      this.cancelDeregistration = this.after(afterMs, () => this.scheduleDeregistration());
      this.store.deregister(afterMs);
    });
  }

  private after(ms: number, callback: () => void): () => void {
    const { clock, boundary } = this.runtime;
    return clock.after(ms, boundary.wrap(this.plan.subject, callback));
  }
}
