/** Tells the operator what a restore has undone. A backup cannot know of later changes, so these are their kinds. */

/** @param savedAt undefined if the backup does not record it */
export function redoLines(savedAt: string | undefined): string[] {
  return [
    `changes made after ${savedAt ?? 'the backup'} are lost; once the cluster runs, redo them:`,
    '  Git: run "quorate apply" on the latest commit',
    '  other documents: publish them again; programs keep lost versions in CACHE-FILE.lost-*, and "config sync" in ..quorate/lost-*',
    '  overrides: repeat "quorate service status", "drain" and "weight", and any freeze or evacuation; until then, instances that were taken out get traffic',
    '  tokens: create the newer tokens and users again, and revoke again those that were revoked, because they are valid now',
    '  the audit/*.jsonl files in the old data directories list what was changed',
  ];
}
