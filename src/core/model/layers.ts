/**
 * Layered documents. Each version stores its layers and own values in its history record. The stable version's layers
 * are also stored at `/quorate/layers/{namespace}/{key}`, from which members build the dependency index.
 */

import type { MergeRules } from '../../base/documents/merge-rules.js';
import type { Key } from '../../base/ids.js';

export const LAYERS_ROOT = '/quorate/layers/';

export interface Layer {
  readonly namespace: string;
  readonly key: string;
  /** The version of the layer that was merged. */
  readonly version: number;
}

/** The inputs that a layered document was merged from. Stored as JSON. */
export interface LayeredSource {
  /** The layers, lowest precedence first. */
  readonly layers: readonly Layer[];
  /** The document's own values, verbatim. */
  readonly own: string;
  /** The merge mode. Absent for `patch`. */
  readonly merge?: MergeRules | undefined;
}

export function layersKey(namespace: string, key: string): Key {
  return `${LAYERS_ROOT}${namespace}/${key}` as Key;
}
