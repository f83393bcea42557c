/** `quorate import FILE`: writes the lines of an export to the cluster with bulk writes. */

import { exportHeader } from '../../base/settings/optional-protocols.js';
import { errorMessage } from '../../base/thrown.js';
import { type BulkFlushed, type BulkRefusal, type BulkWriter, QuorateError } from '../../client/index.js';
import { EtcdServer } from '../../programs/import/etcd-server.js';
import { quoteKey } from '../../programs/import/key-range.js';
import { importMergeRules } from '../../programs/import/merge-rules.js';
import { ProgressBar } from '../../programs/import/progress.js';
import { quotaError } from '../../programs/import/quota-error.js';
import type { CallSettings } from '../../terminal/call.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { counted, escapeControls } from '../../terminal/output/table.js';
import type { Session } from '../../terminal/session.js';
import type { Terminal } from '../../terminal/terminal.js';
import { findConflicts } from './conflicts.js';
import { type AnyLine, type Line, parseLine } from './line.js';
import { readLines, rereadableLines } from './read-lines.js';

interface Input {
  readonly file: string;
  readonly encoding: string | undefined;
  /** Writes the lines as they arrive, whatever the cluster has. */
  readonly force: boolean | undefined;
}

export interface Label {
  readonly author: string;
  readonly comment: string;
  readonly commit?: string | undefined;
}

/** @throws CommandError if a line is invalid, a value would be overwritten, or the cluster rejects any lines */
export async function importLines(
  session: Session,
  input: Input,
  label: Label,
  settings: CallSettings,
  terminal: Terminal,
): Promise<void> {
  const { client, format, printResult } = session;
  const lines = input.force
    ? readLines(input.file, terminal, input.encoding)
    : await checkedLines(input, session, settings, terminal);
  let noSpace: BulkRefusal | undefined;
  const bar = new ProgressBar(terminal, format !== undefined);
  const bulk = client.bulk({
    ...label,
    timeoutMs: settings.timeoutMs,
    onRefused: (rejection) => {
      if (rejection.error.reason === 'NO_SPACE') noSpace ??= rejection;
      else {
        bar.clear();
        terminal.writeError(escapeControls(`rejected: ${nameOf(rejection)}: ${rejection.error.message}`));
      }
    },
    onAcknowledged: ({ number }) => bar.show(number, 0),
  });
  let done: BulkFlushed;
  try {
    await writeLines(session, bulk, lines, terminal, () => noSpace !== undefined);
    done = await bulk.end();
  } catch (error) {
    bulk.close();
    if (!(error instanceof QuorateError)) throw error;
    throw new QuorateError(
      error.reason,
      `${error.message}; some of the first ${bulk.written} lines may have been written`,
      error.metadata,
    );
  } finally {
    bar.clear();
  }
  const { number, revision, refused } = done;
  const written = number - refused;
  printResult({ written, refused, revision }, () => `written: ${counted(written, 'line')}, up to revision ${revision}`);
  if (refused === 0) return;
  if (noSpace) throw quotaError(nameOf(noSpace), noSpace.error.message);
  throw new CommandError(`the cluster rejected ${refused} of ${counted(number, 'line')}`);
}

/** Returns the lines, once all of them are known to be valid and to overwrite nothing. */
async function checkedLines(
  { file, encoding }: Input,
  session: Session,
  { timeoutMs, format: _, ...servers }: CallSettings,
  terminal: Terminal,
): Promise<AsyncIterable<string>> {
  const read = await rereadableLines(file, terminal, encoding);
  const cluster = new EtcdServer('the cluster', servers, timeoutMs, undefined, { [exportHeader]: 'true' });
  const conflicts = await findConflicts(parsed(read()), session, cluster).finally(() => cluster.close());
  if (conflicts.count === 0) return read();
  for (const line of conflicts.lines('the cluster has different values for:')) terminal.writeError(line);
  throw new CommandError(
    `nothing was written: ${counted(conflicts.count, 'value')} could be overwritten; add --force, or remove those lines`,
    CommandExit.PRECONDITION,
  );
}

/** @param bulk the writer that has received the preceding lines */
async function* parsed(lines: AsyncIterable<string>, bulk?: BulkWriter): AsyncGenerator<AnyLine> {
  let number = 0;
  for await (const text of lines) {
    number++;
    if (text.trim() === '') continue;
    let line: AnyLine;
    try {
      line = parseLine(text);
    } catch (error) {
      await bulk?.flush();
      const before = bulk?.written ? 'the preceding lines were written' : 'nothing was written';
      throw new CommandError(`line ${number} ${errorMessage(error)}; ${before}`, CommandExit.USAGE);
    }
    yield line;
  }
}

async function writeLines(
  session: Session,
  bulk: BulkWriter,
  lines: AsyncIterable<string>,
  terminal: Terminal,
  isFull: () => boolean,
): Promise<void> {
  for await (const line of parsed(lines, bulk)) {
    if (isFull()) return;
    if (line.kind === 'secret')
      terminal.writeError(
        `skipped: ${escapeControls(line.name)} is a secret, and exports do not contain secret values`,
      );
    else if (line.kind === 'namespace') await importMergeRules(line.namespace, line.merge, session);
    else await write(bulk, line);
  }
}

function write(bulk: BulkWriter, line: Line): Promise<void> {
  if (line.kind === 'key') return line.value === undefined ? bulk.delete(line.key) : bulk.put(line.key, line.value);
  const { name, value, contentType } = line;
  return value === undefined ? bulk.unpublish(name) : bulk.publish(name, value, { contentType });
}

function nameOf({ key, document }: BulkRefusal): string {
  return key === undefined ? String(document) : quoteKey(key);
}
