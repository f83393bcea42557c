import type { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import type { CallStatus } from '../../net/grpc/status.js';
import type { Access } from './access.js';
import { type Failure, statusOf } from './status.js';

/** The error mapping and limits that differ between API families. */
export interface Dialect {
  statusOf(failure: Failure): CallStatus;
  /** Returns a protocol-specific error to send instead of this failure, or undefined to keep it. */
  mapError?(failure: Failure, call: Pick<Access, 'path' | 'replica'>): QuorateError | undefined;
  /** Maximum size of a unary response. */
  readonly maxResponseBytes: number;
  /** Maximum time in milliseconds that a request waits for the cluster, even if its deadline is later or absent. */
  readonly waitMs: number;
}

export const nativeDialect: Dialect = {
  statusOf,
  maxResponseBytes: limits.clientMessageBytes,
  waitMs: Number.POSITIVE_INFINITY,
};
