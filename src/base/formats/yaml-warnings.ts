/** Finds YAML that is probably not read as its author meant, even if it is valid. */
import { type Document, type Scalar, visit } from 'yaml';
import type { SyntaxProblem } from './tree.js';
import { parseYamlDocuments, YamlTooDeep } from './yaml-documents.js';
import { findFalseSpace, lineAt } from './yaml-spaces.js';

/** The standard tags for which an empty value makes sense. */
const emptiable = /^tag:yaml\.org,2002:(?:null|str|binary|map|seq|set|omap|pairs|python\/.*)$/;

/** Returns the first line of each kind. A message follows "line 3 has", and never quotes, as a tag may be a password. */
export function yamlWarnings(text: string): SyntaxProblem[] {
  const space = findFalseSpace(text);
  return [...(space ? [space] : []), ...missingValues(text)].map(({ offset, message }) => ({
    line: lineAt(text, offset),
    message,
  }));
}

function missingValues(text: string): { offset: number; message: string }[] {
  if (!/[!&]/.test(text)) return [];
  try {
    const { documents, offsetOf } = parseYamlDocuments(text, {
      schema: 'failsafe',
      resolveKnownTags: false,
      uniqueKeys: false,
    });
    const empty = documents.map(emptyScalarsOf);
    const first = (kind: string, indicator: string, [scalar]: Scalar[]) =>
      scalar?.range
        ? {
            offset: offsetOf(scalar.range[0]),
            message: `${kind} without a value; put text that starts with ${indicator} in quotes`,
          }
        : [];
    return [
      first(
        'a tag',
        '!',
        empty.flatMap(({ tagged }) => tagged),
      ),
      first(
        'an anchor',
        '&',
        empty.flatMap(({ anchored }) => anchored),
      ),
    ].flat();
  } catch (error) {
    if (error instanceof YamlTooDeep) return [];
    throw error;
  }
}

function emptyScalarsOf(document: Document): { tagged: Scalar[]; anchored: Scalar[] } {
  const empty: Scalar[] = [];
  const aliases = new Set<string>();
  visit(document, {
    Alias: (_key, { source }) => void aliases.add(source),
    Scalar(_key, scalar) {
      if (scalar.type === 'PLAIN' && scalar.source === '') empty.push(scalar);
    },
  });
  return {
    tagged: empty.filter(({ tag }) => tag !== undefined && !emptiable.test(tag)),
    anchored: empty.filter(({ anchor }) => anchor !== undefined && !aliases.has(anchor)),
  };
}
