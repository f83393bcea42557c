/** Detects a document's format and parses it. */

import { declaredFormat, type Format } from '../base/documents/content-type.js';
import type { MergeRules } from '../base/documents/merge-rules.js';
import { QuorateError } from '../base/errors.js';
import { isMapping, type Node } from '../base/formats/node.js';
import { readNodes } from '../base/formats/read-nodes.js';
import { Malformed, truncate } from '../base/formats/tree.js';
import { decodeTextFile } from '../base/system/text-file.js';
import type { JobDocument } from './jobs.js';

/**
 * A value that looks like a JSON object is treated as JSON even without a content type, so that omitting the content
 * type cannot bypass a schema's `properties`.
 */
export function formatOf(document: JobDocument): Format {
  return declaredFormat(document) ?? (/^\s*\{\s*["}]/.test(textOf(document)) ? 'JSON' : 'text');
}

export function isStructured(format: Format | undefined): boolean {
  return format === 'JSON' || format === 'YAML' || format === 'TOML';
}

export function textOf(document: JobDocument): string {
  const { text, problem } = decodeTextFile(document.value);
  if (problem) throw malformed(document, new Malformed(problem));
  return text;
}

/**
 * Caches parsed layers, however many documents depend on them. Documents that are only validated are not cached,
 * because a job may have thousands.
 */
const parsedParts = new WeakMap<JobDocument, readonly Node[]>();

/**
 * Returns one node, or one for each non-empty YAML document. Under Spring's rules a properties file has one for each
 * section.
 * @throws QuorateError DOCUMENT_MALFORMED
 */
export function nodesOf(document: JobDocument, rules?: MergeRules): readonly Node[] {
  const nodes = parsedParts.get(document) ?? parse(document);
  if (formatOf(document) !== 'properties' || rules === 'spring') return nodes;
  return [new Map(nodes.flatMap((section) => (isMapping(section) ? [...section] : [])))];
}

/** Returns the nodes of the version that a document replaces, or none if there is none or it does not parse. */
export function previousNodesOf({ previous, ...document }: JobDocument): readonly Node[] {
  try {
    return previous ? nodesOf({ ...document, ...previous }, document.merge) : [];
  } catch (error) {
    if (error instanceof QuorateError) return [];
    throw error;
  }
}

export function keepParsed(part: JobDocument): void {
  if (!parsedParts.has(part)) parsedParts.set(part, parse(part));
}

function parse(document: JobDocument): Node[] {
  return withDocumentName(document, () => readNodes(textOf(document), formatOf(document)));
}

/** Runs `step` and adds the document's name to any Malformed error. */
export function withDocumentName<T>(document: JobDocument, step: () => T): T {
  try {
    return step();
  } catch (error) {
    throw error instanceof Malformed ? malformed(document, error) : error;
  }
}

function malformed({ name, confidential }: JobDocument, { message, detail }: Malformed): QuorateError {
  const suffix = confidential || detail === '' ? '' : `: ${truncate(detail)}`;
  return new QuorateError('DOCUMENT_MALFORMED', `${name} ${message}${suffix}`, { document: name });
}
