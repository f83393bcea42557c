/** Plans the changes to documents. */

import { concurrently } from '../../../base/async/concurrently.js';
import { covers } from '../../../base/documents/key-pattern.js';
import { limits } from '../../../base/limits.js';
import { decodeTextFile } from '../../../base/system/text-file.js';
import { need } from '../../../core/model/grant.js';
import { conversionsOf } from '../../../terminal/files/saved-text.js';
import { sha256 } from '../../../terminal/folder/comparison.js';
import { counted } from '../../../terminal/output/table.js';
import { documentName } from '../../../terminal/parse.js';
import { actionOf, type Change, fingerprintOf, hunksOf, type Pending, type PlannedStep } from '../change.js';
import { namespaceOf } from '../kinds/names.js';
import { namespaceKind } from '../kinds/namespace.js';
import { schemaKind } from '../kinds/schema.js';
import { type Batch, batchesOf } from './batches.js';
import { changeOf, type DesiredDocument, type DocumentChange, desiredDocument, ownContent } from './compare.js';
import type { DocumentContext, PlanContext } from './context.js';
import { DocumentGraph } from './graph.js';
import { findInProgress, listOpen } from './in-progress.js';
import { findOutsideEdits, type OutsideEdits } from './outside-edits.js';
import { Results } from './results.js';
import { routeText } from './route.js';
import { layersOf, StoredDocuments } from './stored.js';
import { stepOf } from './submit.js';
import { validateDocuments } from './validate.js';

export interface DocumentPlan {
  readonly changes: readonly Change[];
  readonly steps: readonly (PlannedStep & { readonly names: readonly string[] })[];
  readonly pending: readonly Pending[];
  /** The undeclared documents that still exist. */
  readonly leftovers: readonly string[];
  /** True if one of them had a file, because it is not a secret. */
  readonly hasLostFiles: boolean;
  /** The changed schemas that the cluster cannot check against its current documents. */
  readonly unstableSchemas: ReadonlySet<string>;
  /** True if the apply keeps or overwrites an edit from outside the directory, which later plans must then ignore. */
  readonly settlesEdits: boolean;
}

/**
 * @param undeclared the documents that the directory owns but no longer declares
 * @throws InvalidDirectory
 */
export async function planDocuments(
  base: PlanContext,
  undeclared: readonly string[],
  prunes: boolean,
): Promise<DocumentPlan> {
  // These are listed first. If one ended after the documents were read, its changes would show up in neither.
  const open = await listOpen(base.cluster, [...base.directory.documents.keys(), ...undeclared]);
  const stored = new StoredDocuments(base.cluster);
  const { desired, changes } = await compareDeclared(base, stored);
  const leftovers = (await concurrently(undeclared, (name) => stored.head(name))).filter((each) => each !== undefined);
  if (prunes)
    for (const current of leftovers) changes.push({ name: current.name, current, desired: undefined, differences: [] });
  const graph = await DocumentGraph.of(stored, changes);
  const results = new Results(stored, graph, base.outcome, base.directory.skipsSecrets, base.warnings, base.cache);
  const context = { ...base, stored, desired, undeclared: new Set(undeclared), graph, results };
  await validateDocuments(context);
  const { pending, superseded } = await findInProgress(context, open);
  const batches = await batchesOf(context, pending);
  const batchOf = new Map(batches.flatMap((batch) => batch.changes.map(({ name }) => [name, batch] as const)));
  const edits = await findOutsideEdits(context, pending, open.proposals);
  const versions = new Map<string, number>();
  const ended = superseded.map((each) => each.pending);
  return {
    changes: [
      ...superseded.map(({ change }) => change),
      ...(await concurrently(changes, (each) =>
        describe(context, each, batchOf.get(each.name), pending.get(each.name), edits),
      )),
    ],
    steps: [
      ...superseded.map(({ step }) => ({ ...step, names: [] })),
      ...batches
        .filter(({ deferred }) => !deferred)
        .map((batch) => ({ ...stepOf(context, batch, versions, ended), names: batch.changes.map(({ name }) => name) })),
    ],
    pending: [...new Set([...results.affected].flatMap((name) => pending.get(name) ?? []))],
    leftovers: leftovers.map(({ name }) => name),
    hasLostFiles: leftovers.some(({ secret }) => !secret),
    unstableSchemas: await unstableSchemas(context, superseded.length > 0),
    settlesEdits: edits.exist,
  };
}

