/** Adoption of document changes by consumers, and requests that wait for it. */
import type { Uptake as AdoptionMessage } from '../../wire/proto/gen/quorate.js';
import { milliseconds } from '../checks.js';
import type { Procedure, RpcResponse } from '../connection/client-call.js';
import type { Connection } from '../connection/connection.js';
import type { CallOptions } from '../options.js';

/** Options for waiting until consumers adopt a change. */
export interface WaitOptions extends CallOptions {
  /**
   * Waits up to this many milliseconds (at most 600,000) for every consumer to adopt or reject the change. The returned
   * `Uptake` shows whether they did.
   */
  readonly waitMs?: number | undefined;
}

/** One consumer's adoption of a document. */
export interface ConsumerState {
  /** The first available of: `namespace/service/instance`, the consumer name, the subscriber name. */
  readonly name: string;
  /** The member that serves the consumer's watch. */
  readonly member: string;
  /**
   * True if the consumer uses the version that it should: the stable version, or that of a release that selected it.
   */
  readonly current: boolean;
  /** The version that the consumer uses, or 0 if it has none or the version is unknown. */
  readonly version: number;
  /** The ID of the release that this version belongs to, or 0. */
  readonly release: number;
  /** Why the consumer rejected the version that it should use. Empty if it did not. */
  readonly refusal: string;
  /** How long the consumer took to apply the last change after receiving it. */
  readonly tookMs: number;
}

/** The adoption of a change by the consumers that watch it. */
export interface Uptake {
  /** The number of open watches, views and bindings. */
  readonly total: number;
  /**
   * The number of consumers that use their target version: the stable version, or the version of a release that
   * selected them.
   */
  readonly current: number;
  /** The number of consumers that rejected the version that they should use. */
  readonly refused: number;
  /** Consumer counts by version, highest version first. Empty if the request covered several documents. */
  readonly versions: readonly { readonly version: number; readonly consumers: number }[];
  /** Up to 100 consumers: first those that rejected the change, then those that are behind, then canaries. */
  readonly consumers: readonly ConsumerState[];
  /** The consumer with the highest `tookMs`, or undefined if all are 0. */
  readonly slowest: ConsumerState | undefined;
  /** Members that did not respond. Their consumers are not counted. */
  readonly silentMembers: readonly string[];
}

export function adoptionOf(message: AdoptionMessage): Uptake {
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

/** Sends a request that may wait for consumers. `waitMs` is added to the timeout and the hedging delay. */
export function waitingCall<Req extends object, Res extends RpcResponse, Result>(
  connection: Connection,
  procedure: Procedure<Req, Res, Result>,
  request: Req,
  options: WaitOptions | undefined,
): Promise<Result> {
  if (options?.waitMs == null) return connection.unary(procedure, request, options);
  return Promise.resolve().then(() => {
    const waitMs = Math.ceil(milliseconds(options.waitMs, 'waitMs'));
    return connection.unary(
      { ...procedure, hedgeAfterMs: waitMs + connection.tuning.hedgeAfterMs },
      // Send at least 1, because a waitMs of 0 omits the adoption from the response.
      { ...request, waitMs: Math.max(1, waitMs) },
      { ...options, timeoutMs: options.timeoutMs ?? Math.max(0, waitMs) + connection.timeoutMs },
    );
  });
}
