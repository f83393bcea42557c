/** Documents that build on others. */
import { QuorateError } from '../base/errors.js';
import type { MergeRules } from '../base/merge-rules.js';
import {
  type CheckConfigResponse,
  configService,
  type GetSourceResponse,
  schemaService,
} from '../wire/proto/gen/quorate.js';
import { parts } from '../wire/proto/parts.js';
import { list, oneOf } from './checks.js';
import type { DocumentName, Layer } from './document.js';
import type { ReadOptions } from './options.js';

export interface LayerOptions {
  /** What the document builds on from now on, the lowest first. The value is its own part. */
  readonly layers?: readonly DocumentName[];
  /** Needed for a document that has layers: the value is its own part, or the whole, which ends the layering. */
  readonly part?: 'own' | 'whole';
  /** The merge rules from now on; the value is the own part. By default a layered document keeps its rules, and any other takes those of its namespace. */
  readonly merge?: MergeRules;
}

/** A layered document that a publication has merged. */
export interface Merged {
  readonly name: string;
  /** JSON Pointers of the values that a null has removed; the first 20. */
  readonly removed: readonly string[];
  /** Under the patch rules: properties that Spring would read differently from the separate files, if any; the first 20. */
  readonly springDiffers?: readonly string[];
}

export interface SourceOptions extends ReadOptions {
  /** One of the kept versions instead of the one for all. */
  readonly version?: number;
  readonly origins?: boolean;
}

export interface Origin {
  /** JSON Pointer of a value, and the beginning of that as JSON. */
  readonly path: string;
  readonly value: string;
  /** The document that has set it. */
  readonly name: string;
  readonly version: number;
}

export interface DocumentSource {
  readonly version: number;
  /** The lowest first; none if the document is not layered. */
  readonly layers: readonly Layer[];
  /** What it lays over them. */
  readonly own: string;
  /** Absent for `patch`. */
  readonly merge?: MergeRules;
  /** Only if they were asked for. */
  readonly origins: readonly Origin[];
  /** Documents that name it as a layer. */
  readonly dependents: readonly string[];
}

export function layeringMessage(options: LayerOptions | undefined) {
  const { part, layers, merge } = options ?? {};
  return {
    merge,
    part: part == null ? undefined : oneOf(parts, part, 'part'),
    layers:
      layers &&
      list(layers, 'layers').map((name) => (typeof name === 'string' ? name : `${name.namespace}/${name.key}`)),
  };
}

/** Nothing where no layers are concerned. */
export function mergedOf(merged: readonly Merged[]): { readonly merged?: readonly Merged[] } {
  if (merged.length === 0) return {};
  return {
    merged: merged.map(({ name, removed, springDiffers = [] }) => ({
      name,
      removed,
      ...(springDiffers.length > 0 && { springDiffers }),
    })),
  };
}

export const getSource = {
  method: configService.getSource,
  convert: (source: GetSourceResponse): DocumentSource => ({
    version: source.version,
    layers: source.layers.map(({ namespace, key, version }) => ({ namespace, key, version })),
    own: source.own,
    ...(source.merge === 'spring' && { merge: 'spring' }),
    origins: source.origins.map(({ path, value, name, version }) => ({ path, value, name, version })),
    dependents: source.dependents,
  }),
};

export const check = { method: schemaService.check, convert: ({ merged }: CheckConfigResponse) => mergedOf(merged) };

export const checkMergeRules = {
  method: schemaService.check,
  convert({ knowsMergeRules }: CheckConfigResponse): void {
    if (!knowsMergeRules) throw mergeRulesNotKnown();
  },
};

export function mergeRulesNotKnown(): QuorateError {
  return new QuorateError('LEVEL_NOT_KNOWN', "Spring's merge rules need all members to support them: update all first");
}
