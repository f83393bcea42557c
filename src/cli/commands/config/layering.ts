/** Helpers for commands that publish or show layered documents. */

import { Option } from 'commander';
import { mergeRules } from '../../../base/documents/merge-rules.js';
import { mergeWarnings } from '../../../base/documents/merge-warnings.js';
import { QuorateError } from '../../../base/errors.js';
import type { ConfigDocument, Layer, Merged, PublishChange } from '../../../client/index.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { writeContent } from '../../../terminal/output/printable.js';
import { escapeControls, table } from '../../../terminal/output/table.js';
import type { DocumentName } from '../../../terminal/parse.js';
import type { Session } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';

export function layersText(layers: readonly Layer[]): string {
  return layers.map(({ namespace, key, version }) => `${namespace}/${key}@${version}`).join(', ');
}

/** Returns extra output lines that list the documents that a publish has re-merged. */
export function mergedText({ namespace, key }: DocumentName, merged: readonly Merged[] = []): string {
  return merged
    .filter(({ name, removed }) => name !== `${namespace}/${key}` || removed.length > 0)
    .map(
      ({ name, removed }) =>
        `\n${name}: merged${removed.length > 0 ? `; null removes ${escapeControls(removed.join(', '))}` : ''}`,
    )
    .join('');
}

export function mergeOption(description: string): Option {
  return new Option('--merge <rules>', description).choices(mergeRules);
}

export function printMergeWarnings(
  merged: readonly Merged[] | undefined,
  terminal: Pick<Terminal, 'writeError'>,
): void {
  for (const warning of merged?.flatMap(mergeWarnings) ?? [])
    terminal.writeError(`warning: ${escapeControls(warning)}`);
}

/**
 * Prints the warnings that merging these changes would cause. Releases and proposals need this dry run, because their
 * responses do not list merged documents. Errors are ignored, because the real request reports them.
 */
export async function checkForMergeWarnings(changes: readonly PublishChange[], session: Session): Promise<void> {
  try {
    printMergeWarnings((await session.client.config.check(changes)).merged, session);
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error;
  }
}

export interface SourceFlags {
  readonly overrides?: boolean;
  readonly origins?: boolean;
}

export async function showSource(
  document: ConfigDocument,
  { origins }: SourceFlags,
  { client, format, printResult }: Session,
  terminal: Terminal,
): Promise<void> {
  if (!document.layers) throw new CommandError(`${document.name} has no layers`, CommandExit.PRECONDITION);
  const source = await client.config.source(document, { version: document.version, origins });
  const rows = source.origins.map(({ path, value, name, version }) => [path, value, `${name}@${version}`]);
  if (origins || format) printResult(source, () => table(['PATH', 'VALUE', 'FROM'], rows));
  else writeContent(terminal, terminal.interactive ? `${source.own.trimEnd()}\n` : source.own);
}
