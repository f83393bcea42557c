/** The session that `quorate login` saves for a context. */

import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { makeDirectorySync } from '../../base/system/make-directory.js';
import { replaceFile } from '../../base/system/replace-file.js';
import { CommandError, CommandExit, usage } from '../exit-codes.js';
import type { Terminal } from '../terminal.js';
import { contextNotFound, type NamedContext, type SavedLogin, sessionPath, storedContext } from './context-file.js';
import type { ClusterFlags } from './selection.js';
import { updateContexts } from './update-contexts.js';

export function loginAdvice({ context }: ClusterFlags): string {
  return `run "quorate login${context === undefined ? '' : ` --context ${context}`}"`;
}

/** @param advice What to do if nothing overrides a context. */
export function noContextError({ environment }: Terminal, advice: string): CommandError {
  return usage(
    environment.QUORATE_ENDPOINTS
      ? 'logins are saved in contexts, which QUORATE_ENDPOINTS overrides: unset it, or specify --context'
      : `logins are saved in contexts, and none is in use: ${advice}`,
  );
}

/** An expired login is an error, because falling back to other credentials would silently change the caller. */
export function sessionFileOf({ name, login }: NamedContext, advice: string, terminal: Terminal): string {
  const file = login && sessionPath(login, terminal);
  if (file && existsSync(file) && login.expiresAtMs > Date.now()) return file;
  throw new CommandError(`your login to context ${name} has expired; ${advice}`, CommandExit.DENIED);
}

export async function saveLogin(
  context: NamedContext,
  login: Omit<SavedLogin, 'id'>,
  session: string,
  terminal: Terminal,
): Promise<void> {
  const id = context.login?.id ?? randomBytes(8).toString('hex');
  const file = sessionPath({ id }, terminal);
  makeDirectorySync(path.dirname(file), 0o700);
  await replaceFile(file, `${session}\n`);
  await setLogin(context, { id, ...login }, terminal);
}

/** Without a login, this also deletes the session's file. */
export function setLogin({ name }: NamedContext, login: SavedLogin | undefined, terminal: Terminal): Promise<void> {
  return updateContexts(terminal, (all) => {
    const context = storedContext(all, name);
    if (!context) throw contextNotFound(all, name);
    return { ...all, contexts: { ...all.contexts, [name]: { ...context, login } } };
  });
}
