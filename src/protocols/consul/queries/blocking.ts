/**
 * Blocking queries (https://developer.hashicorp.com/consul/api-docs/features/blocking). A request with `?index=N`
 * returns when its result has changed since index N, or when `wait` expires. A write to the watched ranges that leaves
 * the response unchanged does not end the wait.
 */

import type { Revision } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { forkRevision, isAbandonedRevision } from '../../../core/model/era.js';
import { Permissions } from '../../../core/model/permissions.js';
import { parseGoDuration } from '../../../foreign/consul/duration.js';
import { consulError } from '../../../foreign/consul/error.js';
import type { KeyRange } from '../../../replica/watch/types.js';
import { fallbackRead, type ReadLevel, staleRead } from '../../../server/call/call.js';
import type { Poller } from '../../../server/config/polling/pollers.js';
import type { HttpResponse } from '../../../server/http/http-call.js';
import { LongPoll } from '../../../server/http/long-poll.js';
import { EncodedResponse, type Fingerprint, type ResponseFormat } from '../http/encoded-response.js';
import type { ConsulRequest } from '../http/request.js';
import type { Requester } from './shared-responses.js';
import type { ChangeFilter, QueryWaiter } from './shared-watches.js';

/**
 * An index in the future may come from a cluster that was re-created, so its query must end soon. It still blocks, as on
 * Consul, or a client that keeps its index would spin.
 */
const futureIndexWaitMs = 5_000;

const defaultWaitMs = 300_000;
const maxWaitMs = 600_000;
/** Random jitter added to the wait time. Consul clients allow for up to 1/16 more than they requested. */
const jitter = 1 / 20;

export interface QueryResult {
  /** The index of the last change to the result. */
  readonly index: number;
  /** Set if the index is a hash and therefore unordered: any different value means that the result has changed. */
  readonly isHash?: true;
  /** A hash of the result, set by endpoints that block on `?hash=`. The response carries it in place of the index. */
  readonly contentHash?: string;
  readonly body: NonNullable<HttpResponse['body']>;
  /** A string is always JSON. This marks bytes as JSON that is already indented, if the request asked for that. */
  readonly isJson?: true;
  readonly status?: number;
  /** Extra response headers, such as a non-JSON content type or the ACL filtering flag. */
  readonly headers?: HttpResponse['headers'];
  /** Narrows the watched ranges. By default, every change in them runs the query again. */
  readonly dependsOn?: ChangeFilter;
}

/** Runs a query against the state machine and passes the result to the callback, either synchronously or later. */
export type Query = (machine: StateMachine, found: (found: QueryResult) => void) => void;

/**
 * Serves a blocking query.
 * @param ranges the key ranges whose changes may affect the result
 * @param queryKey identifies requests that get the same result
 * @param variantOf distinguishes such requests, if the state decides whether they do
 */
export function serveBlockingQuery(
  request: ConsulRequest,
  ranges: readonly KeyRange[],
  runQuery: Query,
  queryKey = request.queryKey,
  variantOf?: (machine: StateMachine) => string,
): void {
  new BlockingQuery(request, ranges, runQuery, queryKey, indexIn(request) || undefined, variantOf).run();
}

/**
 * Serves a blocking query whose result depends on the calling host, as mounted documents do.
 * @param track lists the host as a consumer. It is called only if the query blocks, so a one-time read is not listed.
 */
export function serveConsumerQuery(
  request: ConsulRequest,
  ranges: readonly KeyRange[],
  runQuery: Query,
  track: (index: number) => readonly Poller[],
): void {
  const { node, address } = request.clientHost;
  const index = indexIn(request) || undefined;
  // An emptied prefix looks different to a query that has an index.
  const queryKey = `${request.queryKey} ${node} ${address} ${request.has('index')}`;
  const query = new BlockingQuery(request, ranges, runQuery, queryKey, index);
  if (index !== undefined) query.pollers = track(index);
  query.run();
}

/** Like serveBlockingQuery, but blocks while `?hash=` equals the content hash. */
export function serveHashBlockingQuery(
  request: ConsulRequest,
  ranges: readonly KeyRange[],
  runQuery: Query,
  queryKey: string,
): void {
  new BlockingQuery(request, ranges, runQuery, queryKey, request.text('hash') || undefined).run();
}

/** The index or content hash that the caller already has. Undefined if the request does not block. */
type Known = number | string | undefined;

function isNewer({ index, isHash, contentHash }: QueryResult, known: Known): boolean {
  if (typeof known !== 'number') return known === undefined || contentHash !== known;
  return isHash ? index !== known : index > known;
}

class BlockingQuery extends LongPoll implements Requester, QueryWaiter {
  permissions = Permissions.none;
  pollers: readonly Poller[] | undefined;
  variant = '';
  private end: number;
  private readonly form: ResponseFormat;
  /** Fingerprint of the result that the client already has. */
  private seen: Fingerprint | undefined;
  /** True once a read barrier has replaced a result that exceeded `max_stale`. */
  private isConfirmed = false;
  /** True if the member was already cut off when the query arrived, and not only when its read barrier ended. */
  private readonly hasArrivedLate: boolean;

  constructor(
    private readonly request: ConsulRequest,
    readonly ranges: readonly KeyRange[],
    readonly runQuery: Query,
    readonly queryKey: string,
    private readonly known: Known,
    private readonly variantOf?: (machine: StateMachine) => string,
  ) {
    super(request.call);
    this.form = formOf(request);
    this.hasArrivedLate = this.waitsInVain;
    const waitMs = waitIn(request);
    this.end = known === undefined ? 0 : performance.now() + waitMs;
  }

