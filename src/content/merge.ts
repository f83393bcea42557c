/** Lays the own part of a document over its layers. */

import { declaredFormat, type Format } from '../base/content-type.js';
import { QuorateError } from '../base/errors.js';
import { limits } from '../base/limits.js';
import type { JobDocument, MergeResult } from './jobs.js';
import { assignmentsOf, blaming, formatOf, isStructured, textOf, treesOf } from './reading.js';
import { writeJson, writeToml, writeYaml } from './structured.js';
import { below, branchOf, cut, find, isBranch, Malformed, type Tree } from './tree.js';

/** @param layers the lowest first */
export function merge(own: JobDocument, layers: readonly JobDocument[]): MergeResult {
  const parts = [...layers, own].filter((part) => !isBlank(part));
  const format = declaredFormat(own) ?? undeclaredFormat(parts.at(-1) ?? own);
  for (const part of parts) checkKin(own, format, part);
  const removed: string[] = [];
  const text = blaming(own, () => mergedText(parts, format, removed));
  return { value: new TextEncoder().encode(text), own: textOf(own), removed };
}

/** Such a part says nothing, in any format. */
export function isBlank(part: JobDocument): boolean {
  return textOf(part).trim() === '';
}

/** One that readers of the result will recognise without being told. */
function undeclaredFormat(top: JobDocument): Format {
  return isStructured(formatOf(top)) ? 'JSON' : 'text';
}

function checkKin({ name }: JobDocument, format: Format, part: JobDocument): void {
  const other = formatOf(part);
  if (other === format || (isStructured(other) && isStructured(format))) return;
  const sentence = `${name} is ${format} and cannot build on ${part.name}, which is ${other}: is a content type missing?`;
  throw new QuorateError('LAYERS_INVALID', sentence, { document: name });
}

function mergedText(parts: readonly JobDocument[], format: Format, removed: string[]): string {
  if (format === 'text') return parts.map(textOf).at(-1) ?? '';
  if (format === 'properties' || format === 'env') {
    const lines = parts.flatMap((part) => assignmentsOf(part, format));
    return [...new Map(lines.map(({ key, written }) => [key, `${written}\n`])).values()].join('');
  }
  const [lowest = branchOf([]), ...others] = parts.flatMap((part) => mergeable(part, format));
  const tree = others.reduce<Tree>((target, patch) => patched(target, patch, '', removed), lowest);
  return { JSON: writeJson, YAML: writeYaml, TOML: writeToml }[format](tree);
}

/** No tree for YAML that has only comments. */
function mergeable(part: JobDocument, into: Format): Tree[] {
  const trees = treesOf(part, formatOf(part), into).filter((tree) => tree !== null);
  return blaming(part, () => {
    if (trees.length > 1) throw new Malformed('has several documents of YAML, and only one can be merged');
    const at = find(trees[0] ?? null, (value) => Number.isInteger(value) && !Number.isSafeInteger(value));
    if (at !== undefined)
      throw new Malformed('has a whole number beyond 2^53, which a merge would round', `put ${at} in quotes`);
    return trees;
  });
}

/** JSON Merge Patch (RFC 7396). The target is changed. */
function patched(target: Tree | undefined, patch: Tree, pointer: string, removed: string[]): Tree {
  if (!isBranch(patch)) return patch;
  const result = isBranch(target) ? target : branchOf([]);
  for (const [key, value] of Object.entries(patch)) {
    if (value !== null) result[key] = patched(result[key], value, below(pointer, key), removed);
    else if (key in result) {
      delete result[key];
      if (removed.length < limits.removalsListed) removed.push(cut(below(pointer, key)));
    }
  }
  return result;
}
