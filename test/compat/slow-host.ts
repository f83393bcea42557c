/** Keeps the members' own short time limits, which no setting raises, from failing a check on a starved host. */
import { setTimeout as delay } from 'node:timers/promises';
import { reportRepeat } from '../support/repeats.js';
import { messageOf } from './checks.js';

const retryForMs = 60_000;
const pauseMs = 500;

/** Replaces the CLI's default timeout of 10 s. */
export const patient = '--timeout 60s';

/** These errors reject a request without applying it. */
export const rejectedAsSlow = new RegExp(
  [
    'OVERLOADED',
    // Merging and validation have 2 s.
    'check for a slow regular expression',
    // Peers have 1 s to list their consumers.
    'did not report its consumers',
    'the consumers of .* are unknown',
    // A member without a leader rejects polls and Eureka's reads after 3 s.
    'this member has no leader; try another member',
    'this member is cut off from the quorum',
  ].join('|'),
);
/** An HTTP request waits 7 s for a quorum. Only a read can then be repeated, because a write may still be applied. */
const slowRead = new RegExp(`${rejectedAsSlow.source}|NO_QUORUM|No cluster leader`);
/** The time limits of a single sign-on. */
export const slowIssuer = /cannot log in through issuer .*no response within|cannot store your user/;
/** The time limit of a member's shutdown. */
export const slowStop = /not completing: stopping without them/;

/** Returns the errors after which an HTTP request may be sent again. */
export function timeLimitsOf(method: string): RegExp {
  return method === 'GET' ? slowRead : rejectedAsSlow;
}

/** Runs `work` again for a minute while its error matches `timeLimit`. A fault that always exceeds the limit still fails. */
export async function retryIfStarved<Result>(
  subject: string,
  timeLimit: RegExp,
  work: (attempt: number) => Promise<Result>,
): Promise<Result> {
  let deadline: number | undefined;
  for (let attempt = 1; ; attempt++) {
    try {
      return await work(attempt);
    } catch (error) {
      deadline ??= performance.now() + retryForMs;
      if (performance.now() > deadline || !timeLimit.test(messageOf(error))) throw error;
      reportRepeat(subject, messageOf(error));
      await delay(pauseMs);
    }
  }
}
