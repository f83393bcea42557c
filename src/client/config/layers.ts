/** Layered documents, which merge their own values on top of other documents. */

import type { MergeRules } from '../../base/documents/merge-rules.js';
import {
  type CheckConfigResponse,
  configService,
  type GetSourceResponse,
  schemaService,
} from '../../wire/proto/gen/quorate.js';
import { parts } from '../../wire/proto/parts.js';
import { list, oneOf } from '../checks.js';
import type { ReadOptions } from '../options.js';
import type { DocumentName, Layer } from './document.js';

/** Options for writing a layered document. */
export interface LayerOptions {
  /** Sets the document's layers, lowest precedence first. The value then holds the own values. */
  readonly layers?: readonly DocumentName[] | undefined;
  /**
   * Required when writing a document that has layers. With `own`, the value holds the own values. With `whole`, it is
   * the complete document and the layers are removed.
   */
  readonly part?: 'own' | 'whole' | undefined;
  /**
   * Sets the merge rules. The value then holds the own values. By default, a layered document keeps its rules and any
   * other document uses the namespace's rules.
   */
  readonly merge?: MergeRules | undefined;
}

/** A layered document that was merged during a publish. */
export interface Merged {
  /** The document's name, as `namespace/key`. */
  readonly name: string;
  /** JSON Pointers to the first 20 values that were removed by a null. */
  readonly removed: readonly string[];
  /**
   * With the `patch` merge rules, the first 20 properties that Spring would resolve differently from separate files.
   */
  readonly springDiffers?: readonly string[];
  /** With the `patch` merge rules, JSON Pointers to the first 20 YAML keys that became strings, such as `9000:`. */
  readonly quotedKeys?: readonly string[];
}

/** Options for `config.source`. */
export interface SourceOptions extends ReadOptions {
  /** Reads this version from the history instead of the stable version. */
  readonly version?: number | undefined;
  /** Also reports which document set each value. */
  readonly origins?: boolean | undefined;
}

/** The document that set one value of a layered document. */
export interface Origin {
  /** A JSON Pointer to the value. */
  readonly path: string;
  /** The value as JSON, truncated to 64 characters. */
  readonly value: string;
  /** The name of the document that set the value. */
  readonly name: string;
  /** The version of the document that set the value. */
  readonly version: number;
}

/** The layers, own values and dependents of a document, as returned by `config.source`. */
export interface DocumentSource {
  readonly version: number;
  /** The layers, lowest precedence first. Empty if the document has no layers. */
  readonly layers: readonly Layer[];
  /** The document's own values, exactly as written. */
  readonly own: string;
  /** The merge rules. Absent if they are the default, `patch`. */
  readonly merge?: MergeRules;
  /** The origin of each value. Empty unless the `origins` option was set. */
  readonly origins: readonly Origin[];
  /** The documents that use this document as a layer. */
  readonly dependents: readonly string[];
  /** True if `dependents` omits documents that the caller may not read. */
  readonly hiddenDependents?: true;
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

/** Returns the `merged` field of a result, or an empty object if no layered documents were involved. */
export function mergedOf(merged: readonly Merged[]): { readonly merged?: readonly Merged[] } {
  if (merged.length === 0) return {};
  return {
    merged: merged.map(({ name, removed, springDiffers = [], quotedKeys = [] }) => ({
      name,
      removed,
      ...(springDiffers.length > 0 && { springDiffers }),
      ...(quotedKeys.length > 0 && { quotedKeys }),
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
    ...(source.hiddenDependents && { hiddenDependents: true }),
  }),
};

export const check = { method: schemaService.check, convert: ({ merged }: CheckConfigResponse) => mergedOf(merged) };
