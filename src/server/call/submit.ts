import type { Command } from '../../core/machine/commands/all.js';
import { type Submission, submissionOf } from '../../replica/writes/submit.js';
import type { Access } from './access.js';

/**
 * Replicates one of a request's several commands in the caller's name. Unlike Call.execute, it does not wait for the
 * command's feature level, and does not end the request on an error. Rejects if the caller lacks a permission.
 */
export function submitAsCaller(
  call: Pick<Access, 'replicate' | 'waitUntil'>,
  command: Command,
  deadlineMs = call.waitUntil,
): Promise<Submission> {
  return new Promise((resolve) => {
    call.replicate(command, '', deadlineMs, (error, outcome) => resolve(submissionOf(error, outcome)));
  });
}
