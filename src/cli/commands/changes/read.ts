/** Reads the timeline: its newest entries, and then those that are added. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Code, isDenial, QuorateError } from '../../../base/errors.js';
import type { Change, ChangePage, ChangeQuery, QuorateClient } from '../../../client/index.js';
import type { Terminal } from '../../../terminal/terminal.js';

export type Listing = Omit<ChangePage, 'nextPageToken'> & { readonly more: boolean };

const pageSize = 1_000;
const pollEveryMs = 500;
const outageCodes: readonly number[] = [Code.UNAVAILABLE, Code.DEADLINE_EXCEEDED, Code.RESOURCE_EXHAUSTED];

export async function newest(
  client: QuorateClient,
  query: ChangeQuery,
  limit = Number.POSITIVE_INFINITY,
): Promise<Listing> {
  const changes: Change[] = [];
  const silent = new Set<string>();
  let page: ChangePage | undefined;
  do {
    const pageToken: string | undefined = page?.nextPageToken;
    page = await client.changes.list({ ...query, pageToken, limit: Math.min(limit - changes.length, pageSize) });
    changes.push(...page.changes);
    for (const member of page.silent) silent.add(member);
  } while (page.nextPageToken && changes.length < limit);
  const { nextPageToken, unknownService, notCovered } = page;
  return { changes, more: nextPageToken !== undefined, silent: [...silent], unknownService, notCovered };
}

/** Yields the entries after `query.afterId` in batches, oldest first, until Ctrl-C. Like a watch, it ends only if access is denied. */
export async function* added(client: QuorateClient, query: ChangeQuery, terminal: Terminal): AsyncGenerator<Change[]> {
  const signal = terminal.interrupted();
  let { afterId = 0 } = query;
  let reported: string | undefined;
  while (await sleep(pollEveryMs, true, { signal }).catch(() => false))
    try {
      // Moving past the entries that do not match keeps the member from searching them again.
      const [last] = (await client.changes.list({ afterId, limit: 1, signal })).changes;
      const changes = last ? (await newest(client, { ...query, afterId, signal })).changes : [];
      afterId = Math.max(afterId, last?.id ?? 0, changes[0]?.id ?? 0);
      if (reported !== undefined) terminal.writeError('the cluster is responding again');
      reported = undefined;
      if (changes.length > 0) yield changes.toReversed();
    } catch (error) {
      if (signal.aborted) return;
      if (!(error instanceof QuorateError) || isDenial(error.reason)) throw error;
      const isOutage = outageCodes.includes(error.code);
      const cause = isOutage ? 'UNREACHABLE' : error.reason;
      if (cause !== reported)
        terminal.writeError(`${isOutage ? 'no response from the cluster' : error.message}; retrying (Ctrl-C to stop)`);
      reported = cause;
    }
}
