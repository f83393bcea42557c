import { type Document, isScalar, visit, type YAMLMap } from 'yaml';
import { parseYamlDocuments } from '../../base/formats/yaml-documents.js';
import type { SyntaxProblem } from './syntax.js';

export function checkYaml(text: string): SyntaxProblem | undefined {
  try {
    // The parser's own duplicate key check takes quadratic time.
    const { documents, offsetOf } = parseYamlDocuments(text, { uniqueKeys: false });
    const [mistake] = documents.flatMap(mistakesOf);
    return mistake && { ...mistake, offset: offsetOf(mistake.offset) };
  } catch {
    return { offset: 0, message: 'the document is nested too deeply' };
  }
}

function mistakesOf(document: Document): SyntaxProblem[] {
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

function repeatedKey({ items }: YAMLMap): SyntaxProblem | undefined {
  const seen = new Set<unknown>();
  for (const { key } of items) {
    if (!isScalar(key) || key.value === '<<') continue;
    if (seen.has(key.value)) return { offset: key.range?.[0] ?? 0, message: `duplicate key ${key.source}` };
    seen.add(key.value);
  }
  return undefined;
}
