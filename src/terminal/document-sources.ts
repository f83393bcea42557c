/** Reads the layers, own values and dependents of many documents in few requests. */
import { QuorateError } from '../base/errors.js';
import { limits } from '../base/limits.js';
import { getSource } from '../client/config/layers.js';
import type { Connection } from '../client/connection/connection.js';
import type { ConfigDocument, DocumentSource } from '../client/index.js';
import { configService, type GetSourcesResponse } from '../wire/proto/gen/quorate.js';

const getSources = {
  method: configService.getSources,
  convert: ({ sources }: GetSourcesResponse) => sources.map(getSource.convert),
};

/**
 * Returns the source of each of these versions.
 * @throws QuorateError CONFIG_NOT_FOUND, VERSION_NOT_FOUND
 */
export async function readSources(
  connection: Connection,
  versions: readonly ConfigDocument[],
): Promise<Map<ConfigDocument, DocumentSource>> {
  const found = new Map<ConfigDocument, DocumentSource>();
  for (let at = 0; at < versions.length; ) {
    const wanted = versions.slice(at, at + limits.pageItems);
    const documents = wanted.map(({ namespace, key, version }) => ({ namespace, key, version }));
    // A member ends a large response early.
    const sources = await connection.unary(getSources, { documents });
    if (sources.length === 0) throw new QuorateError('UNKNOWN', `the member returned no source for ${wanted[0]?.name}`);
    for (const [index, version] of wanted.entries()) {
      const source = sources[index];
      if (!source) break;
      found.set(version, source);
      at++;
    }
  }
  return found;
}
