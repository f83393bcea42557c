import { Argument, type Command, Option } from 'commander';
import { inOrder } from '../../../../base/async/concurrently.js';
import { layerModes, partToCopy } from '../../../../base/documents/layer-modes.js';
import { QuorateError } from '../../../../base/errors.js';
import { limits } from '../../../../base/limits.js';
import { addedReferences } from '../../../../base/promotion/rules.js';
import type { ComparedDocument, Copied, CopyOptions } from '../../../../client/index.js';
import { callCommand } from '../../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../../terminal/exit-codes.js';
import { changeJson, changeLine, takesEffect, warn } from '../../../../terminal/folder/changes.js';
import { writeContent } from '../../../../terminal/output/printable.js';
import { releaseLine } from '../../../../terminal/output/release-text.js';
import { counted } from '../../../../terminal/output/table.js';
import { type DocumentName, documentName, documentPrefix, positive } from '../../../../terminal/parse.js';
import type { Session } from '../../../../terminal/session.js';
import type { Terminal } from '../../../../terminal/terminal.js';
import { Risks } from '../../../risks.js';
import { rejectTrailingSlash } from '../../../unset-variable.js';
import { reportAdoption, waitOption } from '../adoption-text.js';
import { addPublishOptions, type ChangeOptions, changeOptions } from '../change-options.js';
import { printMergeWarnings } from '../layering.js';
import { checkTemporary } from '../proposals/keep-temporary.js';
import { addProposingOptions, isProposal, type ProposalOptions } from '../proposals/proposal-options.js';
import { proposalJson, proposalText } from '../proposals/text.js';
import {
  addRolloutOptions,
  hasRollout,
  rethrowWithFlagNames,
  rolloutOptions,
  type StepOptions,
} from '../releases/rollout-options.js';
import { type PlannedCopy, type PlanOptions, planCopy } from './copy-plan.js';
import { diffOf, patchText } from './document-diffs.js';
import { type Ends, sourceContextOption, withEnds } from './ends.js';
import { routeOf } from './route.js';
import { hasEmptySide, keysArgument, type Selection, selectionOf, warnIfRestricted } from './selection.js';
import { sendChanges } from './send-changes.js';

interface Options extends PlanOptions, ChangeOptions, ProposalOptions, StepOptions {
  readonly sourceContext?: string;
  readonly path?: readonly string[];
  readonly release?: boolean;
  readonly dryRun?: boolean;
  readonly diff?: boolean;
  readonly yes?: boolean;
  readonly force?: boolean;
}

export function copyCommand(terminal: Terminal): Command {
  const command = callCommand('copy', 'copy the documents that differ to another namespace, as from staging to prod')
    .addArgument(new Argument('<source>', 'namespace to copy from, or namespace/key').argParser(documentPrefix))
    .addArgument(new Argument('<target>', 'namespace to copy to').argParser(documentPrefix))
    .addArgument(keysArgument())
    .addOption(sourceContextOption())
    .addOption(
      new Option('--path <path>', 'copy only this value of one structured document: db.pool or /db/pool (repeatable)')
        .argParser((path: string, before: readonly string[] = []) => [...before, path])
        .conflicts(['layers', 'limit', 'secrets']),
    )
    .option('--dry-run', 'show what would change and check it, without changing anything')
    .option('--diff', 'show a diff (default in a terminal and with --dry-run)')
    .option('--yes', 'skip the confirmation prompt; a script needs it to delete a document in use')
    .option('--delete', 'also delete the documents, or with --path the values, that exist only in the target')
    .option('--secrets', 'also copy, replace or delete secrets whose keys you did not name')
    .option('--force', 'allow new "$secret" references from the target to secrets of the source')
    .addOption(
      new Option(
        '--layers <mode>',
        "whether an existing document keeps its layers, gets the source's, or gets the merged value (default: keep)",
      ).choices(layerModes),
    )
    .option('--limit <n>', 'copy only the first n documents', positive)
    .option('--release', 'start a canary release; implied by --to and the other step options');
  return addProposingOptions(addPublishOptions(addRolloutOptions(command)))
    .addOption(waitOption())
    .addHelpText(
      'after',
      `
The documents are copied atomically, as one publication, canary release or proposal, under the target's schemas
and review rules. If one of them changes in either namespace after the command has shown it, nothing is copied
and the exit code is 4. Copying a secret requires "config secrets" in the source, and it stays a secret.
Secrets, and documents that are layers in the target, are skipped unless you name their keys. A copy that
would add a "$secret" reference to a secret of the source fails with exit code 4.

Examples:
  quorate config copy staging prod --dry-run
  quorate config copy staging prod web/limits.json web/flags.json --comment "raise limits"
  quorate config copy staging prod web --to 1 --to 25%
  quorate config copy staging prod web/app.yaml --path db.pool --path features
  quorate config copy shop shop --source-context staging --context prod
  quorate config copy staging prod --delete --propose`,
    )
    .action((source: DocumentName, target: DocumentName, keys: string[], options: Options, self: Command) => {
      const selection = selectionOf(source, target, keys, options.sourceContext);
      if (options.delete) rejectTrailingSlash(keys.length > 0 ? keys : self.args, '--delete');
      if (options.path && (selection.patterns.length !== 1 || /[*/]$/.test(selection.patterns.join())))
        throw new CommandError('--path needs the key of exactly one document', CommandExit.USAGE);
      if (options.wait !== undefined && isRelease(options))
        throw new CommandError('--wait cannot be combined with a canary release', CommandExit.USAGE);
      return withEnds(selection, self, terminal, (ends, session) => copy(selection, ends, options, session, terminal))
        .catch(rethrowWithFlagNames)
        .catch(rethrowWithAdvice);
    });
}

