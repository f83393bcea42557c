/** JSON, YAML and TOML to and from trees. Readers and writers throw Malformed. */
import * as yaml from 'js-yaml';
import * as toml from 'smol-toml';
import { find, isBranch, KeptScalar, Malformed, type Tree, treeOf } from './tree.js';
import { keepingScalars, yamlToWrite } from './yaml-scalars.js';

/** YAML 1.2, and `<<`, which is not of 1.2 but in most files that have anchors. */
const yamlSchema = yaml.CORE_SCHEMA.withTags(yaml.mergeTag);
const yamlToMerge = keepingScalars(yamlSchema);

export function readJson(text: string): Tree {
  try {
    return treeOf(JSON.parse(text));
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    const [, what, position] = /^(.*?)(?: in JSON)? at position (\d+)/s.exec(error.message) ?? [];
    if (what === undefined) throw new Malformed('is not JSON', error.message);
    throw new Malformed(`is not JSON in line ${text.slice(0, Number(position)).split('\n').length}`, what);
  }
}

/** A tree for each document of the text. @param keepsScalars it will be written as YAML again */
export function readYaml(text: string, keepsScalars: boolean): Tree[] {
  try {
    return treeOf(yaml.loadAll(text, { schema: keepsScalars ? yamlToMerge : yamlSchema })) as Tree[];
  } catch (error) {
    if (!(error instanceof yaml.YAMLException)) throw error;
    throw new Malformed(`is not YAML${error.mark ? ` in line ${error.mark.line + 1}` : ''}`, error.reason);
  }
}

/** @param keepsTypes it will be written as TOML again */
export function readToml(text: string, keepsTypes: boolean): Tree {
  try {
    return treeOf(toml.parse(text, { integersAsBigInt: true }), (value) => {
      if (typeof value === 'bigint') return Number(value);
      if (keepsTypes && (value instanceof Date || typeof value === 'number')) return new KeptScalar(value);
      return value instanceof Date ? value.toISOString() : (value as Tree);
    });
  } catch (error) {
    if (!(error instanceof toml.TomlError)) throw error;
    throw new Malformed(`is not TOML in line ${error.line}`, /: (.*)/.exec(error.message)?.[1]);
  }
}

export function writeJson(tree: Tree): string {
  const at = find(tree, (value) => typeof value === 'number' && !Number.isFinite(value));
  if (at !== undefined) throw new Malformed('would have an infinity or NaN, which JSON cannot say', `at ${at}`);
  return `${JSON.stringify(tree, undefined, 2)}\n`;
}

export function writeYaml(tree: Tree): string {
  return yaml.dump(tree, { schema: yamlToWrite, lineWidth: -1, noRefs: true });
}

export function writeToml(tree: Tree): string {
  if (!isBranch(tree)) throw new Malformed('would be no table, which TOML must be');
  const at = find(tree, (value) => value === null);
  if (at !== undefined) throw new Malformed('would have a null, which TOML cannot say', `at ${at}`);
  return toml.stringify(withTomlTypes(tree), { numbersAsFloat: true });
}

function withTomlTypes(tree: Tree): unknown {
  if (tree instanceof KeptScalar) return tree.value;
  if (Array.isArray(tree)) return tree.map(withTomlTypes);
  if (isBranch(tree))
    return Object.fromEntries(Object.entries(tree).map(([key, value]) => [key, withTomlTypes(value)]));
  return typeof tree === 'number' && Number.isInteger(tree) ? BigInt(tree) : tree;
}
