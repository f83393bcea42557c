import { featureLevelError } from '../../core/model/level-error.js';
import { emptyMemberError } from '../../replica/membership/recovery-watch.js';
import type { Call } from './call.js';

/** The entry that raises the level may not have been applied on this member yet. */
const maxWaitMs = 5_000;
const pollMs = 50;

/**
 * Runs `step` once the cluster has reached the feature level. An exception becomes the error response. A command
 * declares its own level (CommandType.level), so this is for reads, peer queries and the work that prepares a command.
 */
export function atLevel<Res>(call: Call<Res>, level: number, step: () => void, end = call.waitAtMost(maxWaitMs)): void {
  if (call.machine.level >= level) {
    step();
    return;
  }
  if (performance.now() >= end) throw call.replica.isEmpty ? emptyMemberError() : featureLevelError();
  const timer = setTimeout(() => call.proceed(() => atLevel(call, level, step, end)), pollMs);
  call.wait({ cancel: () => clearTimeout(timer) });
}
