/** An edit of any document of a temporary change cancels the revert of all of them, so tools stop before making one. */

/** Starts the `why` of a temporary proposal whose revert an edit has canceled. */
export const REVERT_CANCELED = 'it will not be reverted: ';

interface Name {
  readonly namespace: string;
  readonly key: string;
}

interface Proposal {
  readonly state: string;
  readonly why: string;
  readonly changes: readonly (Name & { readonly derived: boolean })[];
}

export function isRevertCanceled({ why }: Pick<Proposal, 'why'>): boolean {
  return why.startsWith(REVERT_CANCELED);
}

/** Returns the full names of the documents that the proposal has yet to revert, without those that only follow a layer. */
export function temporaryDocuments({ state, why, changes }: Proposal): string[] {
  if (state !== 'TEMPORARY' || isRevertCanceled({ why })) return [];
  return changes.filter(({ derived }) => !derived).map(({ namespace, key }) => `${namespace}/${key}`);
}

/** Returns true if the version is the revert of a temporary change. Its comment is replicated state, so it never varies. */
export function endsTemporaryChange({ comment }: { readonly comment: string }): boolean {
  return /^proposal \d+ has ended(?::|$)/.test(comment);
}
