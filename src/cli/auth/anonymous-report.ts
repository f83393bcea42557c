/** Reports the anonymous clients that enabling authentication would break. Each member tracks only its own clients. */
import { isDenial, type QuorateError } from '../../base/errors.js';
import type { AnonymousCaller } from '../../client/index.js';
import { type AnonymousGrants, anonymousGrantLines, anonymousGrants } from '../../terminal/auth/roles.js';
import type { CallSettings } from '../../terminal/call.js';
import { withLearned } from '../../terminal/connect/member-views.js';
import { table, time } from '../../terminal/output/table.js';
import { causeIn, type Session } from '../../terminal/session.js';
import { lines } from './names.js';

export interface AnonymousReport extends AnonymousGrants {
  readonly callers: readonly AnonymousCaller[];
  readonly members: readonly MemberCount[];
}

/** When a member started counting anonymous requests, or why it did not respond. */
interface MemberCount {
  readonly name: string;
  readonly since: Date | null;
  readonly failure: string | null;
}

/** One day, minus an allowance for clock skew. */
const fullDayMs = 86_100_000;
/** RPCs to ignore: those of the auth commands themselves, and the member list that every client requests. */
const ignoredCalls = /^\/quorate\.v1\.(?:AuthService\/|ClusterService\/ListMembers$)/;

export async function anonymousReport(
  { client, connection }: Pick<Session, 'client' | 'connection'>,
  settings: CallSettings,
): Promise<AnonymousReport> {
  const started = (await client.cluster.members()).members.filter(({ clientAddress }) => clientAddress !== '');
  const responses = await withLearned(
    settings,
    { cluster: connection.endpoints.cluster, addresses: started.map(({ clientAddress }) => clientAddress) },
    ({ auth }) =>
      Promise.all(
        started.map(({ name, clientAddress }) =>
          auth.anonymousCallers(clientAddress).then(
            ({ since, callers }) => ({ member: { name, since, failure: null }, callers }),
            (error: QuorateError) => {
              if (isDenial(error.reason)) throw error;
              return { member: { name, since: null, failure: causeIn(error.message) }, callers: [] };
            },
          ),
        ),
      ),
  );
  return {
    callers: mergeCallers(responses.flatMap(({ callers }) => callers).filter(({ call }) => !ignoredCalls.test(call))),
    members: responses.map(({ member }) => member),
    ...(await anonymousGrants(client)),
  };
}

function mergeCallers(callers: readonly AnonymousCaller[]): AnonymousCaller[] {
  const rows = new Map<string, AnonymousCaller>();
  for (const caller of callers) {
    const key = `${caller.address} ${caller.protocol} ${caller.call}`;
    const known = rows.get(key);
    const latest = known && known.lastAt > caller.lastAt ? known : caller;
    rows.set(key, { ...latest, count: caller.count + (known?.count ?? 0) });
  }
  return [...rows].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, row]) => row);
}

export function reportText(report: AnonymousReport): string {
  const rows = report.callers.map(({ address, protocol, call, count, lastAt }) => [
    address,
    protocol,
    call,
    count,
    time(lastAt.getTime()),
  ]);
  const callers =
    rows.length === 0
      ? 'No member reports an anonymous request in the last 24 hours.'
      : `These clients sent anonymous requests in the last 24 hours. With authentication enabled they are denied, unless a role below allows them:\n${table(['ADDRESS', 'PROTOCOL', 'CALL', 'COUNT', 'LAST (UTC)'], rows)}`;
  return `${callers}\n${lines(...report.members.flatMap(coverageWarning), '', ...anonymousGrantLines(report))()}`;
}

function coverageWarning({ name, since, failure }: MemberCount): string[] {
  if (!since) return [`${name} did not respond, so its clients are not listed: ${failure}`];
  if (Date.now() - since.getTime() >= fullDayMs) return [];
  return [`${name} has counted requests only since it started at ${time(since.getTime())}`];
}
