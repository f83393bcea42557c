import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Command } from 'commander';
import { contentTypeFor, contentTypeOfExtension } from '../../../base/documents/content-type.js';
import { withoutComments } from '../../../base/json/comments.js';
import { platform, spawnShell } from '../../../base/system/platform.js';
import { decodeTextFile, strangeEncoding } from '../../../base/system/text-file.js';
import { checkHasValue } from '../../../client/config/document.js';
import type { ConfigDocument } from '../../../client/index.js';
import { runInForeground } from '../../../programs/run/foreground.js';
import { callCommand } from '../../../terminal/call.js';
import { CommandError } from '../../../terminal/exit-codes.js';
import { withoutEditorArtifacts } from '../../../terminal/files/saved-text.js';
import {
  formatToCheck,
  isBlank,
  likelyMistakes,
  syntaxProblem,
  type Value,
  withoutEncodingOption,
} from '../../../terminal/files/syntax.js';
import { problemsOf } from '../../../terminal/files/value-check.js';
import { editableContent } from '../../../terminal/folder/editable-content.js';
import { difference, diffText } from '../../../terminal/output/diff-text.js';
import { type DocumentName, documentName } from '../../../terminal/parse.js';
import { type Session, withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { optionalRead } from '../../optional-read.js';
import { type ConfirmOptions, Risks, yesOption } from '../../risks.js';
import { addPublishOptions, type ChangeOptions, changeOptions } from './change-options.js';
import { mergedText, printMergeWarnings } from './layering.js';
import { checkTemporary } from './proposals/keep-temporary.js';
import { addProposingOptions, isProposal, type ProposalOptions, propose } from './proposals/proposal-options.js';

interface EditOptions extends ChangeOptions, ProposalOptions, ConfirmOptions {
  readonly contentType?: string;
}

interface Draft {
  readonly name: DocumentName;
  readonly before: ConfigDocument | undefined;
  /** The content that the editor was opened with. */
  readonly old: Uint8Array | undefined;
  readonly contentType: string;
  readonly file: string;
}

export function editCommand(terminal: Terminal): Command {
  const command = callCommand('edit', 'edit or create a document in your editor')
    .argument('<document>', 'document name (namespace/key)', documentName)
    .option('--content-type <type>', 'media type, such as application/json (default: the existing type)');
  return addProposingOptions(addPublishOptions(command))
    .addOption(yesOption())
    .addHelpText(
      'after',
      `
The editor is $VISUAL, $EDITOR or vi. When it exits, the command shows a diff and prompts for a comment. If
someone else changed the document in the meantime, nothing is published (exit code 4) and your edits are saved
to a file.

Examples:
  quorate config edit prod/db/url
  EDITOR="code --wait" quorate config edit prod/app.json --comment "raise limits"`,
    )
    .action((name: DocumentName, options: EditOptions, self: Command) =>
      withClient(self, terminal, async (session) => {
        const before = await session.client.config.get(name);
        await checkTemporary(session, [name], options);
        const draft = newDraft({ name, before, old: await editableContent(before, session) }, options);
        const discard = () => rmSync(path.dirname(draft.file), { recursive: true, force: true });
        try {
          await publish(draft, await edit(draft, session, terminal), options, session, terminal);
          discard();
        } catch (error) {
          if (changedValue(draft)) terminal.writeError(`your edits are saved in ${draft.file}`);
          else discard();
          throw error;
        }
      }),
    );
}

/** Creates the draft in a private directory, with a file extension that enables syntax highlighting. */
function newDraft({ name, before, old }: Pick<Draft, 'name' | 'before' | 'old'>, options: EditOptions): Draft {
  if (before) checkHasValue(before);
  const contentType = options.contentType ?? before?.contentType ?? contentTypeFor(name.key);
  const syntax = /json|yaml/.exec(contentType)?.[0];
  const extension = syntax && contentTypeOfExtension(name.key) === '' ? `.${syntax}` : '';
  const fileName = `${name.namespace}-${name.key}`.replace(/[^\w.]/g, '-').slice(-100) + extension;
  const file = path.join(mkdtempSync(path.join(tmpdir(), 'quorate-edit-')), fileName);
  writeFileSync(file, old ?? '', { mode: 0o600 });
  return { name, before, old, contentType, file };
}

function changedValue({ file, old = new Uint8Array() }: Draft): Uint8Array | undefined {
  if (!existsSync(file)) return undefined;
  const value = withoutEditorArtifacts(readFileSync(file), old);
  return Buffer.compare(value, old) === 0 ? undefined : value;
}

async function edit(draft: Draft, session: Session, terminal: Terminal): Promise<Uint8Array | undefined> {
  for (;;) {
    await runEditor(draft.file, terminal);
    const bytes = changedValue(draft);
    if (!bytes) return undefined;
    const edited = { name: draft.name.key, contentType: draft.contentType, bytes };
    for (const mistake of await likelyMistakes(edited)) terminal.writeError(`warning: ${mistake}`);
    const mayQuote = terminal.interactive && !draft.before?.secret;
    // The first comment must not hide a real mistake.
    const problem = (await newProblem(edited, draft, mayQuote)) ?? (await syntaxProblem(edited, mayQuote));
    if (!problem) return bytes;
    if (!(await mustParse(edited, draft, session))) {
      terminal.writeError(`warning: ${problem}`);
      return bytes;
    }
    const again = await terminal.ask(`${problem}\nEdit again? [Y/n] `, 'shown');
    if (again === undefined || /^n/i.test(again.trim())) throw new CommandError(`${problem}; nothing was changed`);
  }
}

/** Describes a syntax error, but ignores the comments of JSON whose stored version does not parse either. */
async function newProblem(edited: Value, draft: Draft, mayQuote: boolean): Promise<string | undefined> {
  if (formatToCheck(edited) !== 'JSON' || !(await wasMalformed(draft))) return syntaxProblem(edited, mayQuote);
  return syntaxProblem({ ...edited, bytes: Buffer.from(withoutComments(decodeTextFile(edited.bytes).text)) }, mayQuote);
}

/** Only a document typed as JSON must parse. Other formats may hold templates, which parse only after substitution. */
async function mustParse(edited: Value, draft: Draft, { client }: Session): Promise<boolean> {
  if (!draft.contentType || formatToCheck(edited) !== 'JSON') return false;
  if (!(await wasMalformed(draft))) return true;
  return (await optionalRead(client.config.namespace(draft.name.namespace)))?.checkForm === true;
}

/** Returns true if the stored version does not parse. Its application may accept a dialect, such as JSON with comments. */
async function wasMalformed({ name, before }: Draft): Promise<boolean> {
  if (!before || before.layers) return false;
  const { contentType, value: bytes } = before;
  return (await syntaxProblem({ name: name.key, contentType, bytes }, false)) !== undefined;
}

async function runEditor(file: string, { environment, interactive }: Terminal): Promise<void> {
  const editor = environment.VISUAL || environment.EDITOR || (interactive && platform.defaultEditor);
  if (!editor)
    throw new CommandError('cannot open an editor without a terminal: set EDITOR, or use "quorate config put"');
  // As in Git, the editor setting is a shell command, so it may include arguments.
  const code = await runInForeground(editor, () => spawnShell(editor, file, { stdio: 'inherit', env: environment }));
  if (code !== 0)
    throw new CommandError(
      `the editor ${editor} exited with code ${code}, so nothing was changed; set VISUAL or EDITOR to use another editor`,
    );
}

async function publish(
  draft: Draft,
  value: Uint8Array | undefined,
  options: EditOptions,
  session: Session,
  terminal: Terminal,
): Promise<void> {
  const { name, before, old, contentType } = draft;
  const title = `${name.namespace}/${name.key}`;
  const ifVersion = before?.version ?? 0;
  if (!value)
    return session.printResult({ ...name, version: ifVersion, changed: false }, () => `${title}: not changed`);
  await session.announceCluster();
  if (!session.format && !before?.secret) terminal.write(`${diffText(difference(old, value), terminal)}\n`);
  const encodingWarning = strangeEncoding(value);
  if (encodingWarning !== undefined) terminal.writeError(`warning: the value ${encodingWarning}`);
  const risks = new Risks(session, terminal);
  const replaced = async () => before && old && { bytes: old, contentType: before.contentType };
  const edited = { name: title, contentType, bytes: value, secret: before?.secret, isOwn: Boolean(before?.layers) };
  const fatal = (await problemsOf({ ...edited, replaced }, false)).find(({ isFatal }) => isFatal);
  if (fatal && isBlank(value)) terminal.writeError(`warning: ${fatal.text}`);
  if (fatal) risks.block(withoutEncodingOption(fatal.text));
  if (!before) await risks.checkNamespaces([name.namespace]);
  await risks.confirm('Publish it anyway?', options);
  const comment = options.comment ?? (await session.askAboutCluster('Comment (Enter to publish, Ctrl-C to cancel): '));
  const content = { contentType, part: before?.layers && ('own' as const) };
  if (isProposal(options))
    return propose(session, [{ name, put: value, ...content, ifVersion }], { ...options, comment });
  const publishOptions = await changeOptions({ ...options, comment, ifVersion }, session.currentUser);
  const published = await session.client.config.put(name, value, { ...publishOptions, ...content });
  session.printResult(
    { ...name, ...published, changed: true },
    () => `${title}: version ${published.version}${mergedText(name, published.merged)}`,
  );
  printMergeWarnings(published.merged, session);
}
