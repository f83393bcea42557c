/** `quorate login --jwt-file`: exchanges a workload's JWT for an ordinary token in a file. */
import { lstatSync, readFileSync } from 'node:fs';
import type { Command } from 'commander';
import { isTokenSecret } from '../../../base/auth/token-secret.js';
import { replaceFile } from '../../../base/system/replace-file.js';
import { errorMessage } from '../../../base/thrown.js';
import { QuorateClient } from '../../../client/quorate-client.js';
import { DerivedToken, jwtOf } from '../../../terminal/auth/derived-token.js';
import { callSettings, printResult } from '../../../terminal/call.js';
import { openConnection } from '../../../terminal/connect/connect.js';
import { asUsage } from '../../../terminal/credentials.js';
import { CommandError, usage } from '../../../terminal/exit-codes.js';
import { escapeControls, time } from '../../../terminal/output/table.js';
import { filePath } from '../../../terminal/parse.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { lines } from '../../auth/names.js';

export interface JwtLoginOptions {
  readonly jwtFile?: string;
  readonly out?: string;
  readonly renew?: boolean;
}

export function withJwtOptions(command: Command): Command {
  return command
    .option('--jwt-file <file>', "exchange the workload's JWT in this file for a token that lasts an hour", filePath)
    .option('--out <file>', 'write the token or session to this file, readable only by you', filePath)
    .option('--renew', 'with --jwt-file: keep running, and extend the token for as long as the JWT is replaced');
}

export async function logInWithJwt(options: JwtLoginOptions, self: Command, terminal: Terminal): Promise<void> {
  const { jwtFile, out, renew } = options;
  if (jwtFile === undefined || out === undefined) throw usage('specify both --jwt-file and --out');
  const jwt = asUsage(() => jwtOf({ tokenFile: jwtFile }));
  if (!jwt) throw usage(`${jwtFile} does not contain a JWT with an expiry`);
  const earlier = secretIn(out);
  const settings = { ...callSettings(self, terminal), anonymous: false };
  // A pipe can be read only once.
  const credentials = { token: jwt.file ? undefined : jwt.reveal(), tokenFile: jwt.file };
  const client = new QuorateClient(openConnection({ ...settings, ...credentials }));
  try {
    const derived = new DerivedToken(client, jwt, earlier);
    const token = await derived.exchange();
    if (earlier === undefined)
      await replaceFile(out, `${derived.secret}\n`).catch((error: unknown) => {
        throw new CommandError(`cannot write ${out}: ${errorMessage(error)}`);
      });
    const summary = `token ${token.name} of ${token.user}: expires ${time(token.expiresAt.getTime())}`;
    printResult(terminal, settings.format, { ...token, file: out }, lines(`${summary}; saved to ${out}`));
    if (renew) await derived.keep(terminal.interrupted(), (message) => terminal.writeError(escapeControls(message)));
  } finally {
    await client.close();
  }
}

/** Returns the secret of an earlier run. The program has already read it, so a restarted sidecar must keep it. */
function secretIn(file: string): string | undefined {
  const stats = lstatSync(file, { throwIfNoEntry: false });
  if (!stats) return undefined;
  const text = stats.isFile() ? readFileSync(file, 'utf8').trim() : undefined;
  if (text === '') return undefined;
  if (text !== undefined && isTokenSecret(text)) return text;
  throw usage(`${file} exists and is not a token file; remove it, or choose another file for --out`);
}
