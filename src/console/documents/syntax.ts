/** Detects a document's format, and loads the format's parser on demand. */
import { contentTypeFor, type Format as DataFormat, declaredFormat } from '../../base/documents/content-type.js';
import type { SyntaxProblem } from '../../base/formats/tree.js';
import type { Position } from './positions.js';

export type Format = Exclude<DataFormat, 'text'> | 'XML' | 'HTML';

export interface Parser {
  /** Returns the first syntax error. Omitted if every text is valid. */
  check?(text: string): SyntaxProblem | undefined;
  /** Returns likely mistakes, also in a valid text. A message follows "line 3 has". */
  warnings?(text: string): SyntaxProblem[];
  /** Blanks what only a dialect of the format allows, so that `check` finds the errors after it. */
  withoutExtensions?(text: string): string;
  /** Returns the lines that a JSON Pointer may refer to. Omitted if schemas do not look into the format. */
  locate?(text: string, pointer: string): number[];
  /** Returns where each value is defined. May throw if the text is invalid. */
  positions?(text: string): Position[];
}

/** Detects the format from the content type or, if there is none, from the file extension. */
export function formatOf(name: string, contentType: string): Format | undefined {
  const type = contentType || contentTypeFor(name);
  if (/^[^;]*[/+]xml\s*(?:;|$)/i.test(type)) return 'XML';
  if (type ? /^text\/html\b/i.test(type) : /\.html$/i.test(name)) return 'HTML';
  const format = declaredFormat({ contentType: type, key: type ? '' : name });
  return format === 'text' ? undefined : format;
}

const parsers: Readonly<Record<Format, () => Promise<Parser>>> = {
  JSON: () => import('./check-json.js'),
  YAML: () => import('./check-yaml.js'),
  TOML: () => import('./check-toml.js'),
  properties: async () => (await import('./check-assignments.js')).properties,
  env: async () => (await import('./check-assignments.js')).env,
  XML: () => import('./check-xml.js'),
  HTML: async () => ({}),
};

export function parserOf(format: Format): Promise<Parser> {
  return parsers[format]();
}
