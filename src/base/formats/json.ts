/** JSON parser and serializer. Both throw Malformed. */
import { syntaxProblemIn } from '../json/parse-json.js';
import {
  checkDepth,
  childrenOf,
  decimalOf,
  findScalar,
  isMapping,
  isNonFinite,
  isScalar,
  type Mapping,
  type Node,
  NULL,
  stringOf,
} from './node.js';
import { Malformed } from './tree.js';

/** JSON.parse is used only for validation, because it rounds numbers and reorders integer keys. */
export function readJson(text: string): Node {
  const problem = syntaxProblemIn(text);
  if (problem) throw new Malformed(`is not valid JSON at line ${problem.line}`, problem.message);
  const tokens = /"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{}]|[\w.+-]+/g;
  const next = () => tokens.exec(text)?.[0] ?? '';
  const read = (token: string, depth: number): Node => {
    if (token !== '[' && token !== '{') return scalarOf(token);
    checkDepth(depth);
    if (token === '[') {
      const items: Node[] = [];
      for (let item = next(); item !== ']'; item = next()) items.push(read(item, depth + 1));
      return items;
    }
    const mapping: Mapping = new Map();
    for (let key = next(); key !== '}'; key = next()) mapping.set(unquoted(key), { value: read(next(), depth + 1) });
    return mapping;
  };
  return read(next(), 0);
}

function scalarOf(token: string): Node {
  if (token.startsWith('"')) return stringOf(unquoted(token));
  if (token === 'true' || token === 'false') return { type: 'boolean', text: token };
  return token === 'null' ? NULL : decimalOf(token);
}

function unquoted(token: string): string {
  return token.includes('\\') ? String(JSON.parse(token)) : token.slice(1, -1);
}

export function writeJson(node: Node): string {
  const at = findScalar(node, isNonFinite);
  if (at !== undefined)
    throw new Malformed('would contain an infinity or NaN, which JSON cannot represent', `at ${at}`);
  return `${written(node, '')}\n`;
}

function written(node: Node, indent: string): string {
  if (isScalar(node)) return node.type === 'string' ? JSON.stringify(node.text) : node.text;
  const inner = `${indent}  `;
  const lines = childrenOf(node).map(
    ([key, value]) => `\n${inner}${isMapping(node) ? `${JSON.stringify(key)}: ` : ''}${written(value, inner)}`,
  );
  const body = lines.length === 0 ? '' : `${lines.join()}\n${indent}`;
  return isMapping(node) ? `{${body}}` : `[${body}]`;
}
