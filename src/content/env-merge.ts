/** Merges env files by variable, so that references and `export` still work in the result. */
import { formatOfName, mediaTypes } from '../base/documents/content-type.js';
import { type EnvLine, readEnv } from '../base/formats/assignments.js';
import { arrangeEnv, assignmentText } from '../base/formats/env-lines.js';
import type { JobDocument } from './jobs.js';
import { formatOf, textOf, withDocumentName } from './reading.js';

/** @param parts ordered from lowest to highest precedence */
export function mergeEnv(parts: readonly JobDocument[]): string {
  const lines = parts.flatMap((part) => withDocumentName(part, () => readEnv(textOf(part))));
  const first = new Map(lines.toReversed().map((line) => [line.key, line]));
  const exported = new Set(lines.filter(({ isExported }) => isExported).map(({ key }) => key));
  const lineText = (line: EnvLine) => `${assignmentText(line, exported.has(line.key))}${line.comment}\n`;
  return arrangeEnv(lines, (line) => first.get(line.key) !== line)
    .flatMap((group) => group.lines.map(lineText))
    .join('');
}

/**
 * Returns how to read the documents of a merge. A `.env.local` that is stored without a content type is text, but it is
 * an env file beside one. Otherwise, neither a layer nor its dependent could get the type before the other.
 */
export function readingBeside(documents: readonly JobDocument[]): (document: JobDocument) => JobDocument {
  const hasEnv = documents.some((each) => formatOf(each) === 'env');
  return (document) =>
    hasEnv && document.contentType === '' && formatOfName(document.key) === 'env'
      ? { ...document, contentType: mediaTypes.env }
      : document;
}
