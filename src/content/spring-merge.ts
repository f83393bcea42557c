/** Merges layers so that Spring Boot reads from the result what it would read from the separate files. */
import {
  type Entry,
  isMapping,
  isScalar,
  type Mapping,
  type Node,
  type Scalar,
  stringOf,
} from '../base/formats/node.js';
import {
  childName,
  conditionOf,
  hasImports,
  includesProfiles,
  Names,
  propertiesOf,
  relaxedName,
} from './spring-names.js';

/** Placeholder that keeps the position of an overridden value until its replacement is inserted. */
const HIDDEN: Scalar = stringOf('');

/**
 * Later sections win in Spring, so the sections of all layers are kept in order. Adjacent sections of two layers are
 * joined if that does not change the result.
 * @param layers the sections of each layer, lowest layer first
 */
export function mergeForSpring(layers: readonly (readonly Node[])[]): Node[] {
  const sections: Node[] = [];
  for (const [first, ...rest] of layers) {
    if (first === undefined) continue;
    const last = sections.at(-1);
    if (last !== undefined && canJoin(last, first)) sections[sections.length - 1] = overlay(last, first);
    else sections.push(first);
    for (const section of rest) sections.push(section);
  }
  return sections;
}

/**
 * Whether two adjacent sections can be joined without changing what Spring reads. They cannot if either is conditional,
 * if the lower one imports a file (which takes effect between them), or if both include profiles (which accumulate).
 */
function canJoin(lower: Node, upper: Node): boolean {
  if (conditionOf(lower) !== '' || conditionOf(upper) !== '') return false;
  return !hasImports(lower) && !(includesProfiles(lower) && includesProfiles(upper));
}

/**
 * Yields the effective configuration with no active profile, then with each activation condition that the sections use.
 */
export function* configurationsOf(sections: readonly Node[]): Generator<Node> {
  const conditions = sections.map(conditionOf);
  for (const condition of new Set(['', ...conditions])) {
    const active = sections.filter((_, i) => conditions[i] === '' || conditions[i] === condition);
    if (active.length > 0) yield active.reduce(overlay);
  }
}

function overlay(lower: Node, upper: Node): Node {
  if (!isMapping(lower) || !isMapping(upper)) return upper;
  if (upper.size === 0) return lower;
  // Optimization: most of a large layer is under top-level names that the upper layer does not touch.
  const roots = new Set(Array.from(upper.keys(), rootOf));
  const touched = new Map([...lower].filter(([key]) => roots.has(rootOf(key))));
  const [above, below] = [propertiesOf(upper), propertiesOf(touched)];
  const [upperNames, lowerNames] = [new Names(above.keys()), new Names(below.keys())];
  // A section may define a name twice, dotted and nested. The last one wins, but joining can change their order.
  const loses = (value: Node, winner: Scalar | undefined) => isScalar(value) && value !== winner;
  const rest = hide(touched, '', (name, value) => upperNames.hides(name, lowerNames) || loses(value, below.get(name)));
  const result = new Map([...lower, ...rest]);
  for (const [key, entry] of hide(upper, '', (name, value) => loses(value, above.get(name)))) put(result, key, entry);
  return withoutHidden(result);
}

/** Properties with different roots never override each other. */
export function rootOf(key: string): string | undefined {
  return relaxedName(key).split('\0')[1];
}

type Test = (name: string, value: Node) => boolean;

function hide(mapping: Mapping, name: string, isHidden: Test): Mapping {
  const result: Mapping = new Map();
  for (const [key, entry] of mapping) {
    const value = hideIn(entry.value, childName(name, key), isHidden);
    result.set(key, value === entry.value ? entry : { ...entry, value });
  }
  return result;
}

/** Removes the values that a higher section overrides from a node. Returns the node itself if there are none. */
function hideIn(node: Node, name: string, isHidden: Test): Node {
  if (isScalar(node) || (isMapping(node) ? node.size : node.length) === 0) return isHidden(name, node) ? HIDDEN : node;
  // Convert a list to a mapping keyed by `[index]`, so that the remaining items keep their indexes when others are
  // removed.
  const mapping: Mapping = isMapping(node) ? node : new Map(node.map((value, i) => [`[${i}]`, { value }]));
  const result = hide(mapping, name, isHidden);
  return [...result].every(([key, entry]) => entry === mapping.get(key)) ? node : result;
}

function put(target: Mapping, key: string, entry: Entry): void {
  const old = target.get(key);
  const { value } = entry;
  if (!old || old.value === HIDDEN) target.set(key, entry);
  else if (isMapping(value) && isMapping(old.value)) {
    const joined = new Map(old.value);
    for (const [innerKey, inner] of value) put(joined, innerKey, inner);
    target.set(key, { ...entry, value: joined });
  } else if (isMapping(value)) putDotted(target, key, value);
  else if (value !== HIDDEN && propertiesOf(value).size > 0) {
    target.set(key, entry);
    if (isMapping(old.value)) putDotted(target, key, old.value);
  }
}

/** In Spring a name can have both a value and children. A mapping can express that only with dotted keys. */
function putDotted(target: Mapping, key: string, children: Mapping): void {
  for (const [childKey, child] of children) put(target, childName(key, childKey, child), { value: child.value });
}

function withoutHidden(mapping: Mapping): Mapping {
  const result: Mapping = new Map();
  for (const [key, entry] of mapping) {
    if (isMapping(entry.value) && entry.value.size > 0) {
      const value = withoutHidden(entry.value);
      if (value.size > 0) result.set(key, { ...entry, value });
    } else if (entry.value !== HIDDEN) result.set(key, entry);
  }
  return result;
}
