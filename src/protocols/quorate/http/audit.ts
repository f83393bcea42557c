/** Merges the audit logs of all members. */

import type { Key } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { RecentMap } from '../../../base/recent-map.js';
import { namesText } from '../../../core/model/grant-text.js';
import { filterOf } from '../../../server/audit/filter.js';
import type { Calls } from '../../../server/call/calls.js';
import { type Heard, Inquirer } from '../../../server/inquiry/inquirer.js';
import type { Questions } from '../../../server/inquiry/questions.js';
import type { AuditEntry } from '../../../wire/http/access.js';
import type { Output } from '../../../wire/http/routes.js';
import type { ListAuditRequest } from '../../../wire/proto/gen/quorate.js';
import { ifMayReadAudit } from '../audit.js';
import { defaultPageSize, placeOf, tokenOf } from './fields.js';
import { json, type RouteHandlers } from './router.js';

const unfiltered: ListAuditRequest = {
  who: '',
  what: '',
  sinceMs: 0,
  refused: false,
  logins: false,
  limit: defaultPageSize,
  pageToken: '',
};

export function auditRoutes({ replica }: Calls) {
  const inquirer = new Inquirer(replica, 'audit', limits.auditInquiryMs);
  return {
    'GET /audit': json((input, call) => {
      const request = { ...unfiltered, ...input };
      // Validate the filter here. If the members rejected it, they would all appear unresponsive.
      filterOf(request);
      const tokens = new URLSearchParams(placeOf(input.pageToken));
      const questionFor = (member: string): Questions['audit'] | undefined => {
        const pageToken = input.pageToken ? tokens.get(member) : '';
        return pageToken === null ? undefined : { request: { ...request, pageToken } };
      };
      ifMayReadAudit(call, () =>
        call.settle(inquirer.askEach(questionFor).then((heard) => merged(heard, request.limit))),
      );
    }),
  } satisfies Partial<RouteHandlers>;
}

/** Merges the members' pages, newest first. The page token holds a cursor for each member that has more entries. */
function merged({ answers, silent }: Heard<'audit'>, limit: number): Output<'GET /audit'> {
  const pages = [...answers].map(([member, page]) => ({ ...page, member, taken: 0 }));
  // A member's next page may hold entries newer than everything the other members have left.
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
  return { entries, recording: pages.some((page) => page.recording), silent, nextPageToken };
}

const keysRemembered = 100;
/**
 * Cache TTL. It is short because audit entries are written just after their revision is applied, and a member may not
 * have responded.
 */
const rememberedMs = 10_000;

/** Finds who wrote a key. Results are cached, because the console polls and each lookup reads files on every member. */
export class KeyWriters {
  private readonly inquirer: Inquirer<'audit'>;
  private readonly known = new RecentMap<string, { untilMs: number; heard: Promise<Heard<'audit'>> }>(keysRemembered);

  constructor(private readonly calls: Calls) {
    this.inquirer = new Inquirer(calls.replica, 'audit');
  }

  /** @param revisions newest first */
  async of(key: Key, revisions: readonly number[]): Promise<AuditEntry[]> {
    if (!this.calls.audit.isOn) return [];
    const what = namesText({ key });
    const id = `${revisions[0]} ${what}`;
    let look = this.known.get(id);
    if (!look || look.untilMs < performance.now()) {
      const heard = this.inquirer.askAll({ request: { ...unfiltered, what }, scanBytes: limits.writersScanBytes });
      look = { untilMs: performance.now() + rememberedMs, heard };
      this.known.set(id, look);
    }
    const entries = [...(await look.heard).answers.values()].flatMap((page) => page.entries);
    const puts = entries.filter(({ action, outcome }) => action === 'key put' && outcome === 'ok');
    return revisions.flatMap((revision) => puts.find((entry) => entry.revision === revision) ?? []);
  }
}
