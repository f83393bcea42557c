import { layersKey, type Source } from '../../model/layers.js';
import type { Parts } from '../parts.js';

/** Notes on what the document builds, with every version that becomes the one for all. */
export function writeLayers({ rules }: Parts, namespace: string, key: string, source: Source | undefined): void {
  if (!source && rules.isEmpty) return;
  rules.write(layersKey(namespace, key), source && Buffer.from(JSON.stringify(source.layers)));
}
