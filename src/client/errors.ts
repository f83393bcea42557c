/** Converts gRPC failures into a QuorateError and a retry decision. */

import { types } from 'node:util';
import { Code, isDenial, QuorateError, type Reason, reasons } from '../base/errors.js';
import type { CallEnd } from '../net/grpc/call-headers.js';
import { ErrorInfo, RetryInfo, Status } from '../wire/proto/gen/rpc.js';

export interface CallFailure extends Omit<CallEnd, 'metadata'> {
  readonly metadata: Pick<CallEnd['metadata'], 'get'>;
  /** True if the call was waiting for a connection attempt that was then given up. */
  readonly isAbandoned?: boolean;
}

export interface Failure {
  readonly error: QuorateError;
  /**
   * How to retry:
   * - `never`: the error is final.
   * - `elsewhere`: retry on another member immediately.
   * - `later`: retry after a backoff.
   * - `once`: the error may or may not be transient, so try each member once.
   */
  readonly retry: 'never' | 'elsewhere' | 'later' | 'once';
  /** The minimum retry delay that the member requested, in milliseconds. */
  readonly retryAfterMs?: number;
  /** True if the request is known not to have left this process. */
  readonly isUnsent?: boolean;
}

const errorInfoType = 'type.googleapis.com/google.rpc.ErrorInfo';
const retryInfoType = 'type.googleapis.com/google.rpc.RetryInfo';
/** The cap on the retry delay that a member may request. */
const maxRetryAfterMs = 60_000;

/** Decodes the error details of a failed call. A failure without details comes from the transport. */
export function failureOf(failed: CallFailure, address: string): Failure {
  const rich = richDetails(failed);
  if (rich?.error) {
    const { error, retryAfterMs } = rich;
    return { error, retry: retryOf(error.reason, failed.code), retryAfterMs };
  }
  const { isUnsent } = failed;
  const text = `${address}: ${failed.details || `${failed.code} ${nameOf(failed.code)}`}`;
  switch (failed.code) {
    // A connection that is lost during a call is reported as UNAVAILABLE or CANCELLED, depending on timing.
    case Code.UNAVAILABLE:
    case Code.CANCELLED:
      return {
        error: new QuorateError('UNREACHABLE', isUnsent ? `cannot connect to ${text}` : text),
        retry: 'elsewhere',
        isUnsent,
      };
    case Code.RESOURCE_EXHAUSTED:
      // gRPC itself rejects oversized messages with this code and no details. Retrying does not help.
      if (/ larger /.test(failed.details))
        return { error: new QuorateError('REQUEST_TOO_LARGE', text), retry: 'never' };
      return { error: new QuorateError('OVERLOADED', text), retry: 'later', retryAfterMs: rich?.retryAfterMs };
    case Code.DEADLINE_EXCEEDED:
      return { error: new QuorateError('DEADLINE_EXCEEDED', text), retry: 'never', isUnsent };
    case Code.UNIMPLEMENTED:
      return { error: new QuorateError('UNIMPLEMENTED', text), retry: 'never' };
    // Members may differ in their clocks, and during a rotation in the CAs that they trust.
    case Code.UNAUTHENTICATED:
      return { error: new QuorateError('CONNECTION_REJECTED', text, { code: nameOf(failed.code) }), retry: 'once' };
    case Code.INTERNAL:
    case Code.UNKNOWN:
      return { error: unknown(failed.code, text), retry: 'once' };
    default:
      return { error: unknown(failed.code, text), retry: 'never' };
  }
}

/** UNAVAILABLE is always retryable on another member, even if a newer member sends an unknown reason. */
function retryOf(reason: Reason, code: number): Failure['retry'] {
  if (code === Code.UNAVAILABLE) return 'elsewhere';
  return reason === 'OVERLOADED' ? 'later' : 'never';
}

interface RichDetails {
  error?: QuorateError;
  retryAfterMs?: number;
}

function richDetails(failed: CallFailure): RichDetails | undefined {
  const details = failed.metadata?.get('grpc-status-details-bin')[0];
  if (!(details instanceof Buffer)) return undefined;
  const rich: RichDetails = {};
  try {
    for (const { type_url: type, value } of Status.decode(details).details) {
      if (!types.isUint8Array(value)) continue;
      if (type === errorInfoType) rich.error ??= errorOf(failed, ErrorInfo.decode(value));
      else if (type === retryInfoType) rich.retryAfterMs = retryAfter(RetryInfo.decode(value));
    }
  } catch {
    // The details are in an unknown format, so rely on the status code alone.
  }
  return rich;
}

