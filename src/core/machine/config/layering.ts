import { fullName } from '../../model/config-keys.js';
import { type Layer, type LayeredSource, layersKey } from '../../model/layers.js';
import { message } from '../../model/messages/message.js';
import type { ConfigChange, Publication } from '../../model/publication.js';
import { failure } from '../failure.js';
import type { Parts } from '../parts.js';
import type { ErrorResult } from '../types.js';

/** Records the document's layers. Called whenever a version becomes the stable version. */
export function writeLayers({ rules }: Parts, namespace: string, key: string, source: LayeredSource | undefined): void {
  if (!source && rules.isEmpty) return;
  rules.write(layersKey(namespace, key), source && Buffer.from(JSON.stringify(source.layers)));
}

/** Rejects adding a layer that is in an open release, because dependents are not merged again when the release ends. */
export function checkNewLayers(parts: Parts, { changes }: Publication): ErrorResult | undefined {
  if (parts.releases.openCount === 0) return undefined;
  for (const { namespace, key } of changes.flatMap((change) => newLayersOf(parts, change))) {
    const release = parts.releases.openReleaseOf(namespace, key);
    if (!release) continue;
    const reason = message('layerInRelease', release.id, namespace, key);
    return failure('RELEASE_RUNNING', reason, { namespace, key, release: String(release.id) });
  }
  return undefined;
}

/**
 * Rejects a release that adds layers. A layer tracks only the dependents' stable versions, so it could change during
 * the release without updating the canary version.
 */
export function checkSameLayers(parts: Parts, { changes }: Publication): ErrorResult | undefined {
  const change = changes.find((each) => newLayersOf(parts, each).length > 0);
  if (!change) return undefined;
  const document = fullName(change);
  return failure('LAYERS_INVALID', message('newLayersInRelease', document), { document });
}

function newLayersOf({ rules }: Parts, change: ConfigChange): readonly Layer[] {
  const layers = change.content === 'delete' ? undefined : change.content.source?.layers;
  return layers?.filter((layer) => !rules.buildsOn(change, layer)) ?? [];
}
