/** Chooses which of the compared documents `config copy` copies. */
import { type LayerMode, partToCopy } from '../../../../base/layer-modes.js';
import type { ComparedDocument, CopiedDocument } from '../../../../client/index.js';
import type { Change } from '../../../folder/changes.js';
import { notesOf, type Side } from './document-diffs.js';
import type { Selection } from './selection.js';

export interface PlanOptions {
  readonly delete?: boolean;
  readonly secrets?: boolean;
  readonly limit?: number;
  readonly layers?: LayerMode;
}

export interface PlannedCopy extends Change {
  readonly document: ComparedDocument;
  /** The target and the source, in the order of a diff that shows the copy's effect. */
  readonly sides: readonly [Side, Side];
}

export function planCopy(
  selection: Selection,
  documents: readonly ComparedDocument[],
  options: PlanOptions,
): PlannedCopy[] {
  let room = options.limit ?? Number.POSITIVE_INFINITY;
  return documents.map((document) => {
    const { key } = document;
    const sides = [
      { namespace: selection.target, key, stored: document.target },
      { namespace: selection.source, key, stored: document.source },
    ] as const;
    const planned = { name: `${selection.target}/${key}`, document, sides };
    const leftOut = reasonToLeave(selection, document, options);
    if (leftOut) return { ...planned, ...leftOut };
    if (room-- <= 0) return { ...planned, action: 'skip', note: 'beyond --limit' };
    const action = document.source ? (document.target ? 'change' : 'add') : 'delete';
    const differences = document.differences.filter((each) => each !== 'layers');
    const notes = [...notesOf({ ...document, differences }, sides), ...layerNotes(selection, document, options)];
    return { ...planned, action, note: notes.join('; ') || undefined };
  });
}

/** Describes what the copy does about layers, which depends on the mode and not only on how they differ. */
function layerNotes(selection: Selection, document: ComparedDocument, { layers }: PlanOptions): string[] {
  const { source, target, differences } = document;
  if (!source || document.obstacle) return [];
  const part = partToCopy(document, layers);
  if (part === 'value') {
    if (target?.layers.length) return ['removes its layers'];
    return source.layers.length > 0 ? ['gets the merged value, without layers'] : [];
  }
  if (target && !differences.includes('layers')) return [];
  if (part === 'overrides') return ['keeps its layers and merge rules'];
  const root = `${selection.source}/`;
  const moved = source.layers.map((name) =>
    name.startsWith(root) ? `${selection.target}/${name.slice(root.length)}` : name,
  );
  return [`gets the layers ${moved.join(' ')}`];
}

function reasonToLeave(
  { source, patterns }: Selection,
  document: ComparedDocument,
  options: PlanOptions,
): Omit<Change, 'name'> | undefined {
  if (!document.source && !options.delete) return { action: 'keep', note: `not in ${source}; --delete deletes it` };
  if (document.upToDate) {
    const isLayered = [document.source, document.target].some((side) => side?.layers.length);
    return { action: 'keep', note: isLayered ? 'differs only in its layers; see --layers' : 'a secret stays a secret' };
  }
  // Secrets are usually meant to differ between environments, and no diff would show that one is being replaced.
  const isSecret = document.source?.secret || document.target?.secret;
  if (isSecret && !options.secrets && !patterns.includes(document.key))
    return { action: 'skip', note: 'secret; name its key, or use --secrets' };
  return undefined;
}

export function copiedDocument({ document: { key, source, target } }: PlannedCopy): CopiedDocument {
  return { key, sourceVersion: source?.version ?? 0, targetVersion: target?.version ?? 0, delete: !source };
}
