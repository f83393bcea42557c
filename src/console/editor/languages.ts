import { jsonLanguage } from '@codemirror/lang-json';
import { yamlLanguage } from '@codemirror/lang-yaml';
import { indentUnit, type Language, StreamLanguage } from '@codemirror/language';
import { properties } from '@codemirror/legacy-modes/mode/properties';
import { toml } from '@codemirror/legacy-modes/mode/toml';
import { html, xml } from '@codemirror/legacy-modes/mode/xml';
import type { Extension } from '@codemirror/state';
import type { Format } from '../documents/syntax.js';

const assignments = StreamLanguage.define({ ...properties, languageData: { commentTokens: { line: '#' } } });

const languages: Readonly<Record<Format, Language>> = {
  JSON: jsonLanguage,
  YAML: yamlLanguage,
  TOML: StreamLanguage.define(toml),
  properties: assignments,
  env: assignments,
  XML: StreamLanguage.define(xml),
  HTML: StreamLanguage.define(html),
};

export function languageOf(format: Format | undefined): Extension {
  return format ? languages[format] : [];
}

/** Raw keys, and many documents, have neither a content type nor a file extension. */
export function looksLikeJson(text: string): boolean {
  return /^\s*(?:\{\s*["}]|\[\s*["{])/.test(text);
}

/** Indents like the first indented line, or with two spaces. YAML does not allow tabs. */
export function indentationOf(text: string, format: Format | undefined): Extension {
  const unit = /^(?:\t| {2,8})(?=[^\s#])/m.exec(text)?.[0] ?? '  ';
  return indentUnit.of(unit === '\t' && format === 'YAML' ? '  ' : unit);
}
