/** How a member submits its own commands. A request's commands go through its Caller instead. */
import { present } from '../../base/assert.js';
import type { QuorateError } from '../../base/errors.js';
import { MEMBER } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { Command } from '../../core/machine/commands/all.js';
import { asError } from '../../core/machine/failure.js';
import type { Outcome } from '../../core/machine/types.js';
import type { Replica } from '../types.js';
import type { CommandQueue } from './command-queue.js';

/**
 * How a command ended. It has both fields if the state machine rejected it, and no outcome if the write path did, or if
 * the deadline passed (see Replica.submit).
 */
export type Submission =
  | { readonly error: undefined; readonly outcome: Outcome }
  | { readonly error: QuorateError; readonly outcome: Outcome | undefined };

export interface SubmitOptions {
  /** In performance.now() time. Default: `limits.defaultDeadlineMs` from now. */
  readonly deadlineMs?: number;
  readonly queue?: CommandQueue;
  /**
   * Runs synchronously with the outcome, inside the write path's error boundary. Use it instead of `then()`, where
   * an exception would stop the member.
   */
  readonly done?: (submission: Submission) => void;
}

/**
 * Replicates a command in the member's own name. The promise never rejects. A command can fail at once, so retry it from
 * a timer and not in a loop.
 */
export function submitAsMember(
  replica: Pick<Replica, 'submit'>,
  command: Command,
  { deadlineMs = performance.now() + limits.defaultDeadlineMs, queue, done }: SubmitOptions = {},
): Promise<Submission> {
  let settle: (submission: Submission) => void;
  const settled = new Promise<Submission>((resolve) => {
    settle = resolve;
  });
  const onOutcome = (error: QuorateError | undefined, outcome: Outcome | undefined): void => {
    const submission = submissionOf(error, outcome);
    settle(submission);
    done?.(submission);
  };
  replica.submit(command, '', deadlineMs, onOutcome, queue, MEMBER);
  return settled;
}

/** Converts the arguments of an OutcomeCallback. */
export function submissionOf(error: QuorateError | undefined, outcome: Outcome | undefined): Submission {
  if (!outcome) return { error: present(error, 'a write without an outcome has an error'), outcome };
  return outcome.result.kind === 'error' ? { error: asError(outcome.result), outcome } : { error: undefined, outcome };
}
