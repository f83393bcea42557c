import { QuorateError } from '../../../base/errors.js';
import type { Revision } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { durationHelp, parseDuration } from '../../../base/text/duration.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import type { KeyRange, Watcher } from '../../../replica/watch/types.js';
import { fallbackRead, type ReadLevel, staleRead } from '../../../server/call/call.js';
import type { HttpCall, HttpResponse } from '../../../server/http/http-call.js';
import { LongPoll } from '../../../server/http/long-poll.js';

/** The current representation of a resource. */
export interface Found {
  /** The ETag. It changes whenever the content changes. */
  readonly tag: string;
  /** Sent as `Last-Modified`, also with status 304. */
  readonly modifiedAtMs?: number;
  readonly headers: HttpResponse['headers'];
  readonly body: NonNullable<HttpResponse['body']>;
  /** True if this represents a resource that does not exist. It is sent with status 404. */
  readonly isMissing?: boolean;
}

/** Looks up the resource and calls back, synchronously or later, with it or with undefined if it does not exist. */
type Lookup = (machine: StateMachine, found: (found: Found | undefined) => void) => void;

const common = ['wait', 'stale'];

/** @throws QuorateError for an unknown query parameter, which is usually a typo */
export function checkQuery(query: URLSearchParams, own: readonly string[]): void {
  const known = [...own, ...common];
  for (const name of query.keys())
    if (!known.includes(name))
      throw new QuorateError(
        'INVALID_FIELD',
        `unknown query parameter "${name}"; valid parameters: ${known.join(', ')}`,
      );
}

/** Parses a boolean query parameter. Both `?name` and `?name=true` mean true, and so does Python's `True`. */
export function flagOf(query: URLSearchParams, name: string): boolean {
  const value = query.get(name)?.toLowerCase();
  if (value === undefined || value === 'false') return false;
  if (value === '' || value === 'true') return true;
  throw new QuorateError('INVALID_FIELD', `${name} must be true or false`, { field: name });
}

/** Returns the `If-None-Match` header, or an empty string. */
export function ifNoneMatchOf(call: HttpCall): string {
  return call.metadata.get('if-none-match').join(',');
}

/** Returns the ETags in `If-None-Match`, without their quotes. */
function clientTagsOf(call: HttpCall): string[] {
  return [...ifNoneMatchOf(call).matchAll(/\*|"([^"]*)"/g)].map(([all, tag]) => tag ?? all);
}

/**
 * A conditional GET with optional long polling. Responds with 304 if the resource matches `If-None-Match`. With
 * `?wait=30s`, it first waits up to that long and responds as soon as the resource changes. Reads are linearizable,
 * unless `?stale` selects this member's local state, or `?stale=fallback` allows it while the member is cut off.
 */
export class ConditionalRead extends LongPoll {
  private readonly clientTags: readonly string[];
  private end: number;
  private watcher: Watcher | undefined;

  /**
   * @param ranges the keys that the response depends on
   * @param missing the error to return if the resource does not exist; undefined if it always exists
   */
  constructor(
    call: HttpCall,
    private readonly ranges: readonly KeyRange[],
    private readonly missing: QuorateError | undefined,
    private readonly lookup: Lookup,
  ) {
    super(call);
    this.clientTags = clientTagsOf(call);
    this.end = performance.now() + waitOf(call.query);
  }

  run(): void {
    this.call.readAt(levelOf(this.call.query), (machine) => this.read(machine));
  }

  protected read(machine: StateMachine): void {
    const { revision } = machine;
    this.lookup(machine, (found) => {
      const exists = found !== undefined && !found.isMissing;
      const hasChanged = (exists || this.clientTags.length > 0) && !(found && this.has(found.tag));
      if (hasChanged || performance.now() >= this.end) this.respond(found);
      else this.awaitChange(revision);
    });
  }

  protected unsubscribe(): void {
    this.watcher?.cancel();
    this.watcher = undefined;
  }

  protected stopWaiting(): void {
    this.end = 0;
    this.wake();
  }

  private has(tag: string): boolean {
    return this.clientTags.includes(tag) || this.clientTags.includes('*');
  }

  private respond(found: Found | undefined): void {
    const { call, missing } = this;
    if (!found) {
      call.fail(missing);
      return;
    }
    const { staleMs } = call.freshness;
    // `no-cache` makes caches revalidate with the ETag.
    const headers = {
      etag: `"${found.tag}"`,
      'cache-control': 'no-cache',
      ...(staleMs > 0 && { 'quorate-stale-ms': String(staleMs) }),
      ...(found.modifiedAtMs !== undefined && { 'last-modified': new Date(found.modifiedAtMs).toUTCString() }),
    };
    if (this.has(found.tag)) call.reply({ status: 304, headers });
    else
      call.reply({ status: found.isMissing ? 404 : 200, headers: { ...headers, ...found.headers }, body: found.body });
  }

  private awaitChange(after: Revision): void {
    const onChange = (): boolean => {
      this.cancel();
      // Defer the read, because this callback may run while changes are still being dispatched to watches.
      setImmediate(() => this.wake());
      return true;
    };
    this.watcher = this.call.watch(this.ranges, after, { onChanges: onChange, onCompacted: onChange });
    this.wait(this.end - performance.now());
  }
}

function levelOf(query: URLSearchParams): ReadLevel {
  if (query.get('stale') === 'fallback') return fallbackRead;
  return flagOf(query, 'stale') ? staleRead : undefined;
}

function waitOf(query: URLSearchParams): number {
  const text = query.get('wait');
  if (text === null) return 0;
  const ms = parseDuration(text);
  if (ms !== undefined && ms <= limits.httpWaitMs) return ms;
  throw new QuorateError(
    'INVALID_FIELD',
    `wait must be ${durationHelp}, and at most ${limits.httpWaitMs / 60_000} minutes`,
    { field: 'wait' },
  );
}
