/** Formats the summary of a snapshot file as text or JSON. */

import type { SnapshotSummary } from '../../../member/backup/inspect.js';
import { describeSurplus } from '../../../storage/corruption.js';
import { counted, size, table } from '../../../terminal/output/table.js';
import type { Terminal } from '../../../terminal/terminal.js';

export function summaryJson(file: string, { metadata, state, keys, versions, leases, bytes, sha256 }: SnapshotSummary) {
  return {
    file,
    savedBy: metadata ? `quorate ${metadata.version}` : 'etcdctl',
    savedAt: metadata?.savedAt ?? null,
    clusterId: metadata?.clusterId ?? null,
    members: (state.membership.records ?? []).map(({ name }) => name).sort(),
    revision: state.revision,
    compactedRevision: state.compactedRevision,
    index: state.appliedIndex,
    term: state.appliedTerm,
    keys,
    versions,
    leases,
    bytes,
    sha256,
    verified: true,
  };
}

/** Formats the summary as a two-column table. */
export function summaryText(file: string, summary: SnapshotSummary): string {
  const shown = summaryJson(file, summary);
  const { clusterId, members, savedAt, savedBy } = shown;
  const rows: [string, string][] = [
    ['SNAPSHOT', file],
    ['cluster', clusterId === null ? 'unknown (saved by etcdctl)' : clusterId.toString(16)],
    ['members', members.join(', ')],
    ['saved', `${savedAt === null ? '' : `${savedAt} `}by ${savedBy}`],
    ['revision', `${shown.revision} (compacted up to ${shown.compactedRevision})`],
    ['index', `${shown.index} of term ${shown.term}`],
    ['keys', `${shown.keys} (${counted(shown.versions, 'version')})`],
    ['leases', String(shown.leases)],
    ['size', size(shown.bytes)],
    ['sha256', `${shown.sha256}, verified`],
  ];
  const [header = ['', ''], ...rest] = rows;
  return table(header, rest);
}

/** Warns if a snapshot has key versions that had been deleted. */
export function warnOfSurplus(terminal: Terminal, surplus: number): void {
  if (surplus === 0) return;
  terminal.writeError(
    `warning: ${describeSurplus(surplus)}. The snapshot can be restored. Old values of existing keys are harmless, but a deleted key or document may exist again, and so may a user, role or token: check them as docs/reference/upgrade-notes.md describes`,
  );
}
