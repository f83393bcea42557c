/** Observes the unary calls of all clients in this process, until the test ends. */
import { onTestFinished, vi } from 'vitest';
import { Connection } from '../../src/client/connection/connection.js';

export interface UnaryCall {
  /** An entry of a generated service, such as `configService.list`. */
  readonly method: object;
  readonly request: object;
  /** The calls that were in flight when this one started. */
  readonly beside: readonly UnaryCall[];
}

/** @param intercept runs before each call is sent, and may delay or reject it */
export function recordCalls(intercept?: (call: UnaryCall) => Promise<unknown> | undefined) {
  const calls: UnaryCall[] = [];
  const inFlight = new Set<UnaryCall>();
  const { unary } = Connection.prototype;
  const spy = vi.spyOn(Connection.prototype, 'unary');
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(async function (this: Connection, procedure, request, ...rest) {
    const call = { method: procedure.method, request, beside: [...inFlight] };
    calls.push(call);
    inFlight.add(call);
    try {
      await intercept?.(call);
      return await unary.call(this, procedure, request, ...rest);
    } finally {
      inFlight.delete(call);
    }
  });
  const of = (method: object) => calls.filter((call) => call.method === method);
  return {
    calls,
    of,
    /** Returns the most calls of a method that were in flight at once. */
    peakOf: (method: object) =>
      Math.max(0, ...of(method).map(({ beside }) => 1 + beside.filter((each) => each.method === method).length)),
  };
}
