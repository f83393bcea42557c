import { QuorateError } from '../../base/errors.js';
import { asItIs, type Call } from './call.js';

/** A new cluster takes a few seconds to determine the feature level that all members support. */
const patienceMs = 5_000;
const pollMs = 50;

export function levelNotKnown(): QuorateError {
  return new QuorateError(
    'LEVEL_NOT_KNOWN',
    'this request requires a higher feature level: update all members, then run "quorate cluster upgrade"',
  );
}

/** Runs `step` once the cluster has reached the feature level. An exception becomes the error response. */
export function atLevel<Answer>(
  call: Call<Answer>,
  level: number,
  step: () => void,
  end = call.waitAtMost(patienceMs),
): void {
  if (call.machine.level >= level) {
    step();
    return;
  }
  if (performance.now() >= end) throw levelNotKnown();
  const timer = setTimeout(() => call.readAt(asItIs, () => atLevel(call, level, step, end)), pollMs);
  call.wait({ cancel: () => clearTimeout(timer) });
}
