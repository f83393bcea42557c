import { randomUUID } from 'node:crypto';
import { changeHeader, formatChangeHeader } from '../base/change-header.js';
import { describeCommit } from './files/git-commit.js';
import type { Session } from './session.js';
import type { Terminal } from './terminal.js';

/**
 * Makes the session's further writes one change in the timeline.
 * @param source the file or directory whose repository has the commit
 */
export async function startChange(
  { connection }: Session,
  source: string | undefined,
  { author, commit }: { readonly author?: string | undefined; readonly commit?: string | undefined },
  terminal: Terminal,
): Promise<void> {
  const described = source && commit ? await describeCommit(source, commit, terminal) : undefined;
  const change = { id: randomUUID(), author: author ?? terminal.user(), commit, ...described };
  connection.writeHeaders = { [changeHeader]: formatChangeHeader(change) };
}
