/** Why a process ends, which canary analysis needs in order to tell a crash from a planned shutdown. */

/** Options for closing a client. */
export interface CloseOptions {
  /**
   * Why the program ends: `orderly` after a termination signal or a normal end, and `crash` after a failure. The default
   * is `crash` after an uncaught exception or with a failing `process.exitCode`. Otherwise it is `unknown`, which canary
   * analysis takes neither as a failure nor as evidence of health.
   */
  readonly cause?: 'orderly' | 'crash' | 'unknown' | undefined;
  /** Stops waiting for the cluster when aborted. Instances that are left stay registered until their leases expire. */
  readonly signal?: AbortSignal | undefined;
}

export interface ProcessExit {
  readonly cause: NonNullable<CloseOptions['cause']>;
  readonly reason?: string;
}

/** A program that has survived an uncaught exception for this long ends for another reason. */
const exceptionMs = 60_000;

let uncaught: { readonly name: string; readonly atMs: number } | undefined;
let isMonitoring = false;

/** Starts to notice uncaught exceptions, without changing what they do. */
export function monitorExceptions(): void {
  if (isMonitoring) return;
  isMonitoring = true;
  // The message is left out, because it may quote a secret.
  process.on('uncaughtExceptionMonitor', (error: unknown) => {
    const name = error instanceof Error ? error.name : '';
    uncaught = { name: /^\w{1,64}$/.test(name) ? name : 'exception', atMs: performance.now() };
  });
}

export function exitOf(cause: CloseOptions['cause']): ProcessExit {
  if (cause === 'crash') return { cause, reason: 'the program reported a failure' };
  if (cause === 'orderly' || cause === 'unknown') return { cause };
  if (uncaught && performance.now() - uncaught.atMs < exceptionMs)
    return { cause: 'crash', reason: `uncaught ${uncaught.name}` };
  const status = Number(process.exitCode ?? 0);
  return status === 0 ? { cause: 'unknown' } : { cause: 'crash', reason: `exit status ${status}` };
}
