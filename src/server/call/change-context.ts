/** Adds what a request says about its change to the commands that it replicates. */
import { hash, randomUUID } from 'node:crypto';
import { parseChangeHeader } from '../../base/change-header.js';
import { isCommit } from '../../base/documents/provenance.js';
import { type Command, declarations, type SingleCommand } from '../../core/machine/commands/all.js';
import type { ChangeContext } from '../../core/model/change-context.js';

/** Txns and registrations are frequent, and no part of a larger change, so they do not pay for a context. */
export function takesContext(command: Command): command is SingleCommand {
  const { kind } = command;
  return kind !== 'bulk' && kind !== 'txn' && kind !== 'register' && declarations[kind].timeline.entries !== undefined;
}

export function contextOfHeader(header: string, user: string | undefined): ChangeContext {
  const { id, author, commit = '', commitAuthor, subject } = parseChangeHeader(header);
  return {
    author: user === undefined ? author : undefined,
    commit: isCommit(commit) ? commit : undefined,
    ...(id && { group: groupFor(user, id), commitAuthor, subject }),
  };
}

/** The entries of documents and releases take their commit from the version, so a command that writes one gets it too. */
export function inContext(command: SingleCommand, stated: ChangeContext): SingleCommand {
  const context = { ...stated, ...command.context };
  return 'publishedAtMs' in command
    ? { ...command, commit: command.commit ?? context.commit, context }
    : { ...command, context };
}

/** The user is part of the hash, so that nobody can add entries to someone else's change. */
export function groupFor(user: string | undefined, id: string = randomUUID()): string {
  return hash('sha256', JSON.stringify([user, id])).slice(0, 24);
}
