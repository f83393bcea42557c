import { existsSync } from 'node:fs';
import type { Command } from 'commander';
import { inBatches } from '../../../base/collections/batches.js';
import { contentTypeFor } from '../../../base/documents/content-type.js';
import { closestMatch } from '../../../base/documents/key-pattern.js';
import { QuorateError } from '../../../base/errors.js';
import { strangeEncoding } from '../../../base/system/text-file.js';
import type { ConfigClient, PublishChange, ReleasePolicy } from '../../../client/index.js';
import { callCommand } from '../../../terminal/call.js';
import { startChange } from '../../../terminal/change.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { encodingOption } from '../../../terminal/files/encoding-option.js';
import { GitHead } from '../../../terminal/files/git-history.js';
import { withoutEditorArtifacts } from '../../../terminal/files/saved-text.js';
import { checkValues, type NewValue, strictOption, uncheckedOption } from '../../../terminal/files/value-check.js';
import { type Base, markSynced, writeBase } from '../../../terminal/folder/base.js';
import {
  type Change,
  changeJson,
  changeLine,
  takesEffect,
  warn,
  withFolderArguments,
} from '../../../terminal/folder/changes.js';
import {
  type CompareOptions,
  compare,
  type Differing,
  type FolderComparison,
  sha256,
} from '../../../terminal/folder/comparison.js';
import type { Folder } from '../../../terminal/folder/folder.js';
import { withGitBase } from '../../../terminal/folder/git-base.js';
import { difference, diffText } from '../../../terminal/output/diff-text.js';
import { freezeText } from '../../../terminal/output/release-text.js';
import { counted } from '../../../terminal/output/table.js';
import { type DocumentName, documentName } from '../../../terminal/parse.js';
import { type Session, withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { isDenied } from '../../optional-read.js';
import { Risks } from '../../risks.js';
import { rejectTrailingSlash } from '../../unset-variable.js';
import { addPublishOptions, type ChangeOptions, changeOptions, commitFor } from './change-options.js';
import { printMergeWarnings } from './layering.js';
import { checkTemporary } from './proposals/keep-temporary.js';
import { addProposingOptions, isProposal, type ProposalOptions, propose } from './proposals/proposal-options.js';
import { previewText, warningsOf } from './releases/preview.js';
import {
  addRolloutOptions,
  hasRollout,
  rethrowWithFlagNames,
  rolloutOptions,
  type StepOptions,
} from './releases/rollout-options.js';
import { reportRelease } from './releases/start.js';

interface PushOptions extends ChangeOptions, CompareOptions, ProposalOptions, StepOptions {
  readonly release?: boolean;
  readonly follow?: boolean;
  readonly delete?: boolean;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly diff?: boolean;
  readonly strict?: boolean;
  readonly unchecked?: boolean;
}

interface Pushed extends Change, Differing {
  readonly value?: Uint8Array;
  readonly part?: 'own' | undefined;
}

export function pushCommand(terminal: Terminal): Command {
  const command = withFolderArguments(callCommand('push', 'publish the changed files in a directory'))
    .option('--delete', 'also delete the documents whose files were deleted')
    .option('--diff', 'show a diff (default in a terminal and with --dry-run)')
    .option('--yes', 'skip the confirmation prompt; a script needs it to delete a document in use')
    .option(
      '--force',
      'publish every file that differs, and with --delete delete every document without a file; also required to push to a different cluster or prefix than you pulled from',
    )
    .addOption(strictOption())
    .addOption(uncheckedOption())
    .addOption(encodingOption('files that are not UTF-8').conflicts('verbatim'))
    .option('--verbatim', 'keep what editors add: byte order marks, UTF-16, CRLF and trailing newlines');
  command
    .option('--release', "start a canary release with the policy's steps; any step option implies it")
    .option('--follow', 'start a canary release, wait until it ends, and fail unless it is promoted');
  return addProposingOptions(addPublishOptions(addRolloutOptions(command)))
    .addHelpText(
      'after',
      `
The command first shows what would change. If any of those documents has changed in the cluster since the pull,
nothing is published and the exit code is 4. A version from an earlier Git commit is no conflict. An unchanged file
that differs from the cluster is listed, and with --strict is a conflict. Hidden files, editor backups and symlinks are skipped.
A file that "config put" would reject, because it does not parse, is not UTF-8 or is empty, stops the push.

Examples:
  quorate config push conf --comment "raise limits"
  quorate config push conf --strict --yes
  quorate config push new-files staging/web --dry-run`,
    )
    .action((directory: string, prefix: DocumentName | undefined, options: PushOptions, self: Command) => {
      terminal.outliveOutput?.();
      if (isRelease(options) && isProposal(options))
        throw new CommandError(
          'a push is either a release or a proposal; "quorate apply" can do both',
          CommandExit.USAGE,
        );
      if (options.delete) rejectTrailingSlash(self.args.slice(1), '--delete');
      if (!existsSync(directory))
        throw new CommandError(
          `directory ${directory} does not exist: create it with "quorate config pull"`,
          CommandExit.USAGE,
        );
      return withClient(self, terminal, (session) => push(directory, prefix, options, session, terminal));
    });
}

async function push(
  directory: string,
  prefix: DocumentName | undefined,
  given: PushOptions,
  session: Session,
  terminal: Terminal,
): Promise<void> {
  const options = { ...given, commit: await commitFor(directory, given, terminal) };
  await startChange(session, directory, options, terminal);
  const comparison = await compare(session, directory, prefix, options);
  const { folder, base, isForeign, warnings } = comparison;
  warn([...folder.errors, ...warnings], terminal);
  rejectInvalidFiles(folder, base);
  const head = options.commit ? await GitHead.of(directory, terminal) : undefined;
  const differing = await withGitBase(comparison.differing, head);
  const changes = inScope(differing, comparison, options).map((each) => ({ ...each, ...decide(each, base, options) }));
  const pending = changes.filter(takesEffect);
  const conflicts = changes.filter(({ action }) => action === 'conflict').length;
  const behind = changes.filter(({ action, file }) => action === 'keep' && file).length;
  await session.announceCluster();
  if (!session.format) show(changes, options, terminal);
  rejectUnsafe(directory, pending, comparison, options);
  await checkValues(pending.flatMap(valueToCheck), options, terminal);
  const namesOf = (action: Pushed['action']) =>
    pending.filter((each) => each.action === action).map(({ name }) => documentName(name));
  const changed = pending.map(({ name }) => name);
  await checkTemporary(session, changed, options);
  const risks = new Risks(session, terminal);
  await risks.checkNamespaces(namesOf('add').map(({ namespace }) => namespace));
  await risks.checkDeletions(namesOf('delete'));
  await warnOfReleases(folder, pending, session, terminal);
  if (conflicts === 0 && pending.length > 0 && isRelease(options))
    return release(pending, risks, options, session, terminal);
  if (conflicts === 0) await validateUpFront(pending, options, session);
  const applied = !options.dryRun && conflicts === 0;
  if (applied && pending.length > 0 && isProposal(options)) {
    await risks.review(`Propose ${counted(pending.length, 'change')}?`, options);
    return propose(session, pending.map(publishChange), options);
  }
  if (applied) {
    if (pending.length > 0) await risks.review(`Publish ${counted(pending.length, 'change')}?`, options);
    try {
      await publish(pending, base, options, session, terminal);
    } finally {
      // A read-only directory, as in a CI pipeline, must not make a successful push fail.
      if (!isForeign)
        await writeBase(directory, base).catch((error: Error) =>
          warn([`could not record the push in the directory: ${error.message}`], terminal),
        );
    }
  }
  const rest = behind > 0 ? `; ${counted(behind, 'file still differs', 'files still differ')} from the cluster` : '';
  session.printResult({ changes: changes.map(changeJson), applied }, () =>
    conflicts > 0
      ? 'nothing published'
      : `${counted(pending.length, 'change')} ${applied ? 'published' : 'would be published'}${rest}`,
  );
  if (conflicts > 0)
    throw new CommandError(
      `${counted(conflicts, 'document')} ${base.documents.size > 0 ? 'changed in the cluster since the pull' : 'may have changed in the cluster, and no pull is recorded'}: move your file away, pull, and merge the two; or overwrite with --force`,
      CommandExit.PRECONDITION,
    );
}

/** A document that never had a file concerns only --delete, and only in a namespace that the directory covers. */
function inScope(
  differing: readonly Differing[],
  { folder, base }: FolderComparison,
  options: PushOptions,
): Differing[] {
  const namespaces = new Set([...folder.files.keys()].map((name) => documentName(name).namespace));
  const isCovered = (name: string) => base.prefix !== '' || namespaces.has(documentName(name).namespace);
  return differing.filter(({ name, file, fileChanged }) => file || fileChanged || (options.delete && isCovered(name)));
}

function rejectUnsafe(
  directory: string,
  pending: readonly Pushed[],
  { folder, secretFiles }: FolderComparison,
  options: PushOptions,
): void {
  const [secret] = secretFiles;
  if (secret && (options.force || options.strict))
    throw new CommandError(
      `nothing was published: ${secret} is a secret, so remove its file and use "quorate config put"`,
      CommandExit.PRECONDITION,
    );
  if (folder.files.size === 0 && pending.some(({ fileChanged }) => !fileChanged))
    throw new CommandError(
      `nothing was deleted: ${directory} has no files, and these documents were never pulled into it`,
      CommandExit.PRECONDITION,
    );
}

/** A file that equals the stable version will differ once an open release of its document is promoted. */
async function warnOfReleases(
  folder: Folder,
  pending: readonly Pushed[],
  { client }: Session,
  terminal: Terminal,
): Promise<void> {
  const pushed = new Set(pending.map(({ name }) => name));
  try {
    for (const namespace of new Set([...folder.files.keys()].map((name) => documentName(name).namespace)))
      for await (const { id, versions } of client.config.releases.list(namespace, { open: true })) {
        const name = versions
          .map(({ key }) => `${namespace}/${key}`)
          .find((each) => folder.files.has(each) && !pushed.has(each));
        if (name)
          warn([`release ${id} is rolling out another version of ${name}; "quorate config abort" stops it`], terminal);
      }
  } catch (error) {
    if (!isDenied(error)) throw error;
  }
}

function isRelease(options: PushOptions): boolean {
  return Boolean(options.release || options.follow) || hasRollout(options);
}

/** The directory records nothing, because the release may be rolled back. The next push or pull sees the outcome. */
async function release(
  pending: readonly Pushed[],
  risks: Risks,
  options: PushOptions,
  session: Session,
  terminal: Terminal,
): Promise<void> {
  const { config } = session.client;
  const changes = pending.map(publishChange);
  const releaseOptions = { ...(await changeOptions(options, session.currentUser)), ...rolloutOptions(options) };
  const preview = await config.releases.preview(changes, releaseOptions).catch(rethrowWithFlagNames);
  for (const warning of warningsOf(preview, options)) terminal.writeError(warning);
  if (options.dryRun) return session.printResult(preview, () => previewText(preview));
  await risks.review(`Release ${counted(pending.length, 'change')}?`, options);
  await reportRelease(await config.releases.begin(changes, releaseOptions), options, session, terminal);
}

function rejectInvalidFiles({ errors, files, skipped }: Folder, { prefix }: Base): void {
  if (errors.length > 0)
    throw new CommandError(
      `nothing was published: rename or remove the ${counted(errors.length, 'file')} listed above`,
      CommandExit.USAGE,
    );
  if (prefix === '' && files.size === 0 && skipped.length > 0)
    throw new CommandError(
      'specify the namespace for these files after the directory, such as prod',
      CommandExit.USAGE,
    );
}

function decide(
  { file, document, fileChanged, documentChanged }: Differing,
  base: Base,
  options: PushOptions,
): Omit<Pushed, keyof Differing> {
  if (!fileChanged && !options.force) {
    if (!file) return { action: 'keep', note: 'never pulled; --force --delete deletes the document' };
    const note = `${document ? 'changed' : 'deleted'} in the cluster; pull, or publish the file with --force`;
    return { action: options.strict ? 'conflict' : 'keep', note };
  }
  if (!file && !options.delete) return { action: 'keep', note: 'no local file; --delete deletes the document' };
  if (documentChanged && !options.force)
    return {
      action: 'conflict',
      note: document ? `the cluster has version ${document.version}` : 'deleted in the cluster',
    };
  if (!file) return { action: 'delete' };
  const value = options.verbatim ? file : withoutEditorArtifacts(file, document?.value);
  const note = Buffer.compare(value, file) === 0 ? strangeEncoding(value) : 'editor artifacts removed; see --verbatim';
  return {
    action: document ? 'change' : 'add',
    value,
    note,
    part: base.overrides && document?.layers ? 'own' : undefined,
  };
}

/** Values may be sensitive, so non-interactive output such as a CI log includes diffs only on request. */
function show(changes: readonly Pushed[], { diff, dryRun }: PushOptions, terminal: Terminal): void {
  for (const change of changes) {
    terminal.write(`${changeLine(change, terminal)}\n`);
    if (change.action === 'change' && (diff || dryRun || terminal.interactive))
      terminal.write(`${diffText(difference(change.document?.value, change.value), terminal)}\n`);
  }
}

/** Validates up front, so that a dry run reports schema violations and a multi-batch push does not fail halfway. */
async function validateUpFront(
  pending: readonly Pushed[],
  { dryRun, override }: PushOptions,
  { client }: Session,
): Promise<void> {
  const batches = inBatches(pending);
  if (!dryRun && batches.length < 2) return;
  try {
    for (const batch of batches) await client.config.check(batch.map(publishChange));
    if (override === undefined) await checkPolicies(pending, client.config);
  } catch (error) {
    // Skip validation if the user is read-only and is just previewing changes.
    if (!isDenied(error)) throw error;
  }
}

async function checkPolicies(pending: readonly Pushed[], config: ConfigClient): Promise<void> {
  const byNamespace = new Map<string, readonly ReleasePolicy[]>();
  const freezes = await config.policies.freezes();
  for (const { name, action } of pending) {
    const { namespace, key } = documentName(name);
    const freeze = freezes.find((each) => each.namespace === namespace);
    if (freeze) throw new QuorateError('NAMESPACE_FROZEN', freezeText(freeze), { namespace });
    const policies = byNamespace.get(namespace) ?? (await config.policies.list(namespace));
    byNamespace.set(namespace, policies);
    const policy = closestMatch(policies, key);
    if (policy?.requireRelease)
      throw new QuorateError('RELEASE_REQUIRED', `a release policy requires "quorate config release" for ${name}`, {
        namespace,
        key,
      });
    if (policy?.protectInUse && action === 'delete' && (await config.consumers(name)).total > 0)
      throw new QuorateError('DOCUMENT_IN_USE', `a release policy forbids deleting ${name} while it is in use`, {
        namespace,
        key,
      });
  }
}

async function publish(
  pending: readonly Pushed[],
  base: Base,
  options: PushOptions,
  { client, currentUser }: Session,
  terminal: Terminal,
): Promise<void> {
  const publishOptions = await changeOptions(options, currentUser);
  const batches = inBatches(pending);
  for (const [i, batch] of batches.entries()) {
    const { revision, merged } = await client.config.publish(batch.map(publishChange), publishOptions);
    base.revision = revision;
    printMergeWarnings(merged, terminal);
    for (const { name, value } of batch) markSynced(base, name, value && sha256(value));
    if (batches.length > 1)
      terminal.writeError(`published batch ${i + 1} of ${batches.length}, up to ${batch.at(-1)?.name}`);
  }
}

function valueToCheck({ name, document, value, part }: Pushed): NewValue[] {
  const contentType = document?.contentType ?? '';
  const replaced = async () => document && { bytes: document.value, contentType };
  return value ? [{ name, bytes: value, contentType, replaced, isOwn: part === 'own' }] : [];
}

function publishChange({ name, document, value, part }: Pushed): PublishChange {
  const ifVersion = document?.version ?? 0;
  if (!value) return { name, ifVersion, delete: true };
  return { name, ifVersion, put: value, part, contentType: document?.contentType ?? contentTypeFor(name) };
}
