/** `quorate login` for people. */
import type { Command } from 'commander';
import { replaceFile } from '../../../base/system/replace-file.js';
import { errorMessage } from '../../../base/thrown.js';
import { credentialVariables } from '../../../client/auth/credentials.js';
import { reasonOf } from '../../../client/errors.js';
import {
  type CallSettings,
  callSettings,
  connectionFlags,
  givenCredentials,
  printResult,
} from '../../../terminal/call.js';
import { openConnection } from '../../../terminal/connect/connect.js';
import { noContextError, saveLogin } from '../../../terminal/contexts/saved-login.js';
import { selectedContext } from '../../../terminal/contexts/selection.js';
import { CommandError, usage } from '../../../terminal/exit-codes.js';
import { time } from '../../../terminal/output/table.js';
import { unreachable } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { endSession, savedSession } from '../../auth/end-session.js';
import { lines } from '../../auth/names.js';
import { type FlowOptions, SsoFlows, type SsoResult } from '../../auth/sso-flows.js';

export interface SsoLoginOptions extends FlowOptions {
  readonly device?: boolean;
  readonly out?: string;
}

export async function logInWithSso(options: SsoLoginOptions, self: Command, terminal: Terminal): Promise<void> {
  if (Object.values(givenCredentials(self)).some(Boolean))
    throw usage('this command is for single sign-on; "quorate context set" saves a local user or a token file');
  const { out } = options;
  const context = out === undefined ? selectedContext(connectionFlags(self), terminal) : undefined;
  if (!context && out === undefined)
    throw noContextError(
      terminal,
      'run "quorate context set NAME --endpoints …" and "quorate context use NAME", or specify --out',
    );
  const settings = callSettings(self, terminal);
  const { issuer, user, roles, session, expiresAtMs } = await runFlow(options, settings, terminal);
  if (context) {
    const replaced = savedSession(context, terminal);
    await saveLogin(context, { issuer, user, expiresAtMs }, session, terminal);
    // A later logout would not end it. If this fails, it expires by itself.
    if (replaced) await endSession(settings, replaced).catch(() => {});
    const variable = Object.values(credentialVariables).find((name) => terminal.environment[name]);
    if (variable) terminal.writeError(`warning: ${variable} is set, so only commands with --context use this login`);
  } else if (out !== undefined)
    await replaceFile(out, `${session}\n`).catch((error: unknown) => {
      throw new CommandError(`cannot write ${out}: ${errorMessage(error)}`);
    });
  const result = { user, roles, issuer, expiresAt: new Date(expiresAtMs), context: context?.name, file: out };
  const destination = context ? `context ${context.name}` : out;
  const summary = `logged in as ${user} until ${time(expiresAtMs)}; roles: ${roles.join(', ')}; saved in ${destination}`;
  printResult(terminal, settings.format, result, lines(summary));
}

async function runFlow(options: SsoLoginOptions, settings: CallSettings, terminal: Terminal): Promise<SsoResult> {
  const connection = openConnection(settings);
  try {
    const flows = new SsoFlows(connection, terminal, options);
    return await (options.device ? flows.onDevice() : flows.inBrowser());
  } catch (error) {
    throw reasonOf(error) === 'UNREACHABLE' ? unreachable(errorMessage(error), settings.endpoints) : error;
  } finally {
    await connection.close();
  }
}
