/** Options for connecting and for each request, and the client's internal timing. */

import type { Log } from '../base/log.js';
import type { Random } from '../base/random.js';
import type { Credentials } from './auth/credentials.js';
import type { TlsOptions } from './connection/tls.js';

/**
 * Data as an argument: its optional properties also accept `undefined`, at any depth. This differs from `Data` only under
 * `exactOptionalPropertyTypes`.
 */
export type Input<Data> = Data extends readonly (infer Item)[]
  ? readonly Input<Item>[]
  : Data extends object
    ? string extends keyof Data
      ? Data
      : { [Key in keyof Data]: Input<Data[Key]> | (undefined extends Data[Key] ? undefined : never) }
    : Data;

/** Identifies an application that reads documents, so that canary releases can select it. */
export interface ConsumerOptions {
  /** A name that should be stable across restarts. Required unless `instance` is set. */
  readonly name?: string | undefined;
  /** The consumer's service, as `namespace/service`. */
  readonly service?: string | undefined;
  /** The consumer's instance ID in that service. */
  readonly instance?: string | undefined;
  /** The consumer's availability zone. */
  readonly zone?: string | undefined;
  /** The application's version. */
  readonly version?: string | undefined;
  /** Up to 32 labels that release steps can select on. */
  readonly labels?: Readonly<Record<string, string>> | undefined;
}

/** Options for `connect`. */
export interface ConnectOptions extends Credentials {
  /**
   * Sends no credentials. Otherwise, missing credentials are read from QUORATE_USER, QUORATE_PASSWORD,
   * QUORATE_PASSWORD_FILE, QUORATE_TOKEN and QUORATE_TOKEN_FILE.
   */
  readonly anonymous?: boolean | undefined;
  /**
   * The members' client addresses, as an array or a comma-separated string. Use `host:port`, or `https://host:port` for
   * TLS. Listing all members is best, but the client can discover the others from one. `connect` defaults to
   * QUORATE_ENDPOINTS, or else to the local cluster.
   */
  readonly endpoints: readonly string[] | string;
  /**
   * Enables TLS. If this is omitted and an endpoint uses `https://`, the files named by QUORATE_CACERT, QUORATE_CERT
   * and QUORATE_KEY are used.
   */
  readonly tls?: TlsOptions | undefined;
  /**
   * Identifies the application so that canary releases can select it. Defaults to QUORATE_CONSUMER (which `quorate run`
   * sets), or else to the first instance that this client registers. With `false`, the client always reads the stable
   * versions.
   */
  readonly consumer?: ConsumerOptions | false | undefined;
  /**
   * A directory for the last instances of each service that this client discovers, so that pickers, gRPC channels and
   * views without a selector also start while no member is reachable. Defaults to QUORATE_CACHE_DIR. The files of
   * another cluster are ignored.
   */
  readonly cacheDir?: string | undefined;
  /** The timeout of each request, including retries, in milliseconds. Default: 10,000. */
  readonly timeoutMs?: number | undefined;
  /** With `false`, the client changes members only when one fails, and never to even out their load. Default: true. */
  readonly rebalance?: boolean | undefined;
  /**
   * A logger for events such as failovers and lost registrations. Without one, whatever needs a person is a process
   * warning, and nothing else is printed.
   */
  readonly log?: Log | undefined;
  /** The random source for choosing the first endpoint and for retry jitter. Default: `Math.random`. */
  readonly random?: Random | undefined;
}

/** Options that every request accepts. */
export interface CallOptions {
  /**
   * Cancels the request with CANCELLED when aborted, and the signal's reason is the error's `cause`. A write that was
   * already sent may still be applied.
   */
  readonly signal?: AbortSignal | undefined;
  /** The timeout of this request, including retries, in milliseconds. Defaults to the client's `timeoutMs`. */
  readonly timeoutMs?: number | undefined;
}

/** Options that every read accepts. */
export interface ReadOptions extends CallOptions {
  /**
   * With `linearizable` (the default), the response reflects every previously acknowledged write. With `serializable`,
   * a member responds from its local state, which needs no quorum but may be stale.
   */
  readonly consistency?: 'linearizable' | 'serializable' | undefined;
  /** With `serializable`, waits until the member has applied this revision. */
  readonly minRevision?: number | undefined;
}

