/** Which format a document has, and what it says. */
import { declaredFormat, type Format } from '../base/content-type.js';
import { QuorateError } from '../base/errors.js';
import { readPeopleText } from '../base/people-text.js';
import { readEnv, readProperties } from './assignments.js';
import type { JobDocument } from './jobs.js';
import { readJson, readToml, readYaml } from './structured.js';
import { branchOf, cut, Malformed, type Tree } from './tree.js';

/** An object is JSON even if nothing says so: a forgotten content type must not get it past a schema's `properties`. */
export function formatOf(document: JobDocument): Format {
  return declaredFormat(document) ?? (/^\s*\{\s*["}]/.test(textOf(document)) ? 'JSON' : 'text');
}

export function isStructured(format: Format | undefined): boolean {
  return format === 'JSON' || format === 'YAML' || format === 'TOML';
}

export function textOf(document: JobDocument): string {
  const { text, problem } = readPeopleText(document.value);
  if (problem) throw malformed(document, new Malformed(problem));
  return text;
}

/**
 * One tree, but for YAML, where a text has any number.
 * @param into the format in which it will be written again
 * @throws QuorateError DOCUMENT_MALFORMED
 */
export function treesOf(document: JobDocument, format = formatOf(document), into?: Format): Tree[] {
  const text = textOf(document);
  return blaming(document, () => {
    if (format === 'JSON') return [readJson(text)];
    if (format === 'YAML') return readYaml(text, into === format);
    if (format === 'TOML') return [readToml(text, into === format)];
    if (format === 'text') return [text];
    return [branchOf(assignmentsOf(document, format).map(({ key, value }) => [key, value]))];
  });
}

export function assignmentsOf(document: JobDocument, format: 'properties' | 'env') {
  return blaming(document, () => (format === 'env' ? readEnv : readProperties)(textOf(document)));
}

/** Puts the document's name to what the step finds malformed. */
export function blaming<T>(document: JobDocument, step: () => T): T {
  try {
    return step();
  } catch (error) {
    throw error instanceof Malformed ? malformed(document, error) : error;
  }
}

function malformed({ name, confidential }: JobDocument, { message, detail }: Malformed): QuorateError {
  const said = confidential || detail === '' ? '' : `: ${cut(detail)}`;
  return new QuorateError('DOCUMENT_MALFORMED', `${name} ${message}${said}`, { document: name });
}