async function copy(
  selection: Selection,
  ends: Ends,
  options: Options,
  session: Session,
  terminal: Terminal,
): Promise<void> {
  const { source, target } = selection;
  const route = routeOf(ends, selection, options);
  const comparison = await route.compare();
  const plan = await planOf(selection, ends, comparison.documents, options);
  const pending = plan.filter(takesEffect);
  warnIfRestricted(comparison, terminal);
  if (pending.some(({ action }) => action === 'delete')) await checkSourceExists(ends);
  if (hasEmptySide(comparison)) await session.suggestName();
  checkCount(pending);
  await session.announceCluster();
  if (!session.format) await show(plan, options, terminal);
  if (!options.force) checkReferences(selection, pending);
  const warnings = pending.flatMap((each) => each.warnings);
  warn(warnings, terminal);
  const result = {
    source,
    target,
    changes: plan.map(changeJson),
    ...(warnings.length > 0 && { warnings }),
    applied: !options.dryRun,
  };
  if (pending.length === 0) return session.printResult(result, () => 'nothing to copy');

  const changed = pending.map(({ name }) => name);
  await checkTemporary(session, changed, options);
  const deleted = pending.filter(({ action }) => action === 'delete');
  const risks = new Risks(session, terminal);
  await risks.checkDeletions(deleted.map(({ name }) => documentName(name)));
  const request = await requestOf(options, session);
  const edits = pending.flatMap(({ edit }) => edit?.change ?? []);
  const documents = pending.map(({ document }) => document);
  const send = (dryRun: boolean) =>
    edits.length > 0 ? sendChanges(ends, edits, { ...request, dryRun }) : route.copy(documents, { ...request, dryRun });
  const what = counted(pending.length, 'change');
  // Check first, so that nobody confirms a copy that would be rejected, or without seeing the dependents.
  const { merged = [] } = await send(true);
  const dependents = merged.map(({ name }) => name).filter((name) => !pending.some((each) => each.name === name));
  for (const name of session.format ? [] : dependents)
    terminal.write(`${changeLine({ name, action: 'change', note: 'through a layer' }, terminal)}\n`);
  printMergeWarnings(merged, terminal);
  const [verb, participle] = verbsOf(request);
  if (options.dryRun) return session.printResult({ ...result, merged }, () => `${what} would be ${participle}`);
  await risks.review(`${verb} ${what} in ${target}?`, options);
  const copied = await send(false);
  session.printResult({ ...result, ...copied, proposal: copied.proposal && proposalJson(copied.proposal) }, () =>
    outcomeText(copied, what, pending[0]?.name ?? ''),
  );
  reportAdoption(copied.uptake, session.format, terminal);
}

