import { declaredFormat } from '../../base/documents/content-type.js';
import type { ConfigDocument } from '../config/document.js';
import { exactNumber } from '../config/exact-json.js';

/**
 * Explains a type mismatch that comes from how the document was parsed. Schema libraries share no error codes, so this
 * matches on their messages.
 */
export function causeOf(message: string, value: unknown, document: ConfigDocument): string | undefined {
  if (typeof value === 'bigint')
    return /\b(?:number|int)/i.test(message)
      ? 'the integer is too large for a JavaScript number and was read as a bigint'
      : undefined;
  if (typeof value !== 'string') return undefined;
  if (/\b(?:object|array|record)\b/i.test(message) && value === document.text()) return reasonText(document);
  if (/\bnumber\b/i.test(message) && /^-?\d+(?:\.\d+)?(?:e[-+]?\d+)?$/i.test(value) && exactNumber(value) === value)
    return 'the number is too precise or too large for a JavaScript number and was read as a string';
  return undefined;
}

function reasonText(document: ConfigDocument): string {
  const format = declaredFormat(document);
  if (format === 'YAML' || format === 'TOML' || format === 'properties')
    return `the ${format} was read as text: set the option parse to parseByFormat from 'quorate/parsers'`;
  const type = document.contentType ? `the content type ${document.contentType}` : 'no content type';
  return `it was read as text because it has ${type}: if it is JSON, publish it with the content type application/json, as \`config put --content-type application/json\` and putJson() do`;
}

/** Explains a missing document of a prefix whose value is in a neighbor, which a prefix neither renames nor unpacks. */
export function causeOfMissing(key: string, documents: ReadonlyMap<string, ConfigDocument>): string | undefined {
  const folder = key.slice(0, key.lastIndexOf('/') + 1);
  const property = key.slice(folder.length);
  const withExtension = extensions.map((each) => documents.get(key + each)).find(Boolean);
  if (withExtension) {
    const { name, namespace } = withExtension;
    const asJson =
      declaredFormat(withExtension) === 'JSON'
        ? ' with the content type application/json'
        : ' with the same content type';
    return `${name} is the property "${withExtension.key.slice(folder.length)}": use that name in the schema, or publish it as ${namespace}/${key}${asJson}`;
  }
  // Every missing property comes here, so a large prefix is not searched.
  if (documents.size > maxNeighbors) return undefined;
  const holder = [...documents.values()].find((each) => each.key.startsWith(folder) && hasProperty(each, property));
  if (!holder) return undefined;
  const asJson = /json/i.test(holder.contentType) ? '' : ', and publish it with the content type application/json';
  return `${holder.name} has this property: bind '${holder.name}' instead of its prefix${asJson}`;
}

const extensions = ['.json', '.yaml', '.yml', '.toml', '.properties'];
const maxNeighbors = 8;

function hasProperty(document: ConfigDocument, property: string): boolean {
  try {
    return !document.secret && Object.hasOwn(Object(JSON.parse(document.text())), property);
  } catch {
    return false;
  }
}
