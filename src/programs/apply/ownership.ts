/** Works out what a directory owns, and guards pruning against an empty or mistaken directory. */
import type { ResourceRef } from '../../core/model/ownership.js';
import { CommandExit } from '../../terminal/exit-codes.js';
import { counted } from '../../terminal/output/table.js';
import { idOf } from './change.js';
import type { DirectoryState } from './cluster.js';
import type { Directory } from './directory.js';
import type { DocumentPlan } from './documents/plan-documents.js';
import { documentsFolder, sections } from './manifest-schema.js';
import type { Problems } from './problems.js';

export interface OwnershipOptions {
  readonly prune?: boolean | undefined;
  readonly maxDeletions?: number | undefined;
  readonly disown?: boolean | undefined;
  readonly takeOver?: boolean | undefined;
}

export interface Ownership {
  /** Declared, but not owned yet. */
  readonly claims: readonly ResourceRef[];
  /** Owned, but no longer declared. */
  readonly undeclared: readonly ResourceRef[];
  readonly owned: readonly ResourceRef[];
}

/** Up to this many deletions need no `--max-deletions`, as long as the directory keeps something. */
const fewDeletions = 10;

export function ownershipOf(
  directory: Directory,
  state: DirectoryState,
  options: OwnershipOptions,
  problems: Problems,
): Ownership {
  const declared = new Map(directory.resources().map((each) => [idOf(each), each]));
  const owned = state.resources.filter((each) => each.directory === directory.name);
  for (const resource of state.resources)
    if (resource.directory !== directory.name && declared.has(idOf(resource)) && !options.takeOver)
      problems.add(
        directory.locationOf(resource),
        `${idOf(resource)} belongs to directory ${resource.directory}: remove it there, and use --take-over here`,
        CommandExit.PRECONDITION,
      );
  if (state.hidden > 0) {
    const message = `directory ${directory.name} owns ${counted(state.hidden, 'resource')} that you may not read`;
    problems.add(undefined, message, CommandExit.DENIED);
  }
  // A newer version may know further kinds, whose resources are left alone.
  const isKnown = (resource: ResourceRef) => sections.some(({ kind }) => kind === resource.kind);
  const ownedIds = new Set(owned.map(idOf));
  return {
    claims: [...declared].flatMap(([id, resource]) => (ownedIds.has(id) ? [] : resource)),
    undeclared: owned.filter((each) => isKnown(each) && !declared.has(idOf(each))),
    owned,
  };
}

/** Explains why these deletions look like an accident, or returns undefined. */
export function pruningMistake(
  directory: Directory,
  { owned, undeclared }: Ownership,
  deletions: readonly ResourceRef[],
  { hasLostFiles }: Pick<DocumentPlan, 'hasLostFiles'>,
  { maxDeletions }: OwnershipOptions,
): string | undefined {
  const count = deletions.length;
  if (directory.resources().length === 0 && maxDeletions === undefined)
    return `${directory.path} declares nothing, so --prune is rejected; to delete all that it owns, add --max-deletions ${count}`;
  if (maxDeletions !== undefined)
    return count > maxDeletions
      ? `--prune would delete ${counted(count, 'resource')}, but --max-deletions is ${maxDeletions}`
      : undefined;
  const reason =
    (count > 0 && owned.length === undeclared.length && 'keeps none of the resources that it owns') ||
    (hasLostFiles &&
      ![...directory.documents.values()].some(({ file }) => file) &&
      `has no files in ${documentsFolder}/`) ||
    (count > fewDeletions && count > owned.length / 2 && 'would lose more than half of the resources that it owns');
  return reason
    ? `${directory.path} ${reason}: check the path and its name, or add --max-deletions ${count}`
    : undefined;
}
