/** A command's connection to the cluster. */

import type { Command } from 'commander';
import { reasonOf } from '../client/errors.js';
import { connect, type QuorateClient, QuorateError } from '../client/index.js';
import { answer, callSettings, type Servers } from './call.js';
import type { Terminal } from './terminal.js';

export interface Session {
  readonly client: QuorateClient;
  readonly json: boolean;
  /** For authors and operators: who is logged in, or else the user of the system. */
  ownName(): Promise<string>;
  /** Prints the result: JSON for programs, text for people. */
  answer(document: object, text: () => string): void;
}

/** Connects, does the work, closes. */
export async function withClient(
  command: Command,
  terminal: Terminal,
  work: (session: Session) => Promise<void>,
): Promise<void> {
  const settings = callSettings(command, terminal);
  const { endpoints, json } = settings;
  const client = connect(settings);
  try {
    await work({
      client,
      json,
      ownName: async () => (await loginName(client, settings)) ?? terminal.user(),
      answer: (document, text) => answer(terminal, json, document, text),
    });
  } catch (error) {
    throw error instanceof QuorateError && error.reason === 'UNREACHABLE' ? unreachable(error, endpoints) : error;
  } finally {
    await client.close();
  }
}

/** Only the cluster knows whose a token or certificate is. */
async function loginName(client: QuorateClient, { user, token, tokenFile, tls }: Servers): Promise<string | undefined> {
  if (user || !(token || tokenFile || tls?.cert)) return user;
  try {
    return (await client.auth.whoAmI()).user;
  } catch (error) {
    if (reasonOf(error) === 'UNIMPLEMENTED') return undefined;
    throw error;
  }
}

/** What the system said, where gRPC tells of it among other things. */
export function causeIn(message: string): string {
  return /Last error: (?:Error: )?(.+?)\. Resolution note/.exec(message)?.[1] ?? message;
}

/** The client's sentence has the last member that was tried and what gRPC said of it; a person wants to know where to look and what to do. */
function unreachable(error: QuorateError, endpoints: readonly string[]): QuorateError {
  return new QuorateError(
    'UNREACHABLE',
    `no member answers at ${endpoints.join(', ')} (${causeIn(error.message)}): start the cluster, or name its members with --endpoints`,
  );
}
