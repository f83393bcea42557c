import { isDenial, QuorateError } from '../../base/errors.js';
import type { Servers } from '../../terminal/call.js';
import { leaderOf, type MemberView, withConnection } from '../../terminal/connect/member-views.js';
import { type Finding, finding } from './findings.js';

const unusableAdvice =
  'register unusable records again, or delete them with "quorate cluster invalid-records --delete"';
const servedAdvice = 'records that are still served need no action; the next write repairs them';

/** Lists the invalid records. Users who are not administrators see only the members' alarm. */
export async function examineRecords(
  servers: Servers,
  members: readonly MemberView[],
  timeoutMs: number,
): Promise<Finding[]> {
  // Listing requires a quorum.
  if (!leaderOf(members)) return [];
  const endpoints = members.flatMap(({ status, address }) => (status ? address : []));
  try {
    const { records, total } = await withConnection({ ...servers, endpoints }, ({ cluster }) =>
      cluster.invalidRecords({ timeoutMs }),
    );
    if (total === 0) return [finding('records', 'cluster', 'ok', 'no invalid records')];
    const findings = records.map(({ key, problem, unusable }) =>
      unusable
        ? finding('records', 'cluster', 'failure', `${key}: ${problem}`, unusableAdvice)
        : finding('records', 'cluster', 'warning', `${key}: ${problem} (still served)`, servedAdvice),
    );
    const more = total - records.length;
    return more > 0 ? [...findings, finding('records', 'cluster', 'warning', `${more} more are invalid`)] : findings;
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error;
    if (isDenial(error.reason)) return [];
    const retry = 'try "quorate cluster invalid-records" with a longer --timeout';
    return [finding('records', 'cluster', 'warning', `not checked: ${error.message}`, retry)];
  }
}
