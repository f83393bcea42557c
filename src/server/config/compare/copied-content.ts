/** Decides what a copy writes. A comparison uses the same decision to predict the copy's effect. */
import { hash } from 'node:crypto';
import { type CopiedPart, type LayerMode, partToCopy } from '../../../base/documents/layer-modes.js';
import { type ConfigVersion, type DocumentName, fullName } from '../../../core/model/config-keys.js';
import { need, type RequiredPermission } from '../../../core/model/grant.js';
import { isSecret } from '../../../core/model/secret.js';
import type { RequestedContent } from '../publish-request.js';

/** The parts of a version that a comparison and a copy use. The CLI supplies them when it compares two clusters. */
export type Comparable = Pick<
  ConfigVersion,
  'namespace' | 'key' | 'version' | 'value' | 'contentType' | 'sha256' | 'source'
>;

export interface Direction {
  readonly source: string;
  readonly target: string;
  readonly layers: LayerMode;
}

export function copiedPart({ layers }: Direction, from: Comparable, to: Comparable | undefined): CopiedPart {
  return partToCopy({ source: from.source, target: to && { layers: to.source?.layers ?? [] } }, layers);
}

/** Returns why a copy that keeps the layers of both sides apart is impossible, or undefined if it is possible. */
export function layerConflict(
  rules: { layersOf(name: DocumentName): NonNullable<Comparable['source']>['layers'] | undefined },
  { layers }: Direction,
  from: Comparable,
  to: Comparable | undefined,
): string | undefined {
  if (layers !== 'keep' || !to) return undefined;
  const [source, target] = [fullName(from), fullName(to)];
  if (!to.source) {
    const others = from.source?.layers.map(fullName).filter((name) => name !== target) ?? [];
    if (others.length === 0 || from.sha256 === to.sha256) return undefined;
    return `${source} has layers and ${target} has none, so it would get the values of ${others.join(', ')}; give it layers of its own, or to copy the merged value, set the layer mode to flatten`;
  }
  const advice = 'to replace the document and remove its layers, set the layer mode to flatten';
  if (!from.source) return `${target} has layers and ${source} has none; ${advice}`;
  const inherited = new Map(from.source.layers.map((layer) => [fullName(layer), layer]));
  for (const name of inherited.values())
    for (const each of rules.layersOf(name) ?? []) inherited.set(fullName(each), each);
  if (!inherited.has(target)) return undefined;
  return `${source} inherits from ${target}, whose own values the copy would discard; ${advice}`;
}

/** Returns a source document's layers as the target needs them: layers in the source namespace move along. */
export function movedLayers({ source, target }: Direction, from: Comparable): DocumentName[] {
  const moved = from.source?.layers.map(({ namespace, key }) => ({
    namespace: namespace === source ? target : namespace,
    key,
  }));
  return [...new Map(moved?.map((layer) => [fullName(layer), layer])).values()];
}

/** @param value the source's value, decrypted if it is a secret */
export function copiedContent(
  direction: Direction,
  from: Comparable,
  to: Comparable | undefined,
  value: Uint8Array,
): RequestedContent {
  const { contentType, sha256, source } = from;
  if (isSecret(from)) return { value, contentType, sha256: '', secret: true, part: 'whole' };
  const part = copiedPart(direction, from, to);
  if (!source || part === 'value') return { value, contentType, sha256, part: 'whole' };
  const own = Buffer.from(source.own);
  const ownValues = { value: own, contentType, sha256: hash('sha256', own), part: 'own' } as const;
  if (part === 'overrides') return ownValues;
  return { ...ownValues, layers: movedLayers(direction, from), merge: source.merge ?? 'patch' };
}

/** @param from the source document, if it is known and exists */
export function permissionsToCopy({ source, target }: Direction, key: string, from?: Comparable): RequiredPermission[] {
  return [need.document(isSecret(from) ? 'secrets' : 'read', source, key), need.document('write', target, key)];
}
