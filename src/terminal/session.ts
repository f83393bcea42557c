/** A command's connection to the cluster. */

import type { Command } from 'commander';
import { changeHeader, formatChangeHeader } from '../base/change-header.js';
import { QuorateError } from '../base/errors.js';
import type { Connection } from '../client/connection/connection.js';
import { reasonOf } from '../client/errors.js';
import { QuorateClient } from '../client/quorate-client.js';
import { type CallSettings, callSettings, type Format, printResult, type Servers } from './call.js';
import { openConnection } from './connect/connect.js';
import { consumerOfCommand } from './consumer-option.js';
import { mayBeTypo, suggestions } from './exit-codes.js';
import { escapeControls } from './output/table.js';
import type { Terminal } from './terminal.js';

export interface Session extends Pick<Terminal, 'writeError'> {
  readonly client: QuorateClient;
  /** The client's connection, for RPCs that the client library does not offer. */
  readonly connection: Connection;
  readonly format: Format;
  /** The name to record as author or operator: the authenticated user, or else the operating system user. */
  currentUser(): Promise<string>;
  /**
   * Prints the target cluster, at most once. The first write does this automatically. Call it explicitly before a
   * prompt or a bulk write.
   */
  announceCluster(): Promise<void>;
  /** Prompts for one line, after the name of the cluster. Returns undefined if there is no terminal. */
  askAboutCluster(question: string): Promise<string | undefined>;
  /** Call after an empty result. Prints a suggestion if one of the command's arguments looks misspelled. */
  suggestName(): Promise<void>;
  /** Prints the result as JSON or YAML if requested, and otherwise as text. */
  printResult(document: object, text: () => string): void;
}

/** Connects, runs `work` and closes the connection. */
export async function withClient<T>(
  command: Command,
  terminal: Terminal,
  work: (session: Session) => Promise<T>,
): Promise<T> {
  const settings = callSettings(command, terminal);
  const { endpoints, format } = settings;
  let announced: Promise<void> | undefined;
  const announceOnce = (): Promise<void> => (announced ??= announceCluster(client, settings, terminal));
  const connection = openConnection({ ...settings, consumer: consumerOfCommand(command, terminal) }, terminal);
  // Identify the cluster before the first write, because the write may invalidate the login.
  connection.beforeWrite = () => void announceOnce();
  connection.writeHeaders = { [changeHeader]: formatChangeHeader({ author: terminal.user() }) };
  const client = new QuorateClient(connection);
  const suggestion = async (error?: unknown): Promise<string | undefined> => {
    const name = format ? undefined : await (await import('./suggestions.js')).intendedName(client, command, error);
    // Unlike a hint, this is also printed in scripts, as is the suggestion for a misspelled command.
    return name && `(Did you mean ${escapeControls(name)}?)`;
  };
  try {
    return await work({
      async suggestName() {
        const line = await suggestion();
        if (line) terminal.writeError(line);
      },
      announceCluster: announceOnce,
      askAboutCluster: async (question) =>
        terminal.ask(`[${await clusterLabel(client, settings)}] ${question}`, 'shown'),
      writeError: (line) => terminal.writeError(line),
      client,
      connection,
      format,
      currentUser: async () => (await loginName(client, settings)) ?? terminal.user(),
      printResult: (document, text) => printResult(terminal, format, document, text),
    });
  } catch (error) {
    if (mayBeTypo(error)) suggestions.set(error, await suggestion(error));
    throw error instanceof QuorateError && error.reason === 'UNREACHABLE'
      ? unreachable(error.message, endpoints)
      : error;
  } finally {
    await announced;
    await client.close();
  }
}

/**
 * Prints the target cluster, so that the user notices a change to the wrong one. Prints nothing in scripts, and never
 * fails.
 */
export async function announceCluster(
  client: QuorateClient,
  { endpoints, format, context }: CallSettings,
  terminal: Terminal,
): Promise<void> {
  if (!terminal.interactive || format) return;
  const cluster = await clusterIdentity(client).catch(() => undefined);
  if (cluster)
    terminal.writeError(
      `${['cluster', escapeControls(cluster.name || cluster.id)].join(' ').trim()} at ${endpoints.join(',')}${context ? ` (context ${context})` : ''}`,
    );
}

/** Names the cluster briefly: by its own name if it has one, and by the context or an endpoint. */
async function clusterLabel(client: QuorateClient, { endpoints, context }: CallSettings): Promise<string> {
  const name = escapeControls((await clusterIdentity(client).catch(() => undefined))?.name ?? '');
  if (context) return name && name !== context ? `context ${context}, cluster ${name}` : `context ${context}`;
  return `${name ? `cluster ${name}` : 'cluster'} at ${endpoints[0]}`;
}

/**
 * Returns the cluster's ID, name and era ID, which saved plans and folders store as `timeline`.
 * All are empty if reading them requires a login, as anonymous writes may still
 * work.
 */
export async function clusterIdentity(
  client: QuorateClient,
): Promise<Readonly<Record<'id' | 'name' | 'timeline', string>>> {
  try {
    const { id, name, timelineId } = await client.cluster.identity();
    return { id: id.toString(16), name, timeline: timelineId ? timelineId.toString(16) : '' };
  } catch (error) {
    if (reasonOf(error) !== 'LOGIN_REQUIRED') throw error;
    return { id: '', name: '', timeline: '' };
  }
}

/** Asks the cluster for the user name if the client authenticates with a token or certificate. */
async function loginName(client: QuorateClient, { user, token, tokenFile, tls }: Servers): Promise<string | undefined> {
  if (user || !(token || tokenFile || tls?.cert)) return user;
  return (await client.auth.whoAmI()).user;
}

/** Extracts the underlying system error from the client's message for a failure to connect. */
export function causeIn(message: string): string {
  return /cannot connect to \S+: (.+)/s.exec(message)?.[1] ?? message;
}

/** Rewrites the client's error, which names only the last member tried, to list all endpoints and say what to do. */
export function unreachable(message: string, endpoints: readonly string[]): QuorateError {
  const cause = causeIn(message);
  return new QuorateError(
    'UNREACHABLE',
    `no member responds at ${endpoints.join(', ')} (${cause}): ${adviceFor(cause)}`,
  );
}

/** gRPC passes on only the text of a TLS error, not its code. */
function adviceFor(cause: string): string {
  if (/self.signed certificate|issuer certificate|verify the first certificate|certificate signature/.test(cause))
    return "specify the cluster's CA certificate with --cacert or QUORATE_CACERT";
  if (/certificate has expired|certificate is not yet valid/.test(cause))
    return 'check this host\'s clock, and the members\' certificates with "quorate certs show"';
  if (cause.includes('altnames')) return "connect to an address that is in the member's certificate";
  return 'start the cluster, or specify its members with --endpoints';
}
