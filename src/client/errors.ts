/** Turns what gRPC says about a failed call into a QuorateError and into what to do next. */

import { Code, isDenial, QuorateError, type Reason, reasons } from '../base/errors.js';
import type { CallEnd } from '../net/grpc/call-headers.js';
import { ErrorInfo, RetryInfo, Status } from '../wire/proto/gen/rpc.js';

export interface CallFailure extends Omit<CallEnd, 'metadata'> {
  readonly metadata: Pick<CallEnd['metadata'], 'get'>;
}

export interface Failure {
  readonly error: QuorateError;
  /**
   * never: the answer is final · elsewhere: ask another member at once · later: ask again after a pause · once: every member may be
   * asked one more time, since nobody knows whether it helps.
   */
  readonly retry: 'never' | 'elsewhere' | 'later' | 'once';
  /** The member asks not to be asked again before so many milliseconds have passed. */
  readonly retryAfterMs?: number;
}

const errorInfoType = 'type.googleapis.com/google.rpc.ErrorInfo';
const retryInfoType = 'type.googleapis.com/google.rpc.RetryInfo';
/** A member that asks for more patience than this is not believed. */
const longestRetryMs = 60_000;

/** Reads the rich details of a failed call; a failure without them was made by the transport. */
export function failureOf(failed: CallFailure, address: string): Failure {
  const rich = richDetails(failed);
  if (rich?.error) {
    const { error, retryAfterMs } = rich;
    return { error, retry: retryOf(error.reason, failed.code), retryAfterMs };
  }
  const text = `${address}: ${failed.details || `${failed.code} ${nameOf(failed.code)}`}`;
  switch (failed.code) {
    // A connection that goes away under a call shows as UNAVAILABLE or, depending on the moment, as CANCELLED.
    case Code.UNAVAILABLE:
    case Code.CANCELLED:
      return { error: new QuorateError('UNREACHABLE', text), retry: 'elsewhere' };
    case Code.RESOURCE_EXHAUSTED:
      // gRPC itself refuses a message over the size limit, with this code and no details; repeating it does not help.
      if (/ larger /.test(failed.details))
        return { error: new QuorateError('REQUEST_TOO_LARGE', text), retry: 'never' };
      return { error: new QuorateError('OVERLOADED', text), retry: 'later', retryAfterMs: rich?.retryAfterMs };
    case Code.DEADLINE_EXCEEDED:
      return { error: new QuorateError('DEADLINE_EXCEEDED', text), retry: 'never' };
    case Code.UNIMPLEMENTED:
      return { error: new QuorateError('UNIMPLEMENTED', text + otherPort(failed.details)), retry: 'never' };
    case Code.INTERNAL:
    case Code.UNKNOWN:
      return { error: unknown(failed.code, text), retry: 'once' };
    default:
      return { error: unknown(failed.code, text), retry: 'never' };
  }
}

/** Members of version 0.1.0 do not say that a program has come to the port for the other members. Every version knows these calls. */
function otherPort(details: string): string {
  return /\/quorate\.v1\.(?:ConfigService|RegistryService|ClusterService)\/(?:Get|Put|Watch|Register|Status|ListMembers)$/.test(
    details,
  )
    ? ': this may be the port for the other members; programs connect to the one called "client" in cluster.yml'
    : '';
}

/** UNAVAILABLE always means: not here, not now; a newer member may say so with a reason that this version does not know. */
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
      if (!(value instanceof Uint8Array)) continue;
      if (type === errorInfoType) rich.error ??= errorOf(failed, ErrorInfo.decode(value));
      else if (type === retryInfoType) rich.retryAfterMs = retryAfter(RetryInfo.decode(value));
    }
  } catch {
    // Details of another make: the code alone has to do.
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
  return ms > 0 ? Math.min(ms, longestRetryMs) : undefined;
}

export function isReason(reason: string): reason is Reason {
  return Object.hasOwn(reasons, reason);
}

function unknown(code: number, text: string, metadata: Record<string, string> = {}): QuorateError {
  return new QuorateError('UNKNOWN', text, { ...metadata, code: nameOf(code) });
}

/** With the two that no reason of ours has. */
function nameOf(code: number): string {
  const all = Object.entries({ ...Code, ALREADY_EXISTS: 6, DATA_LOSS: 15 });
  return all.find(([, value]) => value === code)?.[0] ?? String(code);
}

/** The caller ended the call, or the client was closed. */
export function cancelled(what: string): QuorateError {
  return new QuorateError('CANCELLED', what);
}

/** For callers that got something thrown which need not be an Error. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** The reason of a failed call; undefined for anything else that was thrown. */
export function reasonOf(error: unknown): Reason | undefined {
  return error instanceof QuorateError ? error.reason : undefined;
}

/** Final, and no fault of the member. */
export function isDenied({ error, retry }: Failure): boolean {
  return retry === 'never' && isDenial(error.reason);
}

/** Of a failure after which a write is sent again: whether that attempt may have been applied, or still be. */
export function leavesDoubt({ reason, message }: QuorateError): boolean {
  // Only by its words does a transport tell that nothing was sent.
  if (reason === 'UNREACHABLE') return !/No connection established|Name resolution failed/.test(message);
  return (
    reason !== 'OVERLOADED' &&
    reason !== 'MEMBER_STARTING' &&
    reason !== 'MEMBER_DIFFERS' &&
    reason !== 'MASTER_KEY_MISSING'
  );
}

/** A denial alone would say that nothing was written. */
export function deniedInDoubt({ reason, message, metadata }: QuorateError): QuorateError {
  return new QuorateError('OUTCOME_UNKNOWN', `${message}; what was sent before may have been applied`, {
    ...metadata,
    denial: reason,
  });
}

/** Members know a repeated write by its user: sent once with a name and once without, it would be applied twice. */
export function renamedInDoubt(): QuorateError {
  return new QuorateError(
    'OUTCOME_UNKNOWN',
    'users were turned on or off meanwhile; what was sent before may have been applied',
  );
}