  get isPretty(): boolean {
    return this.form.isPretty;
  }

  run(): void {
    this.call.onPermissionsChanged = () => this.onPermissionsChanged();
    this.call.readAt(this.level, (machine) => this.read(machine));
  }

  /** In the default mode, discovery falls back to local state, as with Consul's `discovery_max_stale`. */
  private get level(): ReadLevel {
    const { request, known } = this;
    if (request.allowsStale) return staleRead;
    if (!request.isDiscovery || request.has('consistent') || request.has('leader')) return undefined;
    // A client that is ahead of this member should keep what it has.
    return typeof known === 'number' && known > this.call.revision ? undefined : fallbackRead;
  }

  private respond(response: EncodedResponse): void {
    const { call, request, form } = this;
    const { staleMs } = call.freshness;
    const ageMs = request.allowsStale
      ? Math.max(staleMs, Math.round(call.replica.status().leaderContactAgeMs))
      : staleMs;
    if (request.maxStaleMs > 0 && ageMs > request.maxStaleMs && !this.isConfirmed) {
      // Like Consul, repeat the read with the leader.
      call.readAt(undefined, (machine) => {
        this.isConfirmed = true;
        this.end = 0;
        this.read(machine);
      });
      return;
    }
    const consistency = form.consistency && staleMs > 0 ? 'stale' : form.consistency;
    const knowsLeader = request.responses.knowsLeader(call.replica);
    call.reply(response.encodeAs({ ...form, consistency }, knowsLeader, this.isConfirmed ? 0 : ageMs));
  }

  protected read(machine: StateMachine): void {
    this.permissions = this.call.permissions;
    this.variant = this.variantOf?.(machine) ?? '';
    this.request.responses.find(this, machine);
  }

  protected unsubscribe(): void {
    this.request.responses.watches.remove(this);
    this.call.freshness.cutOffListeners.delete(this.onCutOff);
  }

  /** True if this member has been cut off for longer than an election takes, and another one may be fresh. */
  private get waitsInVain(): boolean {
    const { freshness } = this.call;
    return freshness.isCutOff && freshness.staleMs > limits.replicaLagMs && !freshness.isQuorumLost;
  }

  /** The change would never come, so the client learns now how old its result is, or that it must ask another member. */
  private readonly onCutOff = (): void => {
    if (this.waitsInVain) this.stopWaiting();
  };

  protected stopWaiting(): void {
    this.cancel();
    this.end = 0;
    this.run();
  }

  private onPermissionsChanged(): void {
    if (this.seen && this.permissions !== this.call.permissions) this.request.responses.watches.onChange(this.queryKey);
  }

  onResponse(shared: EncodedResponse, revision: Revision): void {
    const { call } = this;
    // Run the query again if the caller's permissions changed while it ran, or if the caller's token had already
    // expired when it started.
    if (this.permissions !== call.permissions || this.permissions === Permissions.none) {
      this.wake();
      return;
    }
    if (this.isAhead(shared.found)) this.end = Math.min(this.end, performance.now() + futureIndexWaitMs);
    const correction = this.correctionOf(shared.found);
    const response = correction ? new EncodedResponse(correction) : shared;
    const hasChanged =
      correction !== undefined || (this.seen ? response.differsFrom(this.seen) : isNewer(response.found, this.known));
    // The client's next query confirms a change. Spring Cloud Consul never takes over the index of a 404.
    const { index, status } = response.found;
    for (const poller of this.pollers ?? []) poller.deliver({ revision: index }, !hasChanged || status === 404);
    if (hasChanged || performance.now() >= this.end) {
      this.respond(response);
      return;
    }
    this.seen = response.fingerprint;
    this.request.responses.watches.add(this, revision, shared.found.dependsOn);
    // Later queries wait as usual, or a client without another member would spin.
    if (!this.hasArrivedLate || !this.waitsInVain) call.freshness.cutOffListeners.add(this.onCutOff);
    this.wait(this.end - performance.now());
  }

  /**
   * Returns the result for a client whose index comes from before a restore. It must not wait, because what it holds is
   * unknown. Its index still grows.
   */
  private correctionOf(found: QueryResult): QueryResult | undefined {
    const { known } = this;
    if (typeof known !== 'number' || found.isHash) return undefined;
    const { era } = this.call.machine;
    if (!isAbandonedRevision(era, known)) return undefined;
    return { ...found, index: Math.max(found.index, forkRevision(era)) };
  }

  /** Returns true if the client's index is in the future. A stale read may just be on a member that lags. */
  private isAhead({ index, isHash }: QueryResult): boolean {
    const { known } = this;
    if (typeof known !== 'number' || isHash || this.request.allowsStale) return false;
    return known > Math.max(this.call.machine.revision, index);
  }
}

function formOf(request: ConsulRequest): ResponseFormat {
  return {
    isPretty: request.has('pretty'),
    consistency: request.isDiscovery ? consistencyOf(request) : undefined,
  };
}

function consistencyOf(request: ConsulRequest): string {
  if (request.allowsStale) return 'stale';
  return request.has('consistent') ? 'consistent' : 'leader';
}

function indexIn(request: ConsulRequest): number {
  const text = request.text('index');
  if (text === '') return 0;
  if (!/^\d+$/.test(text)) throw consulError(400, 'Invalid index');
  return Number(text);
}

function waitIn(request: ConsulRequest): number {
  const text = request.text('wait');
  const ms = text === '' ? 0 : parseGoDuration(text);
  if (ms === undefined) throw consulError(400, 'Invalid wait time');
  const wanted = ms <= 0 ? defaultWaitMs : Math.min(ms, maxWaitMs);
  return wanted * (1 + Math.random() * jitter);
}
