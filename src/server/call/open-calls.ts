import type { QuorateError } from '../../base/errors.js';
import type { Caller } from './caller.js';

/** A call that is not answered yet, or a stream that is open. */
export interface OpenCall {
  readonly caller: Pick<Caller, 'origin' | 'isAnonymous'>;
  readonly path: string;
  readonly endsAtStop: boolean;
  /** Where it is among the open ones; for OpenCalls. */
  place: number;
  /** Rights may have changed, or a token may have ended. */
  checkRights(): void;
  /** Ends it now with this error. */
  stop(error: QuorateError): void;
}

/** All that are open, in no order. A Set would keep alive the calls that were in it: see StreamTable. */
export class OpenCalls {
  size = 0;
  /** Never shorter: an array that grows again leaves behind one that still holds calls. */
  private readonly calls: (OpenCall | undefined)[] = [];

  add(call: OpenCall): void {
    call.place = this.size;
    this.calls[this.size++] = call;
  }

  /** Does nothing when it is not among them. */
  delete(call: OpenCall): void {
    if (this.calls[call.place] !== call) return;
    const last = this.calls[--this.size];
    this.calls[this.size] = undefined;
    if (!last || last === call) return;
    last.place = call.place;
    this.calls[call.place] = last;
  }

  /** As they are now: calls may end while one goes through them. */
  all(): OpenCall[] {
    return this.calls.filter((call) => call !== undefined);
  }
}
