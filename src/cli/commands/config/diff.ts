import { Argument, type Command } from 'commander';
import { byline } from '../../../base/documents/provenance.js';
import type { ConfigDocument } from '../../../client/config/document.js';
import type { QuorateClient } from '../../../client/index.js';
import { callCommand } from '../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { difference, diffText } from '../../../terminal/output/diff-text.js';
import { documentJson, placeholderFor } from '../../../terminal/output/document-format.js';
import { writeContent } from '../../../terminal/output/printable.js';
import { escapeControls, time } from '../../../terminal/output/table.js';
import { type DocumentName, documentPrefix, positive } from '../../../terminal/parse.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { notFound } from '../../not-found.js';
import { diffNamespaces } from './compare/diff-namespaces.js';
import { sourceContextOption, withEnds } from './compare/ends.js';
import { keysArgument, selectionOf } from './compare/selection.js';

interface DiffOptions {
  readonly from?: number;
  readonly to?: number;
  readonly summary?: boolean;
  readonly sourceContext?: string;
}

/** One side of a diff. Undefined represents the state before the first version. */
type Side = ConfigDocument | undefined;

export function diffCommand(terminal: Terminal): Command {
  return callCommand('diff', 'compare two versions of a document, or two namespaces, line by line')
    .addArgument(
      new Argument('<source>', 'a document (namespace/key), or the first namespace').argParser(documentPrefix),
    )
    .addArgument(new Argument('[target]', 'the second namespace').argParser(documentPrefix))
    .addArgument(keysArgument())
    .option('--from <version>', 'old version (default: the version before --to)', positive)
    .option('--to <version>', 'new version (default: the latest version)', positive)
    .option('--summary', 'with two namespaces: list the documents that differ, without diffs')
    .addOption(sourceContextOption())
    .addHelpText(
      'after',
      `
With two namespaces, the stable versions are compared by key. Secrets are never printed, and are compared only if
you have "config secrets" for them. "quorate config copy" applies the differences.
The exit code does not indicate whether anything differs.

Examples:
  quorate config diff prod/app.json
  quorate config diff prod/app.json --from 3 --to 7
  quorate config diff staging prod
  quorate config diff staging prod web --summary
  quorate config diff shop shop --source-context staging --context prod`,
    )
    .action(
      (name: DocumentName, target: DocumentName | undefined, keys: string[], options: DiffOptions, self: Command) => {
        const problem = usageError(name, target, options);
        if (problem) throw new CommandError(problem, CommandExit.USAGE);
        if (!target) return diffVersions(name, options, self, terminal);
        const selection = selectionOf(name, target, keys, options.sourceContext);
        return withEnds(selection, self, terminal, (ends, session) =>
          diffNamespaces(selection, ends, options, session, terminal),
        );
      },
    );
}

function usageError(name: DocumentName, target: DocumentName | undefined, options: DiffOptions): string | undefined {
  if (target) return (options.from ?? options.to) ? '--from and --to apply only to a single document' : undefined;
  if (name.key === '') return 'specify a document, such as prod/db/url, or two namespaces, such as staging prod';
  if (options.sourceContext) return '--source-context needs a target namespace, which may have the same name';
  return options.summary ? '--summary applies only to two namespaces' : undefined;
}

function diffVersions(name: DocumentName, options: DiffOptions, command: Command, terminal: Terminal): Promise<void> {
  return withClient(command, terminal, async ({ client, format, printResult }) => {
    const [from, to] = await sides(client, name, options);
    const hidden = placeholderFor(to) ?? placeholderFor(from);
    const found = hidden
      ? { differ: !from?.sha256 || from.sha256 !== to?.sha256, binary: false, lines: [] }
      : difference(from?.value, to?.value);
    if (!format) {
      const body = hidden ?? diffText(found, terminal);
      return writeContent(terminal, `--- ${title(name, from)}\n+++ ${title(name, to)}\n${body}\n`);
    }
    printResult(
      {
        from: from ? documentJson(from) : null,
        to: to ? documentJson(to) : null,
        ...found,
        lines: found.lines.map(({ kind, line }) => ({ kind, line })),
      },
      String,
    );
  });
}

async function sides(client: QuorateClient, name: DocumentName, options: DiffOptions): Promise<[Side, Side]> {
  const to = options.to === undefined ? await newest(client, name) : await version(client, name, options.to);
  const from = options.from ?? (await versionBefore(client, to));
  return [from === 0 ? undefined : await version(client, name, from), to];
}

/** Returns the previous stable version or 0, skipping versions whose canary release was never promoted. */
async function versionBefore(client: QuorateClient, to: ConfigDocument): Promise<number> {
  const { name, version } = to;
  const older = await client.config.history(name, { beforeVersion: version, withoutValues: true });
  const oldest = older.at(-1) ?? to;
  return older.find(({ release }) => !release)?.version ?? (oldest.first ? 0 : oldest.version - 1);
}

async function newest(client: QuorateClient, name: DocumentName): Promise<ConfigDocument> {
  const [document] = await client.config.history(name, { limit: 1 });
  if (!document) throw notFound(name);
  return document;
}

/** Reads one version of a document. Uses the history, because it also contains the versions that are deletions. */
async function version(client: QuorateClient, name: DocumentName, wanted: number): Promise<ConfigDocument> {
  const [document] = await client.config.history(name, { limit: 1, beforeVersion: wanted + 1 });
  if (document?.version !== wanted) throw notFound(name, wanted);
  return document;
}

function title(name: DocumentName, side: Side): string {
  if (!side) return `${name.namespace}/${name.key} (nothing)`;
  const author = side.author === '' ? '' : ` ${escapeControls(byline(side))}`;
  return `${side.name} version ${side.version}${side.deleted ? ' (deleted)' : ''} ${time(side.publishedAtMs)}${author}`;
}
