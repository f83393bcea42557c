/** Changes the contexts file. */

import { existsSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { makeDirectorySync } from '../../base/system/make-directory.js';
import { replaceFile } from '../../base/system/replace-file.js';
import { CommandError, CommandExit } from '../exit-codes.js';
import type { Terminal } from '../terminal.js';
import { type Contexts, readContexts, requireContextsPath, sessionPath } from './context-file.js';

const lockWaitMs = 5_000;
const lockRetryMs = 20;

/**
 * Replaces the file atomically, under a lock, so that concurrent commands do not lose each other's changes. Deletes the
 * session of each login that the change removes.
 */
export async function updateContexts(terminal: Terminal, change: (all: Contexts) => Contexts): Promise<void> {
  const named = requireContextsPath(terminal);
  // Keep a symbolic link, as dotfile managers create them.
  const file = existsSync(named) ? realpathSync(named) : named;
  makeDirectorySync(path.dirname(file), 0o700);
  const lock = `${file}.lock`;
  await acquire(lock);
  try {
    const before = readContexts(terminal);
    const after = change(before);
    await replaceFile(file, `${JSON.stringify(after, undefined, 2)}\n`);
    const kept = sessionsOf(after, terminal);
    for (const session of sessionsOf(before, terminal)) if (!kept.includes(session)) rmSync(session, { force: true });
  } finally {
    rmSync(lock, { force: true });
  }
}

function sessionsOf({ contexts }: Contexts, terminal: Terminal): string[] {
  return Object.values(contexts).flatMap(({ login }) => (login ? sessionPath(login, terminal) : []));
}

async function acquire(lock: string): Promise<void> {
  for (const deadline = performance.now() + lockWaitMs; performance.now() < deadline; await sleep(lockRetryMs)) {
    try {
      return writeFileSync(lock, '', { flag: 'wx', mode: 0o600 });
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    }
  }
  throw new CommandError(
    `another command is changing the contexts; if none is running, delete ${lock}`,
    CommandExit.PRECONDITION,
  );
}
