import type { Command } from 'commander';
import { contentTypeFor, contentTypeOfExtension, formatOfName } from '../../../base/documents/content-type.js';
import { checkHasValue } from '../../../client/config/document.js';
import type { ConfigClient, MergeRules } from '../../../client/index.js';
import { fullName } from '../../../core/model/config-keys.js';
import { callCommand } from '../../../terminal/call.js';
import { editableContent } from '../../../terminal/folder/editable-content.js';
import { type DocumentName, documentName } from '../../../terminal/parse.js';
import { type Session, withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { notFound } from '../../not-found.js';
import { addChangeOptions, type ChangeOptions, changeOptions } from './change-options.js';
import { layersText, mergedText, mergeOption, printMergeWarnings } from './layering.js';
import { checkTemporary } from './proposals/keep-temporary.js';
import { addProposingOptions, isProposal, type ProposalOptions, propose } from './proposals/proposal-options.js';

interface LayersOptions extends ChangeOptions, ProposalOptions {
  readonly none?: boolean;
  readonly merge?: MergeRules;
  readonly contentType?: string;
}

export function layersCommand(terminal: Terminal): Command {
  const command = callCommand('layers', 'show or set the layers that a document inherits from')
    .argument('<document>', 'document name (namespace/key)', documentName)
    .argument(
      '[layers...]',
      'namespace/key of each layer, lowest priority first',
      (text, before: DocumentName[] = []) => [...before, documentName(text)],
    )
    .option('--none', 'remove all layers; the document keeps its merged value')
    .addOption(
      mergeOption("merge rules: JSON Merge Patch, or Spring's precedence for separate files").conflicts('none'),
    )
    .option('--content-type <type>', 'content type of the document, which determines how it is merged');
  return addProposingOptions(addChangeOptions(command))
    .addHelpText(
      'after',
      `
The document's existing content becomes its own values, which take precedence over all layers. The document is
merged again whenever one of its layers is published.

Examples:
  quorate config layers prod/web/app.yaml base/defaults.yaml env/eu.yaml
  quorate config layers prod/web/app.yaml --merge spring
  quorate config layers prod/web/app.yaml
  quorate config get prod/web/app.yaml --origins`,
    )
    .action((name: DocumentName, layers: DocumentName[], options: LayersOptions, self: Command) => {
      if (options.none && layers.length > 0) self.error('error: specify either layers or --none, not both');
      return withClient(self, terminal, (session) =>
        layers.length > 0 || options.none || options.merge || options.contentType
          ? set(name, layers, options, session)
          : show(name, session),
      );
    });
}

async function show(name: DocumentName, { client, printResult }: Session): Promise<void> {
  const { version, layers, merge, dependents } = await client.config.source(name);
  printResult({ ...name, version, layers, merge, dependents }, () =>
    [
      `builds on: ${layersText(layers) || 'nothing'}`,
      `layer of:  ${dependents.join(', ') || 'nothing'}`,
      ...(merge ? [`merge:     ${merge}`] : []),
    ].join('\n'),
  );
}

async function set(
  name: DocumentName,
  layers: DocumentName[],
  options: LayersOptions,
  session: Session,
): Promise<void> {
  const { config } = session.client;
  const before = await config.get(name, { stable: true });
  if (!before && layers.length === 0) throw notFound(name, undefined);
  await checkTemporary(session, [name], options);
  if (before) checkHasValue(before);
  const value = (options.none ? before?.value : await editableContent(before, session)) ?? '';
  const change = {
    ifVersion: options.ifVersion ?? before?.version ?? 0,
    contentType: options.contentType || before?.contentType || (await typeOf(name, layers.at(-1), config)),
    part: options.none ? 'whole' : 'own',
    layers,
    merge: options.merge,
  } as const;
  if (isProposal(options)) return propose(session, [{ name, put: value, ...change }], options);
  const published = await config.put(name, value, {
    ...(await changeOptions(options, session.currentUser)),
    ...change,
  });
  const title = fullName(name);
  session.printResult(
    { ...name, ...published },
    () => `${title}: version ${published.version}${mergedText(name, published.merged)}`,
  );
  printMergeWarnings(published.merged, session);
}

/** Infers the content type from the key, falling back to the layer's content type. */
async function typeOf({ key }: DocumentName, layer: DocumentName | undefined, config: ConfigClient): Promise<string> {
  if (!layer) return formatOfName(key) ? contentTypeOfExtension(key) : '';
  if (formatOfName(key)) return contentTypeFor(key);
  return (await config.get(layer))?.contentType || contentTypeOfExtension(layer.key);
}
