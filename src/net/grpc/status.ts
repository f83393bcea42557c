/** The gRPC status codes that the transport and its built-in services use. Application errors are in base/errors.ts. */
export const OK = 0;
export const CANCELLED = 1;
export const UNKNOWN = 2;
export const INVALID_ARGUMENT = 3;
export const DEADLINE_EXCEEDED = 4;
export const NOT_FOUND = 5;
export const PERMISSION_DENIED = 7;
export const RESOURCE_EXHAUSTED = 8;
export const FAILED_PRECONDITION = 9;
export const ABORTED = 10;
export const UNIMPLEMENTED = 12;
export const INTERNAL = 13;
export const UNAVAILABLE = 14;
export const UNAUTHENTICATED = 16;

const names = (
  'OK CANCELLED UNKNOWN INVALID_ARGUMENT DEADLINE_EXCEEDED NOT_FOUND ALREADY_EXISTS PERMISSION_DENIED RESOURCE_EXHAUSTED ' +
  'FAILED_PRECONDITION ABORTED OUT_OF_RANGE UNIMPLEMENTED INTERNAL UNAVAILABLE DATA_LOSS UNAUTHENTICATED'
).split(' ');

/** Returns the name of a status code, or its digits if gRPC does not define it. */
export function statusName(code: number): string {
  return names[code] ?? String(code);
}

/** The final status of a call. */
export interface CallStatus {
  readonly code: number;
  readonly details: string;
  /** Trailing metadata. Values must be printable ASCII unless the key ends in `-bin`. */
  readonly metadata?: Readonly<Record<string, Buffer>>;
}
