/**
 * Finds where each value of a layered document came from: its own values, or the topmost layer that defines the
 * value.
 */

import type { MergeRules } from '../base/documents/merge-rules.js';
import { QuorateError } from '../base/errors.js';
import { isMapping, type Node, previewNode, stringOf } from '../base/formats/node.js';
import { childPointer } from '../base/formats/tree.js';
import { limits } from '../base/limits.js';
import { readingBeside } from './env-merge.js';
import type { JobDocument, Lineage, Origin } from './jobs.js';
import { isBlank } from './merge.js';
import { nodesOf } from './reading.js';
import { childName, conditionOf } from './spring-names.js';

interface Leaf {
  readonly path: string;
  /** The section's activation condition and the property name, which together identify a value under Spring's rules. */
  readonly property: string;
  readonly value: Node;
}

/** The values of one layer or of a document's own values, indexed by path and by Spring property. */
interface Index {
  readonly leaves: readonly Leaf[];
  readonly paths: ReadonlySet<string>;
  readonly properties: ReadonlyMap<string, ReadonlySet<string>>;
}

export function origins(document: Lineage): Origin[] {
  const asRead = readingBeside([document, ...(document.source?.layers ?? [])]);
  const merged = {
    patch: memoize((each) => indexOf(asRead(each), 'patch')),
    spring: memoize((each) => indexOf(asRead(each), 'spring')),
  };
  const own = memoize((each) => indexOf({ ...asRead(each), value: Buffer.from(each.source?.own ?? '') }, each.merge));
  const setterOf = (at: Lineage, leaf: Leaf, value: string): Lineage => {
    if (!at.source) return at;
    const parts = [...at.source.layers, at];
    const topmost = (has: (index: Index) => unknown) =>
      parts.findLast((part) => has(part === at ? own(part) : merged[at.merge ?? 'patch'](part)));
    // Under Spring's rules several sections may define a property, so prefer the topmost layer that has the same value.
    const setter =
      at.merge === 'spring'
        ? (topmost(({ properties }) => properties.get(leaf.property)?.has(value)) ??
          topmost(({ properties }) => properties.has(leaf.property)))
        : topmost(({ paths }) => paths.has(leaf.path));
    return setter && setter !== at ? setterOf(setter, leaf, value) : at;
  };
  const { leaves } = merged[document.merge ?? 'patch'](document);
  let characters = 0;
  return (leaves.length > 0 ? leaves : [{ path: '', property: '', value: stringOf('') }]).map((leaf) => {
    const value = previewNode(leaf.value);
    const { name, version } = setterOf(document, leaf, value);
    characters += leaf.path.length + name.length;
    if (characters > limits.expandedCharacters) throw tooMany(document);
    return { path: leaf.path, value, name, version };
  });
}

function indexOf(part: JobDocument, rules: MergeRules | undefined): Index {
  const leaves: Leaf[] = [];
  const paths = new Set<string>();
  const properties = new Map<string, Set<string>>();
  let characters = 0;
  const visit = (value: Node, path: string, name: string, condition: string): void => {
    characters += path.length;
    if (characters > limits.propertyNameCharacters) throw tooMany(part);
    paths.add(path);
    if (isMapping(value) && value.size > 0) {
      for (const [key, entry] of value) visit(entry.value, childPointer(path, key), childName(name, key), condition);
      return;
    }
    const property = `${condition}\n${name}`;
    leaves.push({ path, property, value });
    properties.set(property, (properties.get(property) ?? new Set<string>()).add(previewNode(value)));
  };
  for (const [i, section] of (isBlank(part) ? [] : nodesOf(part, rules)).entries())
    visit(section, i === 0 ? '' : `#${i + 1}`, '', conditionOf(section));
  return { leaves, paths, properties };
}

function tooMany({ name }: JobDocument): QuorateError {
  return new QuorateError('ANSWER_TOO_LARGE', `${name} has too many values to list their origins`);
}

function memoize(read: (document: Lineage) => Index): typeof read {
  const known = new Map<Lineage, Index>();
  return (document) => {
    const index = known.get(document) ?? read(document);
    known.set(document, index);
    return index;
  };
}
