/** The Probe interface, implemented once for each kind of check. */
import { lookupBusy } from '../base/system/host-lookup.js';
import { errorCode, errorMessage } from '../base/thrown.js';

export type ProbeResult = (
  | { readonly kind: 'passed' }
  /** `reason` is one short phrase. */
  | { readonly kind: 'warned' | 'failed'; readonly reason: string }
  /** This member could not run the probe, which says nothing about the instance's health. */
  | { readonly kind: 'unable'; readonly reason: string }
) & {
  /** Set only for an HTTP check with `keepsResponse`. */
  readonly response?: { readonly status: string; readonly body: Buffer };
  /** The output of a script. */
  readonly printed?: string;
};

/** Wraps an event listener so that an exception in it fails the probe, not the process. */
export type Guard = <Args extends unknown[]>(listener: (...args: Args) => void) => (...args: Args) => void;

export const unguarded: Guard = (listener) => listener;

export interface Probe {
  /** Present if the probe opens connections. It can add detail to a timeout's reason. */
  readonly dialer?: { explain(reason: string): string };
  /**
   * Probes the target once. The caller enforces the timeout. Calls `done` exactly once, asynchronously, unless aborted.
   * @param guard must wrap every callback that interprets the target's response or calls `done`
   * @returns a function that aborts the probe
   */
  run(done: (result: ProbeResult) => void, guard?: Guard): () => void;
  /** Releases resources kept between probes, such as a connection. */
  close(): void;
}

export const passed: ProbeResult = { kind: 'passed' };

export function failed(reason: string): ProbeResult {
  return { kind: 'failed', reason };
}

export const connectionRefused = 'connection refused';
export const connectionEnded = failed('the connection closed without a response');

/** Converts a system error to a probe result. */
export function resultOf(error: unknown): ProbeResult {
  const code = errorCode(error) ?? '';
  const reason = errorMessages.get(code) ?? (errorMessage(error) || code);
  return { kind: localErrors.has(code) ? 'unable' : 'failed', reason };
}

/** Errors that mean that this member has run out of a resource, not that the target is unhealthy. */
const localErrors = new Set(['EMFILE', 'ENFILE', 'ENOBUFS', 'ENOMEM', 'EADDRNOTAVAIL', lookupBusy]);

const errorMessages = new Map([
  ['ECONNREFUSED', connectionRefused],
  ['ECONNRESET', 'connection reset'],
  ['EHOSTUNREACH', 'host unreachable'],
  ['ENETUNREACH', 'network unreachable'],
  ['ENOTFOUND', 'unknown host'],
  ['EAI_AGAIN', 'DNS lookup failed temporarily'],
  ['HPE_HEADER_OVERFLOW', 'the response headers are too large'],
]);
