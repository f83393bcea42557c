/** Keys for rows that can be alike in everything. */
export function withKeys<Row>(rows: readonly Row[], nameOf: (row: Row) => string): (Row & { key: string })[] {
  const seen = new Map<string, number>();
  return rows.map((row) => {
    const name = nameOf(row);
    seen.set(name, (seen.get(name) ?? 0) + 1);
    return { ...row, key: `${name} ${seen.get(name)}` };
  });
}
