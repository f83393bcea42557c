/** Checks the documents that a plan would leave behind. */

import { concurrently } from '../../../base/async/concurrently.js';
import { covers } from '../../../base/documents/key-pattern.js';
import { QuorateError } from '../../../base/errors.js';
import { keysOf } from '../../../base/formats/tree.js';
import { limits } from '../../../base/limits.js';
import { decodeTextFile } from '../../../base/system/text-file.js';
import {
  formatToCheck,
  isEnvDialect,
  likelyMistakes,
  syntaxProblem,
  valueProblems,
  withoutEncodingOption,
} from '../../../terminal/files/syntax.js';
import { namespaceOf } from '../kinds/names.js';
import { namespaceKind } from '../kinds/namespace.js';
import { schemaKind } from '../kinds/schema.js';
import type { SourceLocation } from '../problems.js';
import { YamlFile } from '../yaml-file.js';
import { type DocumentChange, ownContent } from './compare.js';
import type { DocumentContext } from './context.js';
import { layersOf } from './stored.js';

/** @throws InvalidDirectory */
export async function validateDocuments(context: DocumentContext): Promise<void> {
  const { graph, results, problems, directory } = context;
  await concurrently(graph.changes.values(), (change) => checkSyntax(context, change));
  for (const name of results.affected)
    try {
      results.depthOf(name);
    } catch (error) {
      problems.addError(directory.locationOf({ kind: 'document', name }), error, name);
    }
  checkDependents(context);
  problems.throwIfAny();
  await concurrently(new Set([...results.affected, ...(await coveredByNewSchemas(context))]), (name) =>
    results.validate(name).catch((error: unknown) => {
      const { document = name, path, schema } = error instanceof QuorateError ? error.metadata : {};
      const location =
        locationInFile(context, document, error, path) ?? directory.locationOf({ kind: 'schema', name: schema ?? '' });
      problems.addError(location, error, error instanceof QuorateError ? undefined : name);
    }),
  );
  await checkApprovals(context);
  problems.throwIfAny();
}

async function checkSyntax(context: DocumentContext, { name, current, desired }: DocumentChange): Promise<void> {
  const { directory, problems, warnings } = context;
  const declared = directory.documents.get(name);
  if (!desired?.value || !declared || declared.spec.verbatim) return;
  const { value: bytes, contentType, secret, layers } = desired;
  if (layers.length > 0 && decodeTextFile(bytes).text.trim() === '') return;
  const value = { name, bytes, contentType };
  warnings.push(...(await likelyMistakes(value)).map((mistake) => `${name}: ${mistake}`));
  // Env files come in dialects, and one that the document starts with or already uses needs no "verbatim".
  const isDialect =
    formatToCheck(value) === 'env' &&
    (current === undefined
      ? await isEnvDialect(value)
      : (await syntaxProblem({ ...value, bytes: await ownContent(context.stored, current) }, false)) !== undefined);
  const excused = isDialect ? await syntaxProblem(value, !secret) : undefined;
  for (const problem of await valueProblems(value, !secret)) {
    if (problem === excused) continue;
    const location = declared.file ? { file: declared.file.path, line: lineIn(problem) } : declared.location();
    const message = withoutEncodingOption(problem).replace('--content-type', '"contentType"');
    problems.add(location, `${name}: ${message}; the option "verbatim" would publish it as it is`);
  }
}

function checkDependents({ graph, directory, problems }: DocumentContext): void {
  const layers = new Set([...graph.changes.values()].flatMap(({ desired }) => desired?.layers ?? []));
  for (const name of layers)
    if (graph.withDependents([name], 'after').size > limits.changesPerPublish)
      problems.add(
        directory.locationOf({ kind: 'document', name }),
        `${name} would be a layer of more than ${limits.changesPerPublish - 1} documents`,
      );
}

async function coveredByNewSchemas({ outcome, stored }: DocumentContext): Promise<string[]> {
  const schemas = outcome.changes(schemaKind).filter(({ desired }) => desired && !desired.skipExisting);
  const lists = await concurrently(schemas, async ({ name: pattern }) =>
    [...(await stored.inNamespace(namespaceOf(pattern))).keys()].filter((name) => covers(pattern, name)),
  );
  return lists.flat();
}

/** A layer's namespace must require at least as many approvals as its dependents, because changing it changes them. */
async function checkApprovals({ outcome, stored, graph, directory, problems }: DocumentContext): Promise<void> {
  const layered = new Map<string, readonly string[]>();
  const changed = outcome
    .changes(namespaceKind)
    .filter(({ current, desired }) => current?.approvals !== desired?.approvals);
  for (const { name: namespace, current, desired } of changed) {
    const heads = [...(await stored.inNamespace(namespace)).values()];
    for (const head of heads) layered.set(head.name, layersOf(head));
    if ((desired?.approvals ?? 0) > (current?.approvals ?? 0)) continue;
    await stored.preloadSources(heads);
    const sources = await concurrently(heads, stored.source);
    for (const name of sources.flatMap(({ dependents }) => dependents))
      layered.set(name, layersOf(await stored.head(name)));
  }
  for (const name of graph.changes.keys()) layered.set(name, graph.layersAfter(name));
  const approvalsOf = async (name: string) =>
    (await outcome.after(namespaceKind, namespaceOf(name))).get(namespaceOf(name))?.approvals ?? 0;
  for (const [name, layers] of layered)
    for (const layer of layers)
      if ((await approvalsOf(layer)) < (await approvalsOf(name)))
        problems.add(
          directory.locationOf({ kind: 'namespace', name: namespaceOf(name) }) ??
            directory.locationOf({ kind: 'document', name }),
          `${layer} is a layer of ${name}, so its namespace must require at least as many approvals`,
        );
}

/** @param pointer the JSON Pointer of a value that violates a schema */
function locationInFile(
  { directory }: DocumentContext,
  name: string,
  error: unknown,
  pointer?: string,
): SourceLocation | undefined {
  const declared = directory.documents.get(name);
  if (!declared?.file || !(error instanceof QuorateError)) return declared?.location('layers');
  const { path: file, bytes } = declared.file;
  if (pointer === undefined || !/\.(?:json|ya?ml)$/i.test(name)) return { file, line: lineIn(error.message) };
  return new YamlFile(file, decodeTextFile(bytes).text).location(...keysOf(pointer));
}

function lineIn(message: string): number | undefined {
  return Number(/\b(?:at|in) line (\d+)/.exec(message)?.[1]) || undefined;
}
