/**
 * `quorate/parsers` provides functions for the `parse` option of `config.bind`. They use the same parsers as the
 * server's layers and schemas, and are a separate import so that other applications do not load them. Errors never
 * quote the document, because bindings report them to the cluster.
 */
import './bundler-support.js';
import { declaredFormat } from '../base/documents/content-type.js';
import { readProperties } from '../base/formats/assignments.js';
import { childrenOf, doubleOf, isNonFinite, isNull, isNumber, isScalar, type Node } from '../base/formats/node.js';
import { readToml } from '../base/formats/toml.js';
import { Malformed } from '../base/formats/tree.js';
import { readYaml } from '../base/formats/yaml-reader.js';
import { decodeTextFile } from '../base/system/text-file.js';
import { type ConfigDocument, checkHasValue } from './config/document.js';
import { exactNumber, parseExactJson } from './config/exact-json.js';

const yamlValues = cached((text) => {
  const node = onlySection(readYaml(text).filter((each) => !isNull(each)));
  return node === undefined ? null : plain(node);
});
const tomlValues = cached((text) => plain(readToml(text)));

/** Parses YAML 1.2, with anchors and merge keys. Returns null for an empty document. */
export function parseYaml(document: ConfigDocument): unknown {
  return parsing(document, (text) => yamlValues(document, text));
}

/** Parses TOML. Dates and times become RFC 3339 strings, because a Date would lose microseconds and the offset. */
export function parseToml(document: ConfigDocument): unknown {
  return parsing(document, (text) => tomlValues(document, text));
}

/** Parses Java properties into a flat object of strings: `server.port=80` is `{ 'server.port': '80' }`. */
export function parseProperties(document: ConfigDocument): Record<string, string> {
  return parsing(document, (text) =>
    Object.fromEntries(onlySection(readProperties(text))?.map(({ key, value }) => [key, value]) ?? []),
  );
}

/**
 * Parses JSON, YAML, TOML or Java properties, based on the content type or else the key's extension. Other documents
 * are returned as text.
 */
export function parseByFormat(document: ConfigDocument): unknown {
  const format = declaredFormat(document);
  if (format === 'JSON') return parsing(document, parseExactJson);
  if (format === 'YAML') return parseYaml(document);
  if (format === 'TOML') return parseToml(document);
  return format === 'properties' ? parseProperties(document) : document.text();
}

function parsing<Value>(document: ConfigDocument, parse: (text: string) => Value): Value {
  checkHasValue(document);
  const { text, problem } = decodeTextFile(document.value);
  if (problem) throw new SyntaxError(`the document ${problem}`);
  try {
    return parse(text);
  } catch (error) {
    if (error instanceof SyntaxError) throw new SyntaxError('the document is not JSON', { cause: error });
    throw error instanceof Malformed ? new SyntaxError(`the document ${error.message}`, { cause: error }) : error;
  }
}

/**
 * A binding parses all its documents after each change, so a value is kept for as long as its document. Each call gets
 * a copy, because a schema may modify its input. The text is compared, because a caller may have modified the bytes.
 */
function cached(parse: (text: string) => unknown): (document: ConfigDocument, text: string) => unknown {
  const results = new WeakMap<ConfigDocument, { readonly text: string; readonly value: unknown }>();
  return (document, text) => {
    const known = results.get(document);
    const result = known?.text === text ? known : { text, value: parse(text) };
    results.set(document, result);
    return structuredClone(result.value);
  };
}

/** Rejects a file with several `---` sections. They usually belong to Spring profiles, and a binding has no profile. */
function onlySection<Section>(sections: readonly Section[]): Section | undefined {
  if (sections.length > 1)
    throw new Malformed(`has ${sections.length} sections separated by ---, and a binding needs one`);
  return sections[0];
}

function plain(node: Node): unknown {
  if (Array.isArray(node)) return node.map(plain);
  if (!isScalar(node)) return Object.fromEntries(childrenOf(node).map(([key, value]) => [key, plain(value)]));
  if (isNumber(node)) return isNonFinite(node) ? doubleOf(node) : exactNumber(node.text);
  if (node.type === 'string') return node.text;
  return node.type === 'null' ? null : node.text === 'true';
}
