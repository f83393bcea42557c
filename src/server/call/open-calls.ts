import type { QuorateError } from '../../base/errors.js';
import type { Caller } from './caller.js';
import type { RetiringCall } from './retirement.js';

/** A request in flight or an open stream. */
export interface OpenCall extends RetiringCall {
  readonly caller: Pick<Caller, 'origin' | 'isAnonymous'> & Partial<Pick<Caller, 'noteTokenUse' | 'expiresAtMs'>>;
  readonly path: string;
  readonly endsAtStop: boolean;
  /** The request's index in OpenCalls. */
  callIndex: number;
  /** Called when permissions may have changed or a token may have expired. */
  checkPermissions(): void;
  /** Ends the request immediately with this error. */
  stop(error: QuorateError): void;
}

/**
 * An unordered collection of open requests. It avoids a Set, which in V8's old generation would keep deleted requests
 * from being collected (see StreamTable).
 */
export class OpenCalls {
  size = 0;
  /**
   * The array never shrinks: growing it again would leave behind an old backing store that still references requests.
   */
  private readonly calls: (OpenCall | undefined)[] = [];

  add(call: OpenCall): void {
    call.callIndex = this.size;
    this.calls[this.size++] = call;
  }

  /** Does nothing if the request is not in the collection. */
  delete(call: OpenCall): void {
    if (this.calls[call.callIndex] !== call) return;
    const last = this.calls[--this.size];
    this.calls[this.size] = undefined;
    if (!last || last === call) return;
    last.callIndex = call.callIndex;
    this.calls[call.callIndex] = last;
  }

  /** Returns a copy, because requests may end during iteration. */
  all(): OpenCall[] {
    return this.calls.filter((call) => call !== undefined);
  }
}