function errorOf(failed: CallFailure, info: ErrorInfo): QuorateError | undefined {
  if (info.domain !== 'quorate') return undefined;
  const metadata = { ...info.metadata };
  if (isReason(info.reason)) return new QuorateError(info.reason, failed.details, metadata);
  return unknown(failed.code, failed.details, { ...metadata, reason: info.reason });
}

function retryAfter({ retryDelay: delay }: RetryInfo): number | undefined {
  const ms = delay ? delay.seconds * 1_000 + delay.nanos / 1e6 : 0;
  return ms > 0 ? Math.min(ms, maxRetryAfterMs) : undefined;
}

export function isReason(reason: string): reason is Reason {
  return Object.hasOwn(reasons, reason);
}

function unknown(code: number, text: string, metadata: Record<string, string> = {}): QuorateError {
  return new QuorateError('UNKNOWN', text, { ...metadata, code: nameOf(code) });
}

/** Returns the name of a gRPC status code, including the two codes that Quorate never uses. */
function nameOf(code: number): string {
  const all = Object.entries({ ...Code, ALREADY_EXISTS: 6, DATA_LOSS: 15 });
  return all.find(([, value]) => value === code)?.[0] ?? String(code);
}

/** Creates the error for a call that was aborted or whose client was closed. An aborted signal's reason is its cause. */
export function cancelled(what: string, signal?: AbortSignal): QuorateError {
  return new QuorateError('CANCELLED', what, {}, signal?.aborted ? { cause: signal.reason } : undefined);
}

/** Returns the reason of a QuorateError, or undefined for any other thrown value. */
export function reasonOf(error: unknown): Reason | undefined {
  return error instanceof QuorateError ? error.reason : undefined;
}

/** Returns true for a final authentication or authorization error. */
export function isDenied({ error, retry }: Failure): boolean {
  return retry === 'never' && isDenial(error.reason);
}

/** Returns true if the client's credentials or its certificate were not accepted. */
function isAccessError({ reason }: QuorateError): boolean {
  return isDenial(reason) || reason === 'CONNECTION_REJECTED';
}

/** The errors with which a member, or a proxy, turns a request away without looking at what it asks for. */
const turnedAway: ReadonlySet<Reason> = new Set<Reason>([
  'OVERLOADED',
  'MEMBER_STARTING',
  'MEMBER_DIFFERS',
  'MASTER_KEY_MISSING',
  'CHANGE_IN_PROGRESS',
  'CONNECTION_REJECTED',
  'UNIMPLEMENTED',
]);

/** Returns true if the attempt of a write that failed in this way may have been applied, or may still be. */
export function mayHaveBeenApplied({ error, retry, isUnsent }: Failure): boolean {
  if (isUnsent || turnedAway.has(error.reason)) return false;
  return retry !== 'never' || error.reason === 'DEADLINE_EXCEEDED';
}

/**
 * Returns the error to report for a write that may have been applied, in whole or in part: OUTCOME_UNKNOWN if the reason
 * would imply that it was not. Other rejections stay, because members give a retry the result of the first attempt.
 */
export function inDoubt(error: QuorateError): QuorateError {
  const { reason, message, metadata } = error;
  const isLost = reason === 'UNREACHABLE' || reason === 'MEMBER_STOPPING';
  // Membership changes have no request ID, so a retry can fail because the first attempt has succeeded.
  const isRepeated = reason === 'MEMBER_EXISTS' || reason === 'MEMBER_NOT_FOUND';
  if (!isLost && !isRepeated && !turnedAway.has(reason) && !isDenial(reason)) return error;
  return new QuorateError('OUTCOME_UNKNOWN', `${message}; an earlier attempt may have been applied`, {
    ...metadata,
    lastError: reason,
    ...(isAccessError(error) && { denial: reason }),
  });
}

/** Returns the error of a write that needs several requests, after some of them have succeeded. */
export function afterProgress<Thrown>(thrown: Thrown): Thrown | QuorateError {
  return thrown instanceof QuorateError && !isAccessError(thrown) ? inDoubt(thrown) : thrown;
}

/**
 * Members deduplicate writes per user, so retrying an anonymous write as a user (or vice versa) could apply it twice.
 */
export function identityChangedInDoubt(): QuorateError {
  return new QuorateError(
    'OUTCOME_UNKNOWN',
    'authentication was enabled or disabled during the request; an earlier attempt may have been applied',
  );
}

/** Returns true if the cluster could not serve a request, as opposed to having rejected it. */
export function isUnavailable(error: unknown): boolean {
  if (!(error instanceof QuorateError)) return false;
  const { reason, metadata } = error;
  if (reason === 'OUTCOME_UNKNOWN') return metadata.denial === undefined;
  return (
    reason === 'UNREACHABLE' || reason === 'DEADLINE_EXCEEDED' || reason === 'NO_QUORUM' || reason === 'OVERLOADED'
  );
}
