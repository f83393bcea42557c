/**
 * Finds the properties that Spring would resolve differently from a patch-merged document than from the separate files.
 */

import { isMapping, type Node, type Scalar } from '../base/formats/node.js';
import { truncate } from '../base/formats/tree.js';
import { resolveYaml11 } from '../base/formats/yaml-scalars.js';
import { limits } from '../base/limits.js';
import { configurationsOf, rootOf } from './spring-merge.js';
import { conditionOf, Names, propertiesOf, relaxedName, textOfProperty } from './spring-names.js';

/**
 * Matches `spring.config.import` and `spring.profiles.include`, which Spring collects from every section instead of
 * taking the topmost value.
 */
const cumulative = /^\0spring\0(?:config\0import|profiles\0include)(?:\0|$)/;

interface Property {
  readonly name: string;
  /** The property's values, one for each spelling of its name that Spring's relaxed binding treats as equal. */
  readonly values: Set<string>;
}

/**
 * Returns the properties that Spring would resolve differently from the patch-merged document than from the separate
 * files.
 * @param sections the result of merging under Spring's rules
 */
export function springDifferences(patched: Node, sections: readonly Node[]): string[] {
  // Compare only the configuration with no active profile. If there are profile sections, their activation keys already
  // show up as differences.
  const [configuration = new Map()] = configurationsOf(sections);
  const [merged, separate] = [propertiesOf(patched), propertiesOf(configuration)];
  if (sections.length <= 1 && areIdentical(merged, separate)) return [];
  const actual = readingOf(merged);
  const names = new Map<string, string>();
  const compare = (relaxed: string, property: Property, other: Property | undefined): void => {
    const isSame =
      other?.values.size === property.values.size && [...other.values].every((v) => property.values.has(v));
    if (!isSame && !names.has(relaxed)) names.set(relaxed, property.name);
  };
  const expected = readingOf(separate);
  for (const [relaxed, property] of expected) compare(relaxed, property, actual.get(relaxed));
  for (const [relaxed, property] of actual) compare(relaxed, property, expected.get(relaxed));
  for (const section of sections.length > 1 ? sections : [])
    for (const [relaxed, property] of readingOf(propertiesOf(section)))
      if (cumulative.test(relaxed)) compare(relaxed, property, actual.get(relaxed));
  return [...names.values()].slice(0, limits.removalsListed).map((name) => truncate(name));
}

/**
 * Returns a function that removes the top-level entries that only the lowest layer defines. Both kinds of merge copy
 * these unchanged, and they are most of a large layer. The caller must ensure that the merge has changed no key's type.
 */
export function withoutInherited(layers: readonly Node[]): (node: Node) => Node {
  const [lowest, ...higher] = layers;
  if (!lowest || !layers.every(hasSimpleKeys) || conditionOf(lowest) !== '') return (node) => node;
  const roots = new Set(['spring', ...higher.filter(isMapping).flatMap((layer) => Array.from(layer.keys(), rootOf))]);
  return (node) => (isMapping(node) ? new Map([...node].filter(([key]) => roots.has(rootOf(key)))) : node);
}

/** Other top-level keys, such as `on` or an empty one, give their properties a different root. */
function hasSimpleKeys(node: Node): boolean {
  return (
    isMapping(node) &&
    [...node].every(([key, { plainKey }]) => /^[a-z]/i.test(key) && !(plainKey && resolveYaml11(plainKey)))
  );
}

/** Fast path for the common case, which needs no relaxed binding of names. */
function areIdentical(a: ReadonlyMap<string, Scalar>, b: ReadonlyMap<string, Scalar>): boolean {
  return (
    a.size === b.size &&
    [...a].every(([name, { type, text }]) => b.get(name)?.text === text && b.get(name)?.type === type)
  );
}

function readingOf(properties: ReadonlyMap<string, Scalar>): Map<string, Property> {
  const names = new Names(properties.keys());
  const reading = new Map<string, Property>();
  for (const [name, value] of properties) {
    if (names.hidesOwnItem(name)) continue;
    const relaxed = relaxedName(name);
    const property = reading.get(relaxed) ?? { name, values: new Set() };
    property.values.add(textOfProperty(value));
    reading.set(relaxed, property);
  }
  return reading;
}
