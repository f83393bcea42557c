/** Merges a document's own values on top of its layers. */

import { declaredFormat, type Format } from '../base/documents/content-type.js';
import { QuorateError } from '../base/errors.js';
import { writeJson } from '../base/formats/json.js';
import { isMapping, isScalar, type Node } from '../base/formats/node.js';
import { writeToml } from '../base/formats/toml.js';
import { Malformed } from '../base/formats/tree.js';
import { writeYaml } from '../base/formats/yaml-writer.js';
import { mergeEnv, readingBeside } from './env-merge.js';
import { checkRoots, checkText } from './hidden-layers.js';
import type { JobDocument, MergeResult } from './jobs.js';
import { mergePatches, withStringKeys } from './merge-patch.js';
import { formatOf, isStructured, keepParsed, nodesOf, textOf, withDocumentName } from './reading.js';
import { springDifferences, withoutInherited } from './spring-differences.js';
import { mergeForSpring } from './spring-merge.js';
import { asSpringReads } from './spring-names.js';

export interface Merged extends MergeResult {
  /** The tree that was written, if it was written as YAML. */
  readonly yaml?: Node | undefined;
}

type Outcome = Pick<Merged, 'yaml' | 'removed' | 'springDiffers' | 'quotedKeys'> & { readonly text: string };

/** The sections of each part, lowest first. */
type Layers = readonly (readonly Node[])[];

/** @param layers ordered from lowest to highest precedence */
export function merge(document: JobDocument, layers: readonly JobDocument[]): Merged {
  const asRead = readingBeside([...layers, document]);
  const own = asRead(document);
  const parts = [...layers.map(asRead), own].filter((part) => !isBlank(part));
  const format = declaredFormat(own) ?? undeclaredFormat(parts.at(-1) ?? own);
  for (const part of parts) checkCompatibleFormat(own, format, part);
  for (const part of parts) keepParsed(part);
  if (format === 'text') checkText(own, layers, parts);
  if (isStructured(format)) checkRoots(own, parts);
  const { text, ...notes } = withDocumentName(own, (): Outcome => {
    if (format === 'text') return withoutNotes(parts.map(textOf).at(-1) ?? '');
    if (format === 'env') return withoutNotes(mergeEnv(parts));
    if (own.merge === 'spring') return withoutNotes(serialize(springSections(parts.map(sectionsOf), format), format));
    return mergeWithPatchRules(parts, format);
  });
  return { value: new TextEncoder().encode(text), own: textOf(own), ...notes };
}

function withoutNotes(text: string): Outcome {
  return { text, removed: [], springDiffers: [], quotedKeys: [] };
}

/**
 * Whether a layer or a document's own values are only whitespace. They then contribute nothing to the merge, whatever
 * their format.
 */
export function isBlank(part: JobDocument): boolean {
  return textOf(part).trim() === '';
}

/** Picks a format that readers can detect without a content type. */
function undeclaredFormat(top: JobDocument): Format {
  return isStructured(formatOf(top)) ? 'JSON' : 'text';
}

function checkCompatibleFormat({ name }: JobDocument, format: Format, part: JobDocument): void {
  const other = formatOf(part);
  if (other === format || (isStructured(other) && isStructured(format))) return;
  const message =
    `${name} is ${format} but its layer ${part.name} is ${other}; these formats cannot be merged, ` +
    'so check the content types';
  throw new QuorateError('LAYERS_INVALID', message, { document: name });
}

function mergeWithPatchRules(parts: readonly JobDocument[], format: Format): Outcome {
  const removed: string[] = [];
  const quoted: string[] = [];
  const result = withStringKeys(mergePatches(parts.flatMap(onlyDocumentOf), removed), quoted);
  const text = serialize([result], format);
  return {
    text,
    yaml: format === 'YAML' ? result : undefined,
    removed,
    springDiffers: differences(result, parts.map(sectionsOf), format, quoted.length > 0),
    quotedKeys: format === 'YAML' ? quoted : [],
  };
}

function onlyDocumentOf(part: JobDocument): readonly Node[] {
  const nodes = nodesOf(part);
  return withDocumentName(part, () => {
    if (nodes.length > 1)
      throw new Malformed('contains multiple YAML documents, which only Spring merge rules support (--merge spring)');
    return nodes;
  });
}

function differences(result: Node, layers: Layers, format: Format, hasQuotedKeys: boolean): string[] {
  try {
    if (format !== 'YAML') return springDifferences(result, springSections(layers, format));
    const compared = hasQuotedKeys ? (node: Node) => node : withoutInherited(layers.flat());
    const separate = layers.map((sections) => sections.map(compared));
    return springDifferences(asSpringReads(compared(result), true), springSections(separate, format));
  } catch (error) {
    // The comparison with Spring's merge rules is only advisory, so content that those rules cannot handle must not
    // fail a document that does not use them.
    if (error instanceof Malformed) return [];
    throw error;
  }
}

function sectionsOf(part: JobDocument): readonly Node[] {
  return nodesOf(part, 'spring');
}

function springSections(layers: Layers, format: Format): Node[] {
  return mergeForSpring(layers.map((sections) => sections.map((node) => asSpringReads(node, format === 'YAML'))));
}

function serialize(sections: readonly Node[], format: Format): string {
  const [first = new Map(), ...others] = sections;
  if (format === 'YAML') return writeYaml([first, ...others]);
  if (!isStructured(format)) return sections.map(assignmentsText).join('#---\n');
  if (others.length > 0)
    throw new Malformed(`would have multiple sections, which ${format} does not support; use YAML`);
  return format === 'JSON' ? writeJson(first) : writeToml(first);
}

function assignmentsText(section: Node): string {
  const entries = isMapping(section) ? [...section.values()] : [];
  return entries.map(({ value }) => (isScalar(value) ? `${value.source?.text}\n` : '')).join('');
}
