/** A service's contact with whatever runs its process. */

/** nodemon restarts a program with SIGUSR2. */
const stopSignals = ['SIGTERM', 'SIGINT', 'SIGUSR2'] as const;
/** One Ctrl-C can arrive twice: from the terminal, and from a parent such as npm. */
const repeatMs = 2_000;

/**
 * Calls `stop` at the first stop signal, and then exits. A later signal aborts the argument of `stop`.
 * @returns a function that restores the signals' usual effect, unless one has arrived
 */
export function exitOnSignal(stop: (hurry: AbortSignal) => Promise<void>): () => void {
  const hurry = new AbortController();
  let firstAt: number | undefined;
  const onSignal = (): void => {
    if (firstAt === undefined) {
      firstAt = performance.now();
      void stop(hurry.signal).then(() => process.exit());
    } else if (performance.now() - firstAt >= repeatMs) hurry.abort();
  };
  for (const signal of stopSignals) process.on(signal, onSignal);
  return () => {
    if (firstAt === undefined) for (const signal of stopSignals) process.off(signal, onSignal);
  };
}

/** Ends PM2's `wait_ready`. Other parents, such as test runners, may fail on a message that they do not expect. */
export function reportReady(): void {
  if (process.env.pm_id !== undefined && process.connected) process.send?.('ready');
}
