/**
 * Writes YAML that means the same in versions 1.1 and 1.2. Unquoted scalars are copied verbatim, so that any parser
 * reads the same value from the result as from the layer. The `yaml` package would reformat them.
 */
import { findScalar, isMapping, isNonFinite, isScalar, type Node, type Scalar, sourceIn } from './node.js';
import { resolveYaml12 } from './yaml-scalars.js';

/** Longer keys need the explicit `?` indicator. */
const maxImplicitKeyLength = 1_000;
const keyword = /^(?:y|n|yes|no|on|off|true|false|null)$/i;
const safeUnquoted = /^[\p{L}_/$](?:[^\p{C}\p{Z}:#]| (?=[^#])|:(?=\S))*$/u;
/** Control characters, and the line breaks of YAML 1.1. */
const needsEscape = /[\p{Cc}\p{Cs}\u2028\u2029\uFEFF\uFFFE\uFFFF]/gu;

export function writeYaml(documents: readonly Node[]): string {
  return documents.map((node) => `${block(node, '')}\n`).join('---\n');
}

/** Returns true if parsing the written node is known to give the same values. A tag, as in `!!bool yes`, is not written. */
export function readsBack(node: Node): boolean {
  const mayDiffer = (scalar: Scalar): boolean => {
    const source = sourceIn('YAML', scalar);
    if (source === undefined) return scalar.type !== 'string';
    const { type, text } = resolveYaml12(source) ?? { type: 'string', text: source };
    return type !== scalar.type || text !== scalar.text;
  };
  return isMapping(node) && findScalar(node, mayDiffer) === undefined;
}

/** Formats a node in YAML block style. The first line is not indented. */
function block(node: Node, indent: string): string {
  if (isScalar(node)) return scalarText(node, indent || '  ');
  const inner = `${indent}  `;
  if (!isMapping(node)) return node.map((item) => spaced('-', block(item, inner))).join(`\n${indent}`) || '[]';
  const entries = Array.from(node, ([key, { value, plainKey }]) => {
    const name = plainKey || stringText(key);
    const head = name.length > maxImplicitKeyLength ? `? ${name}\n${indent}:` : `${name}:`;
    const isNested = isMapping(value) ? value.size > 0 : Array.isArray(value) && value.length > 0;
    return isNested ? `${head}\n${inner}${block(value, inner)}` : spaced(head, block(value, inner));
  });
  return entries.join(`\n${indent}`) || '{}';
}

function spaced(head: string, value: string): string {
  return value === '' ? head : `${head} ${value}`;
}

function scalarText(scalar: Scalar, indent: string): string {
  const { type, text } = scalar;
  const source = sourceIn('YAML', scalar);
  if (source !== undefined) return source;
  if (isNonFinite(scalar)) return text.replace(/inf|nan/, '.$&');
  // A YAML 1.1 float needs a decimal point and a signed exponent.
  if (type === 'float') return text.replace(/^-?\d+(?=e)/i, '$&.0').replace(/e(?=\d)/i, '$&+');
  if (type !== 'string') return text;
  return fitsBlockScalar(text) ? blockScalar(text, indent) : stringText(text);
}

function fitsBlockScalar(text: string): boolean {
  if (!text.includes('\n') || !/^\S/.test(text) || !/\S\n?$/.test(text) || /^ +$/m.test(text)) return false;
  return text.replaceAll('\n', '').search(needsEscape) < 0;
}

function blockScalar(text: string, indent: string): string {
  const lines = `\n${text.replace(/\n$/, '')}`.replace(/\n(?=.)/g, `\n${indent}`);
  return `${text.endsWith('\n') ? '|' : '|-'}${lines}`;
}

function stringText(text: string): string {
  if (safeUnquoted.test(text) && !keyword.test(text)) return text;
  if (text.search(needsEscape) < 0) return `'${text.replaceAll("'", "''")}'`;
  return JSON.stringify(text).replace(needsEscape, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
