/** The shared ending of every command that takes something away: its result, what remains, and an offer to end that. */
import { Option } from 'commander';
import { errorMessage } from '../../base/thrown.js';
import { reasonOf } from '../../client/errors.js';
import type { QuorateClient, RemainingItem, RemainsSubject, RemovedAccess, TokenInfo } from '../../client/index.js';
import { CommandError } from '../../terminal/exit-codes.js';
import { counted, escapeControls } from '../../terminal/output/table.js';
import type { Session } from '../../terminal/session.js';
import type { Terminal } from '../../terminal/terminal.js';
import { isAttended } from '../risks.js';
import { endingOf } from './endings.js';
import { fetchRemains, type Listed, remainsJson, remainsLines } from './list.js';

export interface KeepOptions {
  readonly yes?: boolean | undefined;
}

export function keepOption(): Option {
  return new Option('-y, --yes', 'list what remains, but do not offer to end it');
}

export interface Outcome extends KeepOptions {
  /** Undefined if they are unknown. */
  readonly subjects: readonly RemainsSubject[] | undefined;
  /** See Session.printResult. */
  readonly result: object;
  readonly text: () => string;
  readonly isPreview?: boolean;
  /** See fetchRemains. */
  readonly ending?: readonly RemovedAccess[];
  /** Connects again, if the change has replaced the caller's own credential. */
  readonly reconnect?: (() => QuorateClient) | undefined;
}

/** Makes a change, and then reports like printWithRemains. Repeating the command shows the list again. */
export async function takeAway(
  session: Session,
  terminal: Terminal,
  change: Promise<void>,
  outcome: Outcome,
): Promise<void> {
  try {
    await change;
  } catch (error) {
    if (reasonOf(error) === 'USER_NOT_FOUND' || reasonOf(error) === 'TOKEN_NOT_FOUND') {
      const listed = await fetchRemains(session, outcome.subjects);
      // Every name has a note about certificates, even a misspelled one.
      if (listed.items.some(({ kind }) => kind !== 'certificate')) printRemains(session, listed);
    }
    throw error;
  }
  await printWithRemains(session, terminal, outcome);
}

/** Standard output stays as it is without the list, except for a new field in JSON and YAML. */
export async function printWithRemains(session: Session, terminal: Terminal, outcome: Outcome): Promise<void> {
  const { subjects, result, text, isPreview, ending, yes, reconnect } = outcome;
  if (!session.format) session.printResult(result, text);
  const listed = await fetchRemains(session, subjects, ending);
  if (session.format) session.printResult({ ...result, remains: remainsJson(listed) }, text);
  else printRemains(session, listed, isPreview);

  const isLoggedOut = session.client.auth.ownRemains !== undefined;
  if (yes || isPreview || !isAttended(session, terminal) || (isLoggedOut && !reconnect)) return;
  const fresh = isLoggedOut ? reconnect?.() : undefined;
  try {
    await offerToEnd(fresh ?? session.client, terminal, listed);
  } finally {
    await fresh?.close();
  }
}

export function printRemains({ writeError }: Session, listed: Listed, isPreview = false): void {
  for (const line of remainsLines(listed, isPreview)) writeError(line);
}

async function offerToEnd(client: QuorateClient, terminal: Terminal, { items }: Listed): Promise<void> {
  const endings = items.flatMap((item) => {
    const { command = '', run } = endingOf(item) ?? {};
    return run ? { item, command, run } : [];
  });
  if (endings.length === 0) return;
  const caller = await client.auth.whoAmI().catch(() => undefined);
  const own = endings.findIndex(({ item }) => endsToken(item, caller?.token));
  if (own >= 0) {
    terminal.writeError('note: this includes the token that you are using');
    // Every request after that one is rejected.
    endings.push(...endings.splice(own, 1));
  }
  const others = endings.length < items.length ? ', leaving those to end by hand' : '';
  const answer = await terminal.ask(`End ${counted(endings.length, 'item')} now${others}? [y/N] `, 'shown');
  if (!/^y(?:es)?$/i.test(answer?.trim() ?? '')) return;
  let failed = 0;
  for (const { command, run } of endings) {
    try {
      await run(client);
      terminal.writeError(escapeControls(`done: ${command}`));
    } catch (error) {
      failed++;
      terminal.writeError(escapeControls(`failed: ${command}: ${errorMessage(error)}`));
    }
  }
  if (failed > 0) throw new CommandError(`the change was made, but ${counted(failed, 'item')} could not be ended`);
}

/** A derived token ends with its rule, whose name it extends. */
function endsToken({ kind, name, details: [user] }: RemainingItem, token: TokenInfo | undefined): boolean {
  if (kind !== 'token' || !token || token.user !== user) return false;
  return name === (token.derived ? token.name.slice(0, token.name.lastIndexOf('/')) : token.name);
}
