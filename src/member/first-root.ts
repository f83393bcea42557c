/** Builds the command that gives a new cluster its root user (replica/membership/founding.ts). */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { ExitCode, FatalError } from '../base/errors.js';
import { errorCode } from '../base/thrown.js';
import type { Command } from '../core/machine/commands/all.js';
import { ROOT_USER } from '../core/model/users.js';
import { isPasswordHash } from '../server/auth/password-hasher.js';
import { newSigningKey } from '../server/auth/sessions.js';
import { credentialsOfJoinFile, loadJoinFile } from './settings/join-file.js';
import type { Settings } from './settings/settings.js';
import { rootHashFile } from './settings/starts-closed.js';

/**
 * Reads the hash only now, because a member that does not found its cluster has no need for one.
 * @throws FatalError SETTINGS
 */
export function enableAuthCommand(settings: Settings): Command {
  const passwordHash = settings.joinFile === undefined ? hashBesideCa(settings) : hashIn(settings.joinFile);
  const admin = { user: ROOT_USER, passwordHash };
  return { kind: 'changeAuth', change: { action: 'enable', signingKey: newSigningKey(), admin } };
}

function hashBesideCa({ tls }: Settings): string {
  const file = path.join(path.dirname(tls?.caFile ?? ''), rootHashFile);
  const remedy = 'create it with "quorate certs password" and give it to every member';
  let hash: string;
  try {
    hash = readFileSync(file, 'utf8').trim();
  } catch (error) {
    const code = errorCode(error) ?? String(error);
    throw noHashError(`${file} ${code === 'ENOENT' ? 'does not exist' : `cannot be read (${code})`}`, remedy);
  }
  if (isPasswordHash(hash)) return hash;
  throw noHashError(`${file} holds no password hash`, remedy);
}

function hashIn(file: string): string {
  const { rootHash = '' } = loadJoinFile(file);
  if (isPasswordHash(rootHash)) return rootHash;
  throw noHashError(
    `${file} has no hash of root's password`,
    `run "quorate certs password" and "${credentialsOfJoinFile(file).renewal} --bootstrap"`,
    ' in a file for --settings',
  );
}

function noHashError(problem: string, remedy: string, where = ''): FatalError {
  return new FatalError(
    `a new cluster that listens beyond loopback starts with authentication enabled, but ${problem}: ${remedy}, or set "auth: off"${where} to give full access to anyone who can connect`,
    ExitCode.SETTINGS,
  );
}
