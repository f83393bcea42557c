/** Facts that a command carries only for the change log. Stored as JSON, so the field names are part of the formats. */

/** Shared by the entries of one push or run of `apply`. */
export interface ChangeGroup {
  readonly group?: string | undefined;
  readonly commitAuthor?: string | undefined;
  /** The first line of the Git commit's message. */
  readonly subject?: string | undefined;
}

/** A command's own author, comment and commit take precedence. */
export interface ChangeContext extends ChangeGroup {
  readonly author?: string | undefined;
  readonly comment?: string | undefined;
  readonly commit?: string | undefined;
  /** The IDs of the entries that the command undoes. Rollbacks of documents need none. */
  readonly undoes?: readonly number[] | undefined;
}

export interface WithContext {
  readonly context?: ChangeContext | undefined;
}

export function groupIn(source: ChangeGroup | undefined): ChangeGroup | undefined {
  const { group, commitAuthor, subject } = source ?? {};
  return group ? { group, commitAuthor, subject } : undefined;
}
