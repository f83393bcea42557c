/** Presents the entries of one publication, push or run of `apply` as one change. Shared by the CLI and the console. */

/** Splits a list into runs of neighbors with the same group. Others stay apart, so that the list stays in order of time. */
export function inGroups<Entry extends { readonly group?: string | undefined }>(
  entries: readonly Entry[],
): [Entry, ...Entry[]][] {
  const runs: [Entry, ...Entry[]][] = [];
  for (const entry of entries) {
    const last = runs.at(-1);
    if (entry.group && last?.[0].group === entry.group) last.push(entry);
    else runs.push([entry]);
  }
  return runs;
}

/** @param size the number of the group's entries, of which a filter or a page may show fewer */
export function groupTitle(shown: number, size = shown): string {
  return shown < size ? `${shown} of the ${size} entries of one change` : `One change with ${shown} entries`;
}
