/** A service's contact with whatever runs its process. */

/** nodemon restarts a program with SIGUSR2. */
const stopSignals = ['SIGTERM', 'SIGINT', 'SIGUSR2'] as const;
/** One Ctrl-C can arrive twice: from the terminal, and from a parent such as npm. */
const repeatMs = 2_000;

/**
 * Calls `stop` at the first stop signal, and then exits. A later signal aborts the argument of `stop`, except under PM2:
 * `pm2-runtime` repeats the signal once no worker has been online for a few seconds, and has its own `kill_timeout`.
 * @returns a function that restores the signals' usual effect, unless one has arrived
 */
export function exitOnSignal(stop: (hurry: AbortSignal) => Promise<void>): () => void {
  const hurry = new AbortController();
  let firstAt: number | undefined;
  const onSignal = (): void => {
    if (firstAt === undefined) {
      firstAt = performance.now();
      void stop(hurry.signal).then(() => process.exit());
    } else if (performance.now() - firstAt >= repeatMs && !isUnderPm2()) hurry.abort();
  };
  for (const signal of stopSignals) process.on(signal, onSignal);
  return () => {
    if (firstAt === undefined) for (const signal of stopSignals) process.off(signal, onSignal);
  };
}

/** Ends PM2's `wait_ready`. Other parents, such as test runners, may fail on a message that they do not expect. */
export function reportReady(): void {
  if (isUnderPm2() && process.connected) process.send?.('ready');
}

function isUnderPm2(): boolean {
  return process.env.pm_id !== undefined;
}
