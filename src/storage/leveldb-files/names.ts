/** Names of the database's files: `000012.log`, `000015.ldb`, `MANIFEST-000011`. Numbers only rise, whatever they name. */
export type FileKind = 'log' | 'table' | 'manifest';

const patterns: Readonly<Record<FileKind, RegExp>> = {
  log: /^(\d+)\.log$/,
  table: /^(\d+)\.(?:ldb|sst)$/,
  manifest: /^MANIFEST-(\d+)$/,
};

export const CURRENT = 'CURRENT';

export function nameOf(kind: FileKind, number: number): string {
  const digits = String(number).padStart(6, '0');
  if (kind === 'manifest') return `MANIFEST-${digits}`;
  return `${digits}.${kind === 'log' ? 'log' : 'ldb'}`;
}

/** Undefined: it is no file of this kind. */
export function numberOf(kind: FileKind, name: string): number | undefined {
  const digits = patterns[kind].exec(name)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

/** The names of a kind by number, the smallest first. */
export function numbered(kind: FileKind, names: readonly string[]): ReadonlyMap<number, string> {
  const found: [number, string][] = [];
  for (const name of names) {
    const number = numberOf(kind, name);
    if (number !== undefined) found.push([number, name]);
  }
  return new Map(found.sort(([a], [b]) => a - b));
}