async function compareDeclared({ cluster, directory, outcome, problems }: PlanContext, stored: StoredDocuments) {
  const desired = new Map<string, DesiredDocument>();
  const heads = await concurrently(directory.documents.keys(), (name) => stored.head(name));
  await stored.preloadSources(heads.filter((head) => head?.layers));
  const found = await concurrently(directory.documents, async ([name, declared]) => {
    try {
      const { namespace, key } = documentName(name);
      // Even a new secret needs this, for the plan that checks the result.
      if (declared.spec.secret && !directory.skipsSecrets) cluster.require(need.document('secrets', namespace, key));
      const current = await stored.head(name);
      const usualMerge = declared.spec.layers && (await outcome.after(namespaceKind, namespace)).get(namespace)?.merge;
      const document = desiredDocument(directory, name, declared, { current, usualMerge });
      desired.set(name, document);
      return await changeOf(stored, name, current, document);
    } catch (error) {
      problems.addError(declared.location(), error, name);
      return undefined;
    }
  });
  problems.throwIfAny();
  return { desired, changes: found.filter((each) => each !== undefined) };
}

async function unstableSchemas(
  { outcome, stored, results }: DocumentContext,
  endsOthers: boolean,
): Promise<Set<string>> {
  const unstable = new Set<string>();
  for (const { name: pattern } of outcome.changes(schemaKind)) {
    const covered = [...(await stored.inNamespace(namespaceOf(pattern))).keys()].filter((name) =>
      covers(pattern, name),
    );
    const isChanging = endsOthers || [...results.affected].some((name) => covers(pattern, name));
    if (isChanging || covered.length > limits.documentsPerSchema) unstable.add(pattern);
  }
  return unstable;
}

async function describe(
  context: DocumentContext,
  change: DocumentChange,
  batch: Batch | undefined,
  pending: Pending | undefined,
  { overwritten }: OutsideEdits,
): Promise<Change> {
  const { name, current, desired } = change;
  // A document that becomes a secret may already hold the secret value.
  const isSecret = current?.secret || desired?.secret;
  const digest = !isSecret && desired?.value && sha256(desired.value);
  const notes = [
    overwritten.get(name),
    ...(await notesOf(context, change)),
    ...conversionNotes(context, change),
    batch && routeText(batch.route),
  ];
  return {
    kind: 'document',
    name,
    action: actionOf(current !== undefined, desired !== undefined),
    notes: notes.filter((note) => typeof note === 'string'),
    diff: isSecret ? [] : hunksOf(current && (await ownContent(context.stored, current)), desired?.value),
    fingerprint: fingerprintOf(
      name,
      current?.version,
      digest,
      desired && { ...desired, value: undefined },
      batch?.route,
    ),
    pending,
    deferred: batch?.deferred,
  };
}

/** The diff shows the value that is published, so it cannot show how that differs from the file. */
function conversionNotes({ directory }: DocumentContext, { name, desired }: DocumentChange): string[] {
  const declared = directory.documents.get(name);
  if (!declared || !desired?.value) return [];
  const { file, spec } = declared;
  const saved = file?.bytes ?? (spec.secret && directory.secret(spec.secret, true).bytes());
  // The cluster stores own values as text, without a byte order mark, even if they are verbatim.
  const published = desired.layers.length > 0 ? Buffer.from(decodeTextFile(desired.value).text) : desired.value;
  return saved ? conversionsOf(saved, published) : [];
}

async function notesOf({ graph, stored }: DocumentContext, { name, current, desired, differences }: DocumentChange) {
  const layering = (layers: readonly string[], merge: string | undefined) =>
    layers.length > 0 ? `${layers.join(' ')}${merge === 'spring' ? ' (spring)' : ''}` : 'none';
  const before = layering(layersOf(current), current?.layers && (await stored.source(current)).merge);
  const after = layering(desired?.layers ?? [], desired?.merge);
  const [, first, ...others] = [...graph.withDependents([name], 'after')].filter(
    (each, at) => at === 0 || graph.current(each),
  );
  return [
    differences.includes('secret') ? 'becomes a secret' : (current?.secret || desired?.secret) && 'secret',
    differences.includes('type') && `type ${current?.contentType || 'none'} -> ${desired?.contentType || 'none'}`,
    desired && before !== after && `layers ${current ? `${before} -> ` : ''}${after}`,
    first && `also changes ${first}${others.length > 0 ? ` and ${counted(others.length, 'other dependent')}` : ''}`,
  ];
}
