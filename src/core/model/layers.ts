/**
 * Layered documents. Each of their versions keeps its source in its history record; the layers of the version for all are also at
 * `/quorate/layers/{namespace}/{key}`, from which a member knows what builds on what.
 */

import type { Key } from '../../base/ids.js';
import type { MergeRules } from '../../base/merge-rules.js';

export const LAYERS_ROOT = '/quorate/layers/';

export interface Layer {
  readonly namespace: string;
  readonly key: string;
  /** That was merged. */
  readonly version: number;
}

/** Stored as JSON. */
export interface Source {
  /** The lowest first. */
  readonly layers: readonly Layer[];
  /** What the document lays over them, as it was written. */
  readonly own: string;
  /** Absent for `patch`, so that such records are the same as before the setting existed. */
  readonly merge?: MergeRules | undefined;
}

export function layersKey(namespace: string, key: string): Key {
  return `${LAYERS_ROOT}${namespace}/${key}` as Key;
}
