import { type Document, isMap, isNode, isScalar, isSeq, visit, type YAMLMap } from 'yaml';
import type { SyntaxProblem } from '../../base/formats/tree.js';
import { parseYamlDocuments } from '../../base/formats/yaml-documents.js';
import { lineAt, linesOfValue, type Position } from './positions.js';

export { yamlWarnings as warnings } from '../../base/formats/yaml-warnings.js';

interface Mistake {
  readonly offset: number;
  readonly message: string;
}

export function check(text: string): SyntaxProblem | undefined {
  try {
    // The parser's own duplicate key check takes quadratic time.
    const { documents, offsetOf } = parseYamlDocuments(text, { uniqueKeys: false });
    const [mistake] = documents.flatMap(mistakesOf);
    return mistake && { line: lineAt(text, offsetOf(mistake.offset)), message: mistake.message };
  } catch {
    return { line: 1, message: 'the document is nested too deeply' };
  }
}

export function locate(text: string, pointer: string): number[] {
  return linesOfValue(text, positions(text), pointer);
}

export function positions(text: string): Position[] {
  const { documents, offsetOf } = parseYamlDocuments(text, { uniqueKeys: false });
  const found: Position[] = [];
  const add = (path: string, start: unknown, value: unknown) => {
    if (isNode(start) && start.range) found.push({ path, offset: offsetOf(start.range[0]) });
    if (isSeq(value)) for (const [index, item] of value.items.entries()) add(`${path}.${index}`, item, item);
    if (isMap(value))
      for (const pair of value.items) if (isScalar(pair.key)) add(`${path}.${pair.key.source}`, pair.key, pair.value);
  };
  for (const { contents } of documents) add('', contents, contents);
  return found;
}

function mistakesOf(document: Document): Mistake[] {
  const mistakes = document.errors.map(({ pos: [offset], message }) => ({ offset, message }));
  const anchors = new Set<string | undefined>();
  visit(document, {
    Value: (_key, { anchor }) => void anchors.add(anchor),
    Map(_key, map) {
      anchors.add(map.anchor);
      const repeated = repeatedKey(map);
      if (repeated) mistakes.push(repeated);
    },
    Alias(_key, { source, range }) {
      if (!anchors.has(source)) mistakes.push({ offset: range?.[0] ?? 0, message: `unknown anchor &${source}` });
    },
  });
  return mistakes;
}

function repeatedKey({ items }: YAMLMap): Mistake | undefined {
  const seen = new Set<unknown>();
  for (const { key } of items) {
    if (!isScalar(key) || key.value === '<<') continue;
    if (seen.has(key.value)) return { offset: key.range?.[0] ?? 0, message: `duplicate key ${key.source}` };
    seen.add(key.value);
  }
  return undefined;
}
