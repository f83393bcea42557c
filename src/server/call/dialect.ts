import type { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import type { CallStatus } from '../../net/grpc/status.js';
import type { Access } from './access.js';
import { type Failure, statusOf } from './status.js';

/** How an API family answers, where the families differ. */
export interface Dialect {
  statusOf(failure: Failure): CallStatus;
  /** What this call says instead, if anything. */
  refusalFor?(failure: Failure, call: Pick<Access, 'path' | 'replica'>): QuorateError | undefined;
  /** Longest answer to a unary call. */
  readonly answerBytes: number;
  /** Longest that a call waits for the cluster, milliseconds: for one without a deadline, or with a later one. */
  readonly waitMs: number;
}

export const nativeDialect: Dialect = {
  statusOf,
  answerBytes: limits.clientMessageBytes,
  waitMs: Number.POSITIVE_INFINITY,
};
