/** Names and grants on the command line, and in what is printed. */
import { InvalidArgumentError } from 'commander';
import type { RoleInfo } from '../../client/index.js';
import { CommandError, CommandExit } from '../exit-codes.js';
import { escapeControls, table } from '../table.js';

/** To the cluster an empty one means the caller, or all: not what a script with an unset variable wants. */
export function authName(text: string): string {
  if (text === '') throw new InvalidArgumentError('A name is not empty.');
  return text;
}

/** etcdctl takes name:password, which here would make the password a part of the name. */
export function checkLoginName(user: string): void {
  if (user.includes(':'))
    throw new CommandError(
      'a user with a password has no ":" in its name: the password is asked for, or comes from --new-password-file',
      CommandExit.USAGE,
    );
}

/** Collects a repeated option whose values may hold commas. */
export function repeated(text: string, previous: readonly string[] = []): string[] {
  return [...previous, text];
}

/** Kind, verb and names. A key with a space in it must not become the two ends of a range. */
export function grantOf(words: readonly string[]): string {
  return words.map((word, at) => (at < 2 ? word : word.replace(/\s/g, (space) => encodeURIComponent(space)))).join(' ');
}

/** For Session.answer: lines with names in them that others have chosen. */
export function lines(...texts: readonly string[]): () => string {
  return () => texts.map(escapeControls).join('\n');
}

export function roleTable(roles: readonly RoleInfo[]): string {
  return table(
    ['ROLE', 'GRANT'],
    roles.flatMap(({ name, grants }) => (grants.length > 0 ? grants : ['']).map((grant) => [name, grant])),
  );
}

export const usersOff = 'users are off: everybody may do everything';
