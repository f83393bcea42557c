/** The kinds of files that can take the largest share of a disk's used space. */

/** The index of each value is its number in a StatusReport. */
export const diskUses = [undefined, 'database', 'audit', 'backups', 'setAside', 'other'] as const;
export type DiskUse = NonNullable<(typeof diskUses)[number]>;

const descriptions: Readonly<Record<DiskUse, string>> = {
  database: 'the database',
  audit: 'the audit log: lower audit.size or audit.files, or move audit.directory to another volume',
  backups: 'scheduled backups: lower snapshots.keep, or move snapshots.directory to another volume',
  setAside:
    'data that was set aside, in or next to the data directory: move it to another volume, or delete it once the cluster is healthy',
  other: "other programs' files",
};

/**
 * Returns a sentence to append to a message, or '' if the use is unknown. It has no amounts, so that the members' alarms
 * have the same message and are reported as one.
 */
export function diskUseText(use: DiskUse | undefined): string {
  return use ? `. The largest share of the used space is ${descriptions[use]}` : '';
}
