/** Notes the versions of Node.js that no longer get security fixes. Quorate still supports them, so no check fails. */
import { inOrder, type MemberView } from '../../terminal/connect/member-views.js';
import { type Finding, finding } from './findings.js';
import { thisHost } from './host.js';

/** By major version, from https://github.com/nodejs/Release. */
const endOfLife: Readonly<Record<number, string>> = {
  20: '2026-04-30',
  21: '2024-06-01',
  22: '2027-04-30',
  23: '2025-06-01',
  24: '2028-04-30',
  25: '2026-06-01',
  26: '2029-04-30',
  27: '2030-04-30',
};

const note = 'this version of Node.js still works, but gets no security fixes: move to a supported LTS release';

export function noteEndOfLife(
  members: readonly MemberView[],
  ownVersion = process.versions.node,
  nowMs = Date.now(),
): Finding[] {
  const runtimes = inOrder(members).flatMap(({ status }) =>
    status?.safeguards ? { of: status.name, version: status.safeguards.nodeVersion } : [],
  );
  return [...runtimes, { of: thisHost, version: ownVersion }].flatMap(({ of, version }) => {
    const end = endOfLife[Number.parseInt(version, 10)];
    if (end === undefined || nowMs < Date.parse(end)) return [];
    return { ...finding('versions', of, 'ok', `Node.js ${version} reached its end of life on ${end}`), note };
  });
}
