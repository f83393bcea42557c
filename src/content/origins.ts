/** Where each value of a layered document came from: the topmost part that has its path. */
import { QuorateError } from '../base/errors.js';
import { limits } from '../base/limits.js';
import type { JobDocument, Lineage, Origin } from './jobs.js';
import { isBlank } from './merge.js';
import { treesOf } from './reading.js';
import { below, isBranch, preview, type Tree, valueAt } from './tree.js';

export function origins(document: Lineage): Origin[] {
  const whole = remembering(said);
  const own = remembering((each) => said({ ...each, value: Buffer.from(each.source?.own ?? '') }));
  const setterOf = (at: Lineage, path: string): Lineage => {
    const layer = has(own(at), path) ? undefined : at.source?.layers.findLast((each) => has(whole(each), path));
    return layer ? setterOf(layer, path) : at;
  };
  let characters = 0;
  return Array.from(leaves(whole(document) ?? '', ''), ([path, value]) => {
    const { name, version } = setterOf(document, path);
    characters += path.length + name.length;
    if (characters > limits.expandedCharacters)
      throw new QuorateError('ANSWER_TOO_LARGE', `${document.name} has too many values to list their origins`);
    return { path, value: preview(value), name, version };
  });
}

function said(part: JobDocument): Tree | undefined {
  return isBlank(part) ? undefined : treesOf(part).find((tree) => tree !== null);
}

function has(tree: Tree | undefined, path: string): boolean {
  return tree !== undefined && valueAt(tree, path) !== undefined;
}

function remembering(read: (document: Lineage) => Tree | undefined): typeof read {
  const known = new Map<Lineage, Tree | undefined>();
  return (document) => {
    if (!known.has(document)) known.set(document, read(document));
    return known.get(document);
  };
}

function* leaves(tree: Tree, pointer: string): Generator<[string, Tree]> {
  const entries = isBranch(tree) ? Object.entries(tree) : [];
  if (entries.length === 0) yield [pointer, tree];
  for (const [key, value] of entries) yield* leaves(value, below(pointer, key));
}