async function planOf(
  selection: Selection,
  ends: Ends,
  documents: readonly ComparedDocument[],
  options: Options,
): Promise<PlannedCopy[]> {
  if (!options.path) return planCopy(selection, ends, documents, options);
  const document = documents.find(({ key }) => key === selection.patterns[0]);
  if (!document && documents.length > 0)
    throw new CommandError('--path needs a document, not a folder', CommandExit.USAGE);
  // The parsers are loaded only here, because they take longer to load than a copy takes.
  return document ? [await (await import('./copy-paths.js')).planPaths(ends, document, options.path, options)] : [];
}

/** A misspelled source looks like an empty namespace, and `--delete` would empty the target to match it. */
async function checkSourceExists({ source, target }: Ends): Promise<void> {
  if ((await source.config.namespaces()).some(({ name, documents }) => name === source.namespace && documents > 0))
    return;
  throw new QuorateError(
    'CONFIG_NOT_FOUND',
    `${source.label} has no documents that you may read, so nothing was deleted from ${target.label}; check the name, or use "quorate config delete"`,
    { namespace: source.namespace },
  );
}

function checkReferences(selection: Selection, pending: readonly PlannedCopy[]): void {
  const { source, target } = selection;
  const added = addedReferences(
    selection,
    pending.map(({ document }) => document),
  );
  if (added.length === 0) return;
  throw new CommandError(
    `nothing was copied: ${added.join('; ')}; keep such references in a layer of each namespace, copy the other values with --path, or add --force to let ${target} read these secrets of ${source}`,
    CommandExit.PRECONDITION,
  );
}

/** A copy is never split, because consumers would see half of it. */
function checkCount({ length }: readonly PlannedCopy[]): void {
  const max = limits.changesPerPublish;
  if (length > max)
    throw new QuorateError(
      'TOO_MANY_CHANGES',
      `${length} documents would change, but one publication is limited to ${max}; name keys or folders, or repeat the command with --limit ${max}`,
    );
}

/** Values may be sensitive, so non-interactive output such as a CI log includes diffs only on request. */
async function show(plan: PlannedCopy[], options: Options, terminal: Terminal): Promise<void> {
  const showsDiffs = options.diff || options.dryRun || terminal.interactive;
  const textOf = async (planned: PlannedCopy): Promise<string> => {
    const { sides, action, document, edit } = planned;
    if (!showsDiffs || action !== 'change') return '';
    if (edit) return patchText(sides, edit.diff, edit.part, terminal);
    const part = partToCopy(document, options.layers) === 'value' ? 'value' : 'overrides';
    const diff = await diffOf(sides, part);
    return diff?.differ ? patchText(sides, diff, part, terminal) : '';
  };
  for await (const [planned, text] of inOrder(plan, async (each) => [each, await textOf(each)] as const)) {
    terminal.write(`${changeLine(planned, terminal)}\n`);
    writeContent(terminal, text);
  }
}

function isRelease(options: Options): boolean {
  return options.release || hasRollout(options);
}

async function requestOf(options: Options, { currentUser }: Session): Promise<CopyOptions> {
  const { at, until, override, propose, layers } = options;
  return {
    ...(await changeOptions(options, currentUser)),
    layers,
    rollout: isRelease(options) ? rolloutOptions(options) : undefined,
    proposal: isProposal(options) ? { at, until, override, approvals: propose ? 1 : undefined } : undefined,
  };
}

function verbsOf({ proposal, rollout }: CopyOptions): [verb: string, participle: string] {
  if (proposal) return ['Propose', 'proposed'];
  return rollout ? ['Release', 'released'] : ['Publish', 'published'];
}

function outcomeText({ proposal, release, revision }: Copied, what: string, firstName: string): string {
  if (proposal) return proposalText(proposal);
  if (!release) return `${what} published in revision ${revision}`;
  const advance = release.byHand ? `\nAdvance: quorate config advance ${firstName}` : '';
  return `${releaseLine(release)}${advance}\nAbort:   quorate config abort ${firstName}`;
}

/** The cluster's messages name other commands, and the fields of the API. */
function rethrowWithAdvice(error: unknown): never {
  if (!(error instanceof QuorateError)) throw error;
  const message = error.message
    .replace('use "quorate config propose"', 'add --propose')
    .replace('set the layer mode to flatten', 'use --layers flatten');
  throw message === error.message ? error : new QuorateError(error.reason, message, error.metadata);
}
