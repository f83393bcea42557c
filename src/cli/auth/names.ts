/** Parses and formats user names, role names and grants. */

import { InvalidArgumentError } from 'commander';
import { isJwt } from '../../base/auth/jwt.js';
import { isTokenSecret } from '../../base/auth/token-secret.js';
import { visibleName } from '../../base/text/visible-name.js';
import type { RoleInfo, TokenInfo, WorkloadRule } from '../../client/index.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { escapeControls, table } from '../../terminal/output/table.js';

/** Rejects an empty name, such as an unset shell variable. The cluster would read it as "the caller" or "all". */
export function authName(text: string): string {
  if (text === '') throw new InvalidArgumentError('The name must not be empty.');
  return text;
}

/** Rejects etcdctl's name:password form, which would make the password part of the user name. */
export function checkLoginName(user: string): void {
  if (user.includes(':'))
    throw new CommandError(
      'the name of a user with a password must not contain ":"; enter the password at the prompt, or use --new-password-file',
      CommandExit.USAGE,
    );
}

/** Rejects a secret given in place of the name, because the cluster would repeat it in its error and in the audit log. */
export function checkTokenName(name: string): void {
  if (isTokenSecret(name) || isJwt(name))
    throw new CommandError(
      'specify the token\'s name, not its secret: "quorate whoami --token-file FILE" shows the name',
      CommandExit.USAGE,
    );
}

/** Collects the values of a repeated option without splitting them at commas. */
export function repeated(text: string, previous: readonly string[] = []): string[] {
  return [...previous, text];
}

/** Joins kind, verb and names into a grant. Escapes whitespace so that a key with a space is not parsed as a range. */
export function grantOf(words: readonly string[]): string {
  return words.map((word, at) => (at < 2 ? word : word.replace(/\s/g, (space) => encodeURIComponent(space)))).join(' ');
}

/** Builds the text output of a command. Escapes control characters, because the lines contain untrusted names. */
export function lines(...texts: readonly string[]): () => string {
  return () => texts.map(escapeControls).join('\n');
}

export function roleTable(roles: readonly RoleInfo[]): string {
  return table(
    ['ROLE', 'GRANT'],
    roles.flatMap(({ name, grants }) => (grants.length > 0 ? grants : ['']).map((grant) => [visibleName(name), grant])),
  );
}

export function ruleText({ issuer, claims }: WorkloadRule): string {
  const conditions = Object.entries(claims).map(([claim, value]) => `${claim}=${value}`);
  return `JWTs of ${issuer} with ${conditions.join(' and ')}`;
}

export const authDisabledText = 'authentication is disabled: anyone who can connect has full access';

export function permissionsText({ permissions, grants }: TokenInfo): string {
  return permissions.length > 0 ? permissions.join(', ') : `at most ${grants.join(', ')}`;
}
