import type { Revision } from '../../../base/ids.js';
import { processMemory } from '../../../base/memory/process-memory.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import type { Permissions } from '../../../core/model/permissions.js';
import type { Member } from '../../../server/call/access.js';
import { type HttpCall, lengthOf } from '../../../server/http/http-call.js';
import { EncodedResponse } from '../http/encoded-response.js';
import type { Query } from './blocking.js';
import { SharedWatches } from './shared-watches.js';

export interface Requester {
  readonly call: Pick<HttpCall, 'over' | 'wait' | 'fail'>;
  readonly queryKey: string;
  /** Distinguishes requests that share a watch, but get different results at this revision. */
  readonly variant?: string;
  /** Lists are indented while they are built, so such requests share only with each other. */
  readonly isPretty?: boolean;
  /**
   * The permissions that the query runs with. They are compared by identity, because any permission change creates new
   * Rights objects.
   */
  readonly permissions: Permissions;
  readonly runQuery: Query;
  onResponse(response: EncodedResponse, revision: Revision): void;
  /** Called when the shared query was abandoned, so this request must run its own. Must not throw. */
  wake(): void;
}

/** A query in flight. One request runs it, possibly over many event loop turns, and the others wait for its result. */
interface InFlightQuery {
  readonly runner: Requester;
  readonly others: Set<Requester>;
  isDone: boolean;
}

/** Cached responses and in-flight queries, by query key. */
type Responses = Map<string, EncodedResponse | InFlightQuery>;

const entryOverheadBytes = 1024;
/** How long a response that exceeds the cache's limit by itself is kept. */
const oversizedMs = 1_000;

/**
 * Deduplicates blocking queries. One change often wakes many identical queries, so each response is computed once per
 * revision and set of permissions.
 */
export class SharedResponses {
  readonly watches = new SharedWatches();
  private revision = 0 as Revision;
  private byPermissions = new WeakMap<Permissions, Responses>();
  private cachedBytes = 0;
  private expiry: NodeJS.Timeout | undefined;
  private hasLeader: boolean | undefined;

  /**
   * Whether the cluster has a leader. The result is cached for one batch of responses, because building the status is
   * expensive.
   */
  knowsLeader(member: Member): boolean {
    if (this.hasLeader === undefined) {
      this.hasLeader = member.status().leader !== undefined;
      queueMicrotask(() => {
        this.hasLeader = undefined;
      });
    }
    return this.hasLeader;
  }

  find(requester: Requester, machine: StateMachine): void {
    const { revision } = machine;
    if (revision !== this.revision) {
      this.clear();
      this.revision = revision;
    }
    let responses = this.byPermissions.get(requester.permissions);
    if (!responses) {
      responses = new Map();
      this.byPermissions.set(requester.permissions, responses);
    }
    const known = responses.get(keyOf(requester));
    if (known instanceof EncodedResponse) requester.onResponse(known, revision);
    else if (known) {
      known.others.add(requester);
      requester.call.wait({ cancel: () => void known.others.delete(requester) });
    } else this.search(requester, machine, responses);
  }

  private search(runner: Requester, machine: StateMachine, responses: Responses): void {
    const { revision } = machine;
    const { permissions } = runner;
    const queryKey = keyOf(runner);
    const search: InFlightQuery = { runner, others: new Set(), isDone: false };
    runner.runQuery(machine, (found) => {
      search.isDone = true;
      const response = new EncodedResponse(found);
      responses.set(queryKey, response);
      if (revision === this.revision) this.account(permissions, queryKey, response);
      for (const requester of [runner, ...search.others]) deliver(requester, response, revision);
    });
    if (search.isDone) return;
    responses.set(queryKey, search);
    this.watchForAbandonment(search, responses);
  }

  /**
   * Adds a response to the cache's size and evicts all other responses if the cache is over its limit. The new response
   * is kept for a moment however large it is, because more blocking queries are about to need it.
   */
  private account(permissions: Permissions, queryKey: string, response: EncodedResponse): void {
    const { body } = response.found;
    const maxBytes = processMemory.budget('consulCacheBytes');
    const bytes = queryKey.length + (typeof body === 'string' ? body.length : lengthOf(body)) + entryOverheadBytes;
    this.cachedBytes += bytes;
    if (this.cachedBytes <= maxBytes) return;
    this.clear();
    this.byPermissions.set(permissions, new Map([[queryKey, response]]));
    this.cachedBytes = bytes;
    if (bytes > maxBytes) this.expiry = setTimeout(this.clear, oversizedMs).unref();
  }

  private readonly clear = (): void => {
    clearTimeout(this.expiry);
    this.byPermissions = new WeakMap();
    this.cachedBytes = 0;
  };

  /**
   * Detects an abandoned query, which never calls back if its request fails or its client disconnects. Polling on every
   * event loop turn is free, because the query keeps the loop busy anyway.
   */
  private watchForAbandonment(search: InFlightQuery, responses: Responses): void {
    const { runner, others, isDone } = search;
    if (isDone) return;
    if (!runner.call.over) {
      setImmediate(() => this.watchForAbandonment(search, responses));
      return;
    }
    if (responses.get(keyOf(runner)) === search) responses.delete(keyOf(runner));
    for (const requester of others) requester.wake();
  }
}

function keyOf({ queryKey, variant = '', isPretty = false }: Requester): string {
  return `${isPretty} ${variant.length} ${variant}${queryKey}`;
}

/** Delivers a response to one waiter. An exception fails that waiter's request, not the request that ran the query. */
function deliver(requester: Requester, response: EncodedResponse, revision: Revision): void {
  try {
    requester.onResponse(response, revision);
  } catch (thrown) {
    requester.call.fail(thrown);
  }
}
