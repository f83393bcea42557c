/** A command's connection to the cluster. */

import type { Command } from 'commander';
import { QuorateError } from '../base/errors.js';
import type { QuorateClient } from '../client/client.js';
import { reasonOf } from '../client/errors.js';
import { answer, type CallSettings, callSettings, type Format, type Servers } from './call.js';
import { connect } from './connect/connect.js';
import { consumerOfCommand } from './consumer-option.js';
import { escapeControls } from './table.js';
import type { Terminal } from './terminal.js';

export interface Session extends Pick<Terminal, 'complain'> {
  readonly client: QuorateClient;
  readonly format: Format;
  /** For authors and operators: who is logged in, or else the user of the system. */
  ownName(): Promise<string>;
  /** Once. The first change does it by itself; call it before a question, and before writes in bulk. */
  tellCluster(): Promise<void>;
  /** Prints the result: data for programs, text for people. */
  answer(document: object, text: () => string): void;
}

/** Connects, does the work, closes. */
export async function withClient<T>(
  command: Command,
  terminal: Terminal,
  work: (session: Session) => Promise<T>,
): Promise<T> {
  const settings = callSettings(command, terminal);
  const { endpoints, format } = settings;
  let told: Promise<void> | undefined;
  const tellOnce = (): Promise<void> => (told ??= tellCluster(client, settings, terminal));
  // Not afterwards: the change may end the login.
  const client = connect({ ...settings, consumer: consumerOfCommand(command, terminal) }, () => void tellOnce());
  try {
    return await work({
      tellCluster: tellOnce,
      complain: (line) => terminal.complain(line),
      client,
      format,
      ownName: async () => (await loginName(client, settings)) ?? terminal.user(),
      answer: (document, text) => answer(terminal, format, document, text),
    });
  } catch (error) {
    throw error instanceof QuorateError && error.reason === 'UNREACHABLE'
      ? unreachable(error.message, endpoints)
      : error;
  } finally {
    await told;
    await client.close();
  }
}

/** A person should notice a change to the wrong cluster. Scripts get nothing that they did not get before. Never fails. */
export async function tellCluster(
  client: QuorateClient,
  { endpoints, format }: CallSettings,
  terminal: Terminal,
): Promise<void> {
  if (!terminal.interactive || format) return;
  const cluster = await whichCluster(client).catch(() => undefined);
  if (cluster)
    terminal.complain(
      `${['cluster', escapeControls(cluster.name || cluster.id)].join(' ').trim()} at ${endpoints.join(',')}`,
    );
}

/** Both are empty if the caller may not know: some may write without a name. */
export async function whichCluster(client: QuorateClient): Promise<{ readonly id: string; readonly name: string }> {
  try {
    const { id, name } = await client.cluster.identity();
    return { id: id.toString(16), name };
  } catch (error) {
    if (reasonOf(error) !== 'LOGIN_REQUIRED') throw error;
    return { id: '', name: '' };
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
  return /Last error: (?:Error: )?(.+?)(?:\. Resolution note|$)/s.exec(message)?.[1] ?? message;
}

/** The client's sentence has the last member that was tried and what gRPC said of it; a person wants to know where to look and what to do. */
export function unreachable(message: string, endpoints: readonly string[]): QuorateError {
  return new QuorateError(
    'UNREACHABLE',
    `no member answers at ${endpoints.join(', ')} (${causeIn(message)}): start the cluster, or name its members with --endpoints`,
  );
}
