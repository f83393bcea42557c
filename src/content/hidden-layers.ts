/**
 * Rejects merges in which one part replaces another as a whole by mistake. Only the write that causes this is rejected,
 * so a stored document never blocks its layers or its dependents.
 */

import { formatOfName, mediaTypes } from '../base/documents/content-type.js';
import { QuorateError } from '../base/errors.js';
import { isMapping } from '../base/formats/node.js';
import { shellWord } from '../base/text/shell-word.js';
import type { JobDocument } from './jobs.js';
import { formatOf, nodesOf, previousNodesOf, textOf } from './reading.js';

/**
 * In YAML, `pool:50` is a valid document: a string.
 * @param parts the layers and own values that are not blank, lowest first
 * @throws QuorateError LAYERS_INVALID
 */
export function checkRoots(own: JobDocument, parts: readonly JobDocument[]): void {
  for (const part of parts) {
    if (nodesOf(part).every(isMapping)) continue;
    const mapping = parts.findLast((other) => other !== part && nodesOf(other).some(isMapping));
    if (!mapping || !isCausedByWrite(own, part)) continue;
    const problem =
      part === own
        ? `the own values of ${own.name} are not a mapping, so they would replace all keys of its layer ${mapping.name}`
        : `${part.name} is not a mapping, so it cannot be merged with the keys of ${mapping.name}`;
    const advice = formatOf(part) === 'YAML' ? '"key: value", with a space after the colon' : 'an object';
    throw invalid(own, `${problem}; write ${advice}`);
  }
}

function isCausedByWrite(own: JobDocument, part: JobDocument): boolean {
  if (part === own) return !own.isStored;
  const isAdded = !own.isStored && !own.previous?.layers.includes(part.name);
  return isAdded || (part.previous !== undefined && previousNodesOf(part).every(isMapping));
}

/**
 * Text is not merged, which surprises with a file such as `app.conf`. A content type states that this is intended.
 * @throws QuorateError LAYERS_INVALID
 */
export function checkText(own: JobDocument, layers: readonly JobDocument[], parts: readonly JobDocument[]): void {
  if (own.isStored || own.contentType !== '') return;
  const hidden = parts.slice(0, -1).findLast((part) => textOf(part).trim().includes('\n'));
  if (!hidden) return;
  const names = [own, ...layers].map(({ name }) => shellWord(name)).join(' ');
  const command = (type: string) => `quorate config layers ${names} --content-type ${type}`;
  const advice =
    formatOfName(own.key) === 'env'
      ? `to merge them, set "contentType" in the manifest if you use apply, or else run this and retry: ${command(mediaTypes.env)} (text/plain replaces them)`
      : `if that is intended, set "contentType" in the manifest if you use apply, or else run this and retry: ${command('text/plain')}`;
  throw invalid(
    own,
    `${own.name} has no content type, so it is not merged, and its text would replace all lines of ${hidden.name}; ${advice}`,
  );
}

function invalid({ name }: JobDocument, message: string): QuorateError {
  return new QuorateError('LAYERS_INVALID', message, { document: name });
}
