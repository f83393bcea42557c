/** The lifecycle of `quorate run --job`: one run of a program that registers no instance. */
import type { Configuration } from './configuration.js';
import type { Program } from './program.js';
import { aborted, type Signals } from './signals.js';

/** Without a limit, the runs of a cron job would pile up during an outage. */
export const jobStartupMs = 30_000;

/** Reports the result of the run to canary analysis, and returns the exit code of the program. */
export async function runJob(
  program: Pick<Program, 'exited'>,
  signals: Signals,
  configuration: Configuration,
): Promise<number> {
  void aborted(signals.ended).then(() => signals.handOver());
  const code = await program.exited;
  // A run that was stopped may have hung, or may have been about to succeed.
  if (signals.ended.aborted) await configuration.stopFollowing({ cause: 'unknown' });
  else if (code === 0) await configuration.stopFollowing({ cause: 'orderly' });
  else await configuration.stopFollowing({ cause: 'crash', reason: `the program exited with status ${code}` });
  return code;
}
