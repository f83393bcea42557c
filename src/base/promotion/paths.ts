/** Copies single values from one structured document to another, and leaves the rest of the target as it is. */

import { groupBy } from '../collections/group-by.js';
import type { Format } from '../documents/content-type.js';
import { readEnv } from '../formats/assignments.js';
import { writeJson } from '../formats/json.js';
import { isMapping, isScalar, type Mapping, type Node, type Scalar } from '../formats/node.js';
import { readNodes } from '../formats/read-nodes.js';
import { writeToml } from '../formats/toml.js';
import { childPointer, Malformed } from '../formats/tree.js';
import { writeYaml } from '../formats/yaml-writer.js';
import { editEnv, editProperties, editToml, type PathChange } from './edit-lines.js';
import { editYaml } from './edit-yaml.js';

/** A value in either document. An array counts as one value. */
export interface ComparedPath {
  readonly path: readonly string[];
  /** The keys, joined with dots. */
  readonly name: string;
  readonly source: Node | undefined;
  readonly target: Node | undefined;
  readonly differs: boolean;
}

export interface Edited {
  readonly text: string;
  /** True if the text could not be edited in place, as when a value is shared by an alias. Its comments are lost. */
  readonly reformatted: boolean;
}

/** Compares two texts with "\n" line endings. */
export class PathComparison {
  readonly paths: readonly ComparedPath[];
  private readonly source: Mapping;
  private readonly target: Mapping;

  /** @throws Malformed with a message that says which side is the cause */
  constructor(
    private readonly format: Format,
    sourceText: string,
    private readonly targetText: string,
  ) {
    this.source = mappingOf('the source', sourceText, format);
    this.target = mappingOf('the target', targetText, format);
    this.paths = this.compare([], this.source, this.target);
  }

  /**
   * Returns the target with the source's values at these paths. Those that the source lacks are removed.
   * @throws Malformed if the result cannot be written
   */
  copy(chosen: readonly ComparedPath[]): Edited {
    const changes = chosen.map(({ path, source }) => ({ path, value: source }));
    const expected = changed(this.target, this.source, changes, 0);
    const text = this.editInPlace(expected, changes);
    // An edit can have effects elsewhere in the document, so it is used only if it parses to the expected values.
    if (text !== undefined && this.parsesTo(text, expected)) return { text, reformatted: false };
    if (this.format === 'JSON') return { text: writeJson(expected), reformatted: true };
    if (this.format === 'YAML') return { text: writeYaml([expected]), reformatted: true };
    if (this.format === 'TOML') return { text: writeToml(expected), reformatted: true };
    throw new Malformed('the copied lines would change the meaning of other lines');
  }

  private compare(parent: readonly string[], from: Mapping, to: Mapping): ComparedPath[] {
    return [...new Set([...from.keys(), ...to.keys()])].flatMap((key) => {
      const [path, source, target] = [[...parent, key], from.get(key)?.value, to.get(key)?.value];
      const [inSource = new Map(), inTarget = new Map()] = [source, target];
      if (isMapping(inSource) && isMapping(inTarget) && inSource.size + inTarget.size > 0)
        return this.compare(path, inSource, inTarget);
      return { path, name: path.join('.'), source, target, differs: !this.areEqual(source, target) };
    });
  }

  private editInPlace(expected: Mapping, changes: readonly PathChange[]): string | undefined {
    const { format, targetText } = this;
    const isEnded = targetText === '' || targetText.endsWith('\n');
    const text = isEnded ? targetText : `${targetText}\n`;
    let edited: string | undefined;
    if (format === 'JSON' || format === 'YAML') edited = editYaml(text, this.target, expected);
    else if (format === 'TOML') edited = editToml(text, changes);
    else edited = format === 'env' ? editEnv(text, changes) : editProperties(text, changes);
    return isEnded ? edited : edited?.replace(/\n$/, '');
  }

  private parsesTo(text: string, expected: Mapping): boolean {
    try {
      return this.areEqual(mappingOf('the result', text, this.format), expected);
    } catch (error) {
      if (error instanceof Malformed) return false;
      throw error;
    }
  }

  private areEqual(one: Node | undefined, other: Node | undefined): boolean {
    if (!one || !other) return one === other;
    if (isMapping(one) && isMapping(other))
      return (
        one.size === other.size && [...one].every(([key, { value }]) => this.areEqual(value, other.get(key)?.value))
      );
    if (Array.isArray(one) && Array.isArray(other))
      return one.length === other.length && one.every((item, at) => this.areEqual(item, other[at]));
    if (!isScalar(one) || !isScalar(other) || one.type !== other.type || one.text !== other.text) return false;
    // Spelling matters in the other formats: YAML 1.1 reads `on` and `"on"` differently, and so do shells with quotes.
    if (this.format === 'env') return envLiteral(one) === envLiteral(other);
    return this.format === 'properties' || one.source?.text === other.source?.text;
  }
}

function envLiteral({ source }: Scalar): string | undefined {
  return readEnv(source?.text ?? '')[0]?.literal;
}

/** @param selector a dotted name or a JSON Pointer. It also selects everything below it. */
export function selectsPath(selector: string, { path, name }: ComparedPath): boolean {
  const [own, separator] = selector.startsWith('/') ? [path.reduce<string>(childPointer, ''), '/'] : [name, '.'];
  return own === selector || own.startsWith(selector + separator);
}

function mappingOf(side: string, text: string, format: Format): Mapping {
  try {
    // A layered document may have no own values.
    const [node = new Map(), ...more] = text.trim() === '' ? [] : readNodes(text, format);
    if (more.length > 0) throw new Malformed('has several sections or YAML documents');
    if (!isMapping(node)) throw new Malformed('has no keys at its top level');
    return node;
  } catch (error) {
    throw error instanceof Malformed ? new Malformed(`${side} ${error.message}`) : error;
  }
}

/** Returns a copy of the target with the changes, which shares all nodes that they do not touch. */
function changed(target: Mapping, source: Node | undefined, changes: readonly PathChange[], depth: number): Mapping {
  const result = new Map(target);
  for (const [key, group] of groupBy(changes, ({ path }) => path[depth] ?? '')) {
    const [own, theirs] = [target.get(key), isMapping(source) ? source.get(key) : undefined];
    const leaf = group.find(({ path }) => path.length === depth + 1);
    const value = leaf
      ? leaf.value
      : changed(isMapping(own?.value) ? own.value : new Map(), theirs?.value, group, depth + 1);
    if (!value || (!theirs && isMapping(value) && value.size === 0)) result.delete(key);
    else result.set(key, { ...(own ?? theirs), value });
  }
  return result;
}
