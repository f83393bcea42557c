/**
 * LevelDB's file names, such as `000012.log`, `000015.ldb` and `MANIFEST-000011`. All kinds share one increasing
 * counter.
 */
export type FileKind = 'log' | 'table' | 'manifest';

const patterns: Readonly<Record<FileKind, RegExp>> = {
  log: /^(\d+)\.log$/,
  table: /^(\d+)\.(?:ldb|sst)$/,
  manifest: /^MANIFEST-(\d+)$/,
};

export const CURRENT = 'CURRENT';
/** LevelDB's diagnostic log, and the name that it gives the previous one when it opens. */
export const INFO_LOG = 'LOG';
export const OLD_INFO_LOG = 'LOG.old';

export function nameOf(kind: FileKind, number: number): string {
  const digits = String(number).padStart(6, '0');
  if (kind === 'manifest') return `MANIFEST-${digits}`;
  return `${digits}.${kind === 'log' ? 'log' : 'ldb'}`;
}

/** Returns undefined if the name is not of this kind. */
export function numberOf(kind: FileKind, name: string): number | undefined {
  const digits = patterns[kind].exec(name)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

/** Returns the names of one kind, keyed by file number in ascending order. */
export function filesByNumber(kind: FileKind, names: readonly string[]): ReadonlyMap<number, string> {
  const found: [number, string][] = [];
  for (const name of names) {
    const number = numberOf(kind, name);
    if (number !== undefined) found.push([number, name]);
  }
  return new Map(found.sort(([a], [b]) => a - b));
}
