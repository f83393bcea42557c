/** The user and the Git commit behind a document version. */

/** The parts of a version's history that say where it came from. Each is absent if it does not apply. */
export interface Provenance {
  /** The authenticated user. The cluster records it, whereas the author is whatever the caller stated. */
  readonly user?: string | undefined;
  /** The Git commit that the caller stated. It ends in `-dirty` if the content had uncommitted changes. */
  readonly commit?: string | undefined;
  /** The version that this one restores, if it is a rollback. */
  readonly rollbackTo?: number | undefined;
}

/** Follows the hash if the content differs from the commit, as in `git describe --dirty`. */
export const DIRTY_SUFFIX = '-dirty';

/** Accepts abbreviated hashes, and full ones of both SHA-1 and SHA-256 repositories. */
export function isCommitHash(text: string): boolean {
  return /^[0-9a-f]{7,64}$/.test(text);
}

/** Accepts a hash, with or without DIRTY_SUFFIX. */
export function isCommit(text: string): boolean {
  return isCommitHash(text.endsWith(DIRTY_SUFFIX) ? text.slice(0, -DIRTY_SUFFIX.length) : text);
}

export function shortCommit(commit: string): string {
  return commit.replace(/(?<=^[0-9a-f]{12})[0-9a-f]+/, '');
}

/** Returns only the fields that are set. In a protobuf message, the others are empty or 0. */
export function provenanceOf({ user, commit, rollbackTo }: Provenance): Provenance {
  return { ...(user && { user }), ...(commit && { commit }), ...(rollbackTo && { rollbackTo }) };
}

/** Names who made a change. The user comes first, so that a long or misleading author cannot hide it. */
export function byline({ author, user }: { readonly author: string } & Pick<Provenance, 'user'>): string {
  return user && author && author !== user ? `${user} (as ${author})` : user || author;
}

/** Warns that the directory still has what was rolled back. */
export function ownerWarning(directory: string): string {
  return `the directory "${directory}" manages this, so revert it in Git before the next "quorate apply"`;
}
