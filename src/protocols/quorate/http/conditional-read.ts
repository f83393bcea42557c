import { durationHelp, parseDuration } from '../../../base/duration.js';
import { QuorateError } from '../../../base/errors.js';
import type { Revision } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import type { Machine } from '../../../core/machine/machine.js';
import type { KeyRange } from '../../../replica/watch/types.js';
import { asItIs } from '../../../server/call/call.js';
import type { HttpAnswer, HttpCall } from '../../../server/http/http-call.js';

/** The current representation of a resource. */
export interface Found {
  /** The ETag. It changes whenever the content changes. */
  readonly tag: string;
  readonly headers: HttpAnswer['headers'];
  readonly body: NonNullable<HttpAnswer['body']>;
}

/** Looks up the resource and calls back, synchronously or later, with it or with undefined if it does not exist. */
type Look = (machine: Machine, found: (found: Found | undefined) => void) => void;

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

/** Parses a boolean query parameter. Both `?name` and `?name=true` mean true. */
export function flagOf(query: URLSearchParams, name: string): boolean {
  const value = query.get(name);
  if (value === null || value === 'false') return false;
  if (value === '' || value === 'true') return true;
  throw new QuorateError('INVALID_FIELD', `${name} must be true or false`, { field: name });
}

/**
 * A conditional GET with optional long polling. Responds with 304 if the resource matches `If-None-Match`. With
 * `?wait=30s`, it first waits up to that long and responds as soon as the resource changes. Reads are linearizable,
 * unless `?stale` selects this member's local state.
 */
export class ConditionalRead {
  private readonly known: readonly string[];
  private readonly end: number;

  /**
   * @param range the keys that the response depends on
   * @param missing the error to return if the resource does not exist; undefined if it always exists
   */
  constructor(
    private readonly call: HttpCall,
    private readonly range: KeyRange,
    private readonly missing: QuorateError | undefined,
    private readonly look: Look,
  ) {
    const tags = call.metadata.get('if-none-match').join(',');
    this.known = [...tags.matchAll(/\*|"([^"]*)"/g)].map(([all, tag]) => tag ?? all);
    this.end = performance.now() + waitOf(call.query);
  }

  run(): void {
    this.call.readAt(flagOf(this.call.query, 'stale') ? asItIs : undefined, this.read);
  }

  private readonly read = (machine: Machine): void => {
    const { revision } = machine;
    this.look(machine, (found) => {
      const isNews = found ? !this.has(found.tag) : this.known.length > 0;
      if (isNews || performance.now() >= this.end) this.answer(found);
      else this.awaitChange(revision);
    });
  };

  private has(tag: string): boolean {
    return this.known.includes(tag) || this.known.includes('*');
  }

  private answer(found: Found | undefined): void {
    const { call, missing } = this;
    if (!found) {
      call.fail(missing);
      return;
    }
    // `no-cache` makes caches revalidate with the ETag.
    const headers = { etag: `"${found.tag}"`, 'cache-control': 'no-cache' };
    if (this.has(found.tag)) call.reply({ status: 304, headers });
    else call.reply({ status: 200, headers: { ...headers, ...found.headers }, body: found.body });
  }

  private awaitChange(after: Revision): void {
    const { call } = this;
    call.endsAtStop = true;
    const again = (): void => {
      stop();
      // Defer the read: the watch hub may be in the middle of delivering changes.
      setImmediate(() => call.readAt(asItIs, this.read));
    };
    const watcher = call.watch([this.range], after, {
      onChanges: () => {
        again();
        return true;
      },
      onCompacted: again,
    });
    const timer = setTimeout(again, Math.max(0, this.end - performance.now()));
    const stop = (): void => {
      clearTimeout(timer);
      watcher.cancel();
    };
    call.wait({ cancel: stop });
  }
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
