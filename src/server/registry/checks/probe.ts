/** The contract of the probers, one for each kind of check. */
import { lookupBusy } from '../../../base/host-lookup.js';

export type ProbeResult = (
  | { readonly kind: 'passed' }
  /** `why` in a few words. */
  | { readonly kind: 'warned' | 'failed'; readonly why: string }
  /** This member could not look: that says nothing about the instance. */
  | { readonly kind: 'unable'; readonly why: string }
) & {
  /** Only for an HTTP check with `keepsResponse`. */
  readonly response?: { readonly status: string; readonly body: Buffer };
};

/** Wraps an event listener so that an exception in it fails the probe, not the process. */
export type Guard = <Args extends unknown[]>(listener: (...args: Args) => void) => (...args: Args) => void;

export const unguarded: Guard = (listener) => listener;

export interface Probe {
  /** Present if the probe opens connections. It can add to the reason for a timeout. */
  readonly dialer?: { explain(why: string): string };
  /**
   * Looks once whether the instance works; the time limit is the caller's. Calls `done` exactly once, in a later turn, unless it was aborted.
   * @param guard must wrap every callback that interprets the target's response or calls `done`
   * @returns what aborts it
   */
  run(done: (result: ProbeResult) => void, guard?: Guard): () => void;
  /** Closes what is kept between two probes. */
  close(): void;
}

export const passed: ProbeResult = { kind: 'passed' };

export function failed(why: string): ProbeResult {
  return { kind: 'failed', why };
}

export const connectionEnded = failed('the connection ended without an answer');

/** What an error of the system says about the instance. */
export function resultOf(error: unknown): ProbeResult {
  const code = error instanceof Error && 'code' in error ? String(error.code) : '';
  const why = words.get(code) ?? (error instanceof Error ? error.message || code : String(error));
  return { kind: ownFaults.has(code) ? 'unable' : 'failed', why };
}

/** What this member has run out of. */
const ownFaults = new Set(['EMFILE', 'ENFILE', 'ENOBUFS', 'ENOMEM', 'EADDRNOTAVAIL', lookupBusy]);

const words = new Map([
  ['ECONNREFUSED', 'connection refused'],
  ['ECONNRESET', 'connection reset'],
  ['EHOSTUNREACH', 'host unreachable'],
  ['ENETUNREACH', 'network unreachable'],
  ['ENOTFOUND', 'unknown host'],
  ['EAI_AGAIN', 'the name server does not answer'],
  ['HPE_HEADER_OVERFLOW', 'the head of the answer is too long'],
]);
