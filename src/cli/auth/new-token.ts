/** Hands the secret of a new token over, on standard output or in a file. */
import { lstatSync } from 'node:fs';
import { type Command, Option } from 'commander';
import { replaceFile } from '../../base/system/replace-file.js';
import { errorMessage } from '../../base/thrown.js';
import type { TokenInfo } from '../../client/index.js';
import { formatOf } from '../../terminal/call.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { escapeControls, time } from '../../terminal/output/table.js';
import { duration, filePath } from '../../terminal/parse.js';
import type { Session } from '../../terminal/session.js';
import { lines } from './names.js';

export interface TokenOptions {
  readonly ttl?: number;
  readonly out?: string;
}

export function ttlOption(): Option {
  return new Option('--ttl <duration>', 'lifetime of the token (default: 90d)').argParser(duration);
}

export function outOption(): Option {
  return new Option('--out <file>', 'write the token to this file, readable only by you').argParser(filePath);
}

/** Writing the token replaces the --out path with a new file, which would destroy a device or a symlink. */
export function checkTokenFile({ out }: TokenOptions): void {
  if (out !== undefined && lstatSync(out, { throwIfNoEntry: false })?.isFile() === false)
    throw new CommandError(`${out} is not a regular file; omit --out to print the token`, CommandExit.USAGE);
}

/** @param notes lines that precede the summary */
export async function deliverToken(
  { client, printResult, writeError }: Session,
  command: Command,
  { secret, ...token }: TokenInfo & { readonly secret: string },
  { out }: TokenOptions,
  notes: readonly string[] = [],
): Promise<void> {
  const { name, user } = token;
  const summary = `token ${name} of ${user}: expires ${time(token.expiresAt.getTime())}`;
  if (out === undefined || out === '-') {
    if (!formatOf(command))
      for (const line of [...notes, `${summary}; it will not be shown again`]) writeError(escapeControls(line));
    return printResult({ ...token, secret }, () => secret);
  }
  await replaceFile(out, `${secret}\n`).catch(async (error: unknown) => {
    const outcome = await client.auth.revokeToken(name, { user }).then(
      () => 'the token was revoked',
      () => 'revoke the token with "quorate token revoke"',
    );
    throw new CommandError(`cannot write ${out} (${errorMessage(error)}); ${outcome}`);
  });
  printResult({ ...token, file: out }, lines(...notes, `${summary}; saved to ${out}`));
}
