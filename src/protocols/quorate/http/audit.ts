/** Merges the audit logs of all members. */

import { RecentMap } from '../../../base/collections/recent-map.js';
import type { Key } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { namesText } from '../../../core/model/grant-text.js';
import { filterOf } from '../../../server/audit/filter.js';
import { removedMembers } from '../../../server/audit/removed-members.js';
import type { Calls } from '../../../server/call/calls.js';
import { PeerQuerier, type PeerResponses } from '../../../server/peer-query/peer-querier.js';
import type { PeerQueries } from '../../../server/peer-query/queries.js';
import type { AuditEntry } from '../../../wire/http/access.js';
import type { Output } from '../../../wire/http/routes.js';
import type { ListAuditRequest } from '../../../wire/proto/gen/quorate.js';
import { ifMayReadAudit } from '../audit.js';
import { cursorOf, defaultPageSize, tokenOf } from './fields.js';
import { json, type RouteHandlers } from './router.js';

const unfiltered: ListAuditRequest = {
  who: '',
  what: '',
  tokenName: '',
  sinceMs: 0,
  refused: false,
  logins: false,
  limit: defaultPageSize,
  pageToken: '',
};

export function auditRoutes({ replica }: Calls) {
  const querier = new PeerQuerier(replica, 'audit', limits.auditQueryMs);
  return {
    'GET /audit': json((input, call) => {
      const request = { ...unfiltered, ...input };
      // Validate the audit filter before querying the other members. If they rejected it, they would all be reported as
      // unresponsive.
      filterOf(request);
      const tokens = new URLSearchParams(cursorOf(input.pageToken));
      const queryFor = (member: string): PeerQueries['audit'] | undefined => {
        const pageToken = input.pageToken ? tokens.get(member) : '';
        return pageToken === null ? undefined : { request: { ...request, pageToken } };
      };
      ifMayReadAudit(call, () =>
        call.after(querier.queryEach(queryFor), (responses) => {
          const page = merged(responses, request.limit);
          const removed = removedMembers(call.machine, request);
          call.reply({ ...page, removedMembers: removed.length > 0 ? removed : undefined });
        }),
      );
    }),
  } satisfies Partial<RouteHandlers>;
}

/** Merges the members' pages, newest first. The page token holds a cursor for each member that has more entries. */
function merged({ responses, unreachable }: PeerResponses<'audit'>, limit: number): Output<'GET /audit'> {
  const pages = [...responses].map(([member, page]) => ({ ...page, member, taken: 0 }));
  // A member that has used up its page but has another one sorts first, which ends the merge. Its next page may hold
  // entries newer than those the other members have left.
  const nextAtMs = ({ entries, taken, nextPageToken }: (typeof pages)[number]): number =>
    entries[taken]?.atMs ?? (nextPageToken ? Number.MAX_SAFE_INTEGER : 0);
  const entries: AuditEntry[] = [];
  while (entries.length < limit) {
    const [page] = pages.toSorted((a, b) => nextAtMs(b) - nextAtMs(a));
    const entry = page?.entries[page.taken++];
    if (!entry) break;
    entries.push(entry);
  }
  const next = new URLSearchParams();
  for (const { member, tokens, taken, nextPageToken } of pages) {
    const token = tokens[taken] ?? nextPageToken;
    if (token) next.set(member, token);
  }
  const nextPageToken = next.size > 0 ? tokenOf(String(next)) : undefined;
  return { entries, recording: pages.some((page) => page.recording), silent: unreachable, nextPageToken };
}

const cacheSize = 100;
/**
 * How long to cache the lookup of who wrote a key. It is short because a result may be incomplete: audit entries are
 * written just after their revision is applied, and a member may not have responded.
 */
const cacheTtlMs = 10_000;

/** Finds who wrote a key. Results are cached, because the console polls and each lookup reads files on every member. */
export class KeyWriters {
  private readonly querier: PeerQuerier<'audit'>;
  private readonly cache = new RecentMap<string, { untilMs: number; responses: Promise<PeerResponses<'audit'>> }>(
    cacheSize,
  );

  constructor(private readonly calls: Calls) {
    this.querier = new PeerQuerier(calls.replica, 'audit');
  }

  /**
   * Returns the audit entries for the writes of a key.
   * @param revisions the revisions of the writes, newest first
   */
  async of(key: Key, revisions: readonly number[]): Promise<AuditEntry[]> {
    if (!this.calls.audit.isOn) return [];
    const what = namesText({ key });
    const id = `${revisions[0]} ${what}`;
    let lookup = this.cache.get(id);
    if (!lookup || lookup.untilMs < performance.now()) {
      const responses = this.querier.queryAll({ request: { ...unfiltered, what }, scanBytes: limits.writersScanBytes });
      lookup = { untilMs: performance.now() + cacheTtlMs, responses };
      this.cache.set(id, lookup);
    }
    const entries = [...(await lookup.responses).responses.values()].flatMap((page) => page.entries);
    const puts = entries.filter(({ action, outcome }) => action === 'key put' && outcome === 'ok');
    return revisions.flatMap((revision) => puts.find((entry) => entry.revision === revision) ?? []);
  }
}
