/** How far the consumers of documents are, and calls that wait for them. */
import type { Uptake as UptakeMessage } from '../wire/proto/gen/quorate.js';
import { milliseconds } from './checks.js';
import type { Procedure } from './client-call.js';
import type { Connection } from './connection.js';
import type { CallOptions } from './options.js';
import type { Answer } from './ring.js';

export interface WaitOptions extends CallOptions {
  /** Resolve only when each consumer has the change or has refused it, or after so many milliseconds, up to 600,000. The uptake says which it was. */
  readonly waitMs?: number | undefined;
}

export interface ConsumerState {
  /** `namespace/service/instance`, else its name as a consumer, else that of its watch. */
  readonly name: string;
  readonly member: string;
  readonly current: boolean;
  /** That it works with; 0: none, or not known. */
  readonly version: number;
  /** That this version belongs to; 0: none. */
  readonly release: number;
  /** Empty: it has refused nothing. */
  readonly refusal: string;
  /** From the arrival of the last change until it acted by it. */
  readonly tookMs: number;
}

export interface Uptake {
  /** Open watches, views and bindings. */
  readonly total: number;
  /** Those that act by what they should have: the version for all, or that of a release which they are in. */
  readonly current: number;
  readonly refused: number;
  /** Highest first; empty where it is about several documents. */
  readonly versions: readonly { readonly version: number; readonly consumers: number }[];
  /** At most 100: first who has refused, then who lags, then who has a release. */
  readonly consumers: readonly ConsumerState[];
  readonly slowest: ConsumerState | undefined;
  /** Their consumers are not counted. */
  readonly silentMembers: readonly string[];
}

export function uptakeOf(message: UptakeMessage): Uptake {
  const { total, current, refused, slowest, silentMembers } = message;
  return {
    total,
    current,
    refused,
    versions: message.versions.map(({ version, consumers }) => ({ version, consumers })),
    consumers: message.consumers.map(stateOf),
    slowest: slowest ? stateOf(slowest) : undefined,
    silentMembers,
  };
}

function stateOf({ name, member, current, version, release, refusal, tookMs }: ConsumerState): ConsumerState {
  return { name, member, current, version, release, refusal, tookMs };
}

/** With `waitMs` the call gets that much more time, and other members are asked only when the first is late. */
export function waitingCall<Req extends object, Res extends Answer, Result>(
  connection: Connection,
  procedure: Procedure<Req, Res, Result>,
  request: Req,
  options: WaitOptions | undefined,
): Promise<Result> {
  if (options?.waitMs == null) return connection.unary(procedure, request, options);
  return Promise.resolve().then(() => {
    const waitMs = Math.ceil(milliseconds(options.waitMs, 'waitMs'));
    return connection.unary(
      { ...procedure, hedgeAfterMs: waitMs + connection.ring.tuning.hedgeAfterMs },
      // On the wire 0 asks for no uptake.
      { ...request, waitMs: Math.max(1, waitMs) },
      { ...options, timeoutMs: options.timeoutMs ?? Math.max(0, waitMs) + connection.timeoutMs },
    );
  });
}
