/** Tells the operator which releases, scheduled changes and locks a restore brings back. */
import type { Revived, RevivedLock } from '../../../member/backup/revived.js';
import { counted, escapeControls, time } from '../../../terminal/output/table.js';

const maxLines = 20;
const lockNouns: Record<RevivedLock['kind'], string> = {
  consul: 'Consul lock',
  etcd: 'etcd lock or election',
  zookeeper: 'ZooKeeper lock or election',
  lease: 'key with a lease',
};

export function revivedLines({ releases, proposals, locks }: Revived): string[] {
  return [
    ...section(
      `it pauses ${counted(releases.length, 'open release')}, which may have been aborted after the backup; canaries keep the new version until you run "quorate config abort" or "quorate config resume":`,
      releases.map(({ namespace, id, keys }) => `release ${id} in ${namespace}: ${keys.join(', ')}`),
    ),
    ...section(
      `it holds ${counted(proposals.length, 'scheduled change')}, which may have been withdrawn after the backup; run "quorate config withdraw ID" or "quorate config resume ID" on each:`,
      proposals.map(
        ({ namespace, id, keys, author, atMs }) =>
          `proposal ${id} in ${namespace}${author && ` by ${author}`}, due ${time(atMs)}: ${keys.join(', ')}`,
      ),
    ),
    ...section(
      `it brings back ${counted(locks.length, 'lock')}, which may have changed hands after the backup; each is held until its lease or session ends:`,
      locks.map(({ kind, name }) => `${lockNouns[kind]} ${name}`),
    ),
  ];
}

function section(heading: string, items: readonly string[]): string[] {
  if (items.length === 0) return [];
  const more = items.length > maxLines ? [`and ${items.length - maxLines} more; --json lists them all`] : [];
  return [heading, ...[...items.slice(0, maxLines), ...more].map((item) => `  ${escapeControls(item)}`)];
}
