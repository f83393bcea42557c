import type { QuorateError } from '../../base/errors.js';
import type { Log } from '../../base/log.js';
import { ThrottledLog } from '../../base/throttled-log.js';
import { asError } from '../../core/machine/failure.js';
import type { ErrorResult } from '../../core/machine/types.js';
import type { Failure } from '../call/status.js';

/** Further quotas share the scope `other`, which bounds the metric's series and the log. */
const maxListed = 100;

export interface Rejected {
  readonly scope: string;
  readonly name: string;
  readonly resource: string;
  count: number;
}

/** Like asError, but without a stack trace, which costs more than the rest of a rejection. */
export function rejectionError(result: ErrorResult): QuorateError {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  const error = asError(result);
  Error.stackTraceLimit = stackTraceLimit;
  return error;
}

/** Counts and logs the requests that this member has rejected for a tenant quota. */
export class Rejections {
  private readonly listed = new Map<string, Rejected>();
  private readonly log: ThrottledLog;

  constructor(log: Log) {
    this.log = new ThrottledLog(log);
  }

  get all(): Iterable<Readonly<Rejected>> {
    return this.listed.values();
  }

  /** Ignores other failures. */
  note({ reason, message, metadata }: Failure): void {
    if (reason !== 'QUOTA_EXCEEDED') return;
    const { scope = '', name = '', resource = '' } = metadata;
    const own = `${resource} ${scope} ${name}`;
    const hasRoom = this.listed.has(own) || this.listed.size < maxListed;
    const key = hasRoom ? own : resource;
    const entry = this.listed.get(key) ?? {
      scope: hasRoom ? scope : 'other',
      name: hasRoom ? name : '',
      resource,
      count: 0,
    };
    entry.count++;
    this.listed.set(key, entry);
    this.log.warn(key, { scope, owner: name, resource }, `rejected a request: ${message}`);
  }
}
