/** Adds unique keys to rows that may be identical. */
export function withKeys<Row>(rows: readonly Row[], nameOf: (row: Row) => string): (Row & { key: string })[] {
  const seen = new Map<string, number>();
  return rows.map((row) => {
    const name = nameOf(row);
    seen.set(name, (seen.get(name) ?? 0) + 1);
    return { ...row, key: `${name} ${seen.get(name)}` };
  });
}