/** The client's internal timeouts and intervals, in milliseconds. Tests shorten them. */
export interface Tuning {
  /** How long to wait before sending a hedged request to another member. The request ID deduplicates writes. */
  readonly hedgeAfterMs: number;
  /** How often pending calls are checked for hedging and deadlines. */
  readonly sweepMs: number;
  /** The minimum interval between membership refreshes. */
  readonly membersMs: number;
  /** The longest delay before a client asks an overloaded member whether to move. */
  readonly rebalanceMs: number;
  /** The initial and maximum backoff (with full jitter) after every endpoint has been tried. */
  readonly backoffStartMs: number;
  readonly backoffCapMs: number;
  /** The minimum delay before a view or binding retries after a rejection, or an address of another cluster is probed again. */
  readonly deniedMs: number;
  /** A watch fails over if it receives nothing, not even a progress message, for this long. */
  readonly watchQuietMs: number;
  /**
   * The interval between progress messages that a watch asks for. It must be well below `watchQuietMs`. If it is also
   * below `pingMs`, a connection with a watch needs no pings.
   */
  readonly progressMs: number;
  /** A watch fails over if its member has not heard from the leader for this long. */
  readonly leaderContactLimitMs: number;
  /** A watch restarts with a snapshot if all members report its revision as in the future for this long. */
  readonly aheadLimitMs: number;
  /** The keep-alive stream fails over if a response takes longer than this. */
  readonly keepAliveTimeoutMs: number;
  /** The batching delay for reports and for non-urgent watch acknowledgments. */
  readonly acknowledgeMs: number;
  /** How often the client tries to merge the streams of its service views. */
  readonly mergeMs: number;
  /** How often load balancers poll a service's settings, in case their watch has missed a change. */
  readonly settingsMs: number;
  /** How long a starting program waits for the cluster before it uses cached instances, or goes on unregistered. */
  readonly startMs: number;
  /** How long after an outage load balancers keep using the vanished instances of a service that has no others. */
  readonly healingMs: number;
  /** How long a service must be empty and unused before a picker drops it, and its cache file is deleted. */
  readonly serviceIdleMs: number;
  /** How long close() waits for deregistrations. */
  readonly closeMs: number;
  /** The initial and maximum reconnect backoff of a channel. */
  readonly reconnectStartMs: number;
  readonly reconnectCapMs: number;
  /** How long calls wait for a connection to a member whose last one could not be established. */
  readonly redialWaitMs: number;
  /** A connection with active calls is pinged after this much silence, and dropped if the response takes too long. */
  readonly pingMs: number;
  readonly pingTimeoutMs: number;
}

export const defaultTuning: Tuning = {
  hedgeAfterMs: 2_500,
  sweepMs: 100,
  membersMs: 500,
  rebalanceMs: 30_000,
  backoffStartMs: 10,
  backoffCapMs: 500,
  deniedMs: 2_000,
  watchQuietMs: 6_000,
  progressMs: 4_500,
  leaderContactLimitMs: 5_000,
  aheadLimitMs: 10_000,
  keepAliveTimeoutMs: 2_500,
  acknowledgeMs: 250,
  mergeMs: 5_000,
  settingsMs: 30_000,
  startMs: 3_000,
  healingMs: 15_000,
  serviceIdleMs: 600_000,
  closeMs: 2_000,
  reconnectStartMs: 50,
  reconnectCapMs: 500,
  redialWaitMs: 500,
  pingMs: 5_000,
  pingTimeoutMs: 3_000,
};

/** Tests that run whole programs shorten the idle time with a variable, which the other libraries read too. */
export function tuningFromEnvironment(env: NodeJS.ProcessEnv): Partial<Tuning> {
  const serviceIdleMs = Number(env.QUORATE_TEST_IDLE_MS);
  return Number.isSafeInteger(serviceIdleMs) && serviceIdleMs > 0 ? { serviceIdleMs } : {};
}
