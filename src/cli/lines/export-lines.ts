/** `quorate export`: what the cluster holds at one revision, line by line. */

import { reasonOf } from '../../client/errors.js';
import type { ConfigClient } from '../../client/index.js';
import { looksSealed } from '../../model/secret.js';
import { kVService, type RangeResponse } from '../../proto/etcd.js';
import type { EtcdServer } from '../import/etcd-server.js';
import { type KeyRange, rangeAfter, rangeOf } from '../import/key-range.js';
import { pages } from '../import/pages.js';
import { ContentTypes, documentNameOf, documentsRoot } from './content-types.js';
import { formatLine } from './line.js';

const pageDocuments = 100;

export interface Exported {
  keys: number;
  documents: number;
  /** Keys that hang on leases: they are not taken along. */
  leased: number;
  /** Documents that are named without their values. */
  secrets: number;
}

/** Raw keys that begin with the prefix, in order. */
export async function* exportKeys(
  cluster: EtcdServer,
  prefix: string,
  revision: string,
  exported: Exported,
): AsyncGenerator<string> {
  for await (const kvs of pages(cluster, rangeOf(prefix), { revision })) {
    for (const { key, value, lease } of kvs) {
      if (lease !== '0') {
        exported.leased++;
        continue;
      }
      exported.keys++;
      yield formatLine({ kind: 'key', key, value });
    }
  }
}

/** Documents whose `namespace/key` begins with the prefix, in order. */
export async function* exportDocuments(
  cluster: EtcdServer,
  config: ConfigClient,
  prefix: string,
  revision: string,
  exported: Exported,
): AsyncGenerator<string> {
  const contentTypes = new ContentTypes(cluster, config, revision);
  let range: KeyRange | undefined = rangeOf(documentsRoot + prefix);
  let namespace = '';
  while (range) {
    const page: RangeResponse = await cluster.call(kVService.range, { ...range, revision, limit: pageDocuments });
    const { kvs, more } = page;
    const types = await contentTypes.of(kvs);
    for (const [i, document] of kvs.entries()) {
      exported.documents++;
      const name = documentNameOf(document);
      if (!name.startsWith(`${namespace}/`)) {
        namespace = name.slice(0, name.indexOf('/'));
        yield* namespaceLines(config, namespace);
      }
      if (looksSealed(document.value)) {
        exported.secrets++;
        yield formatLine({ kind: 'secret', name });
      } else yield formatLine({ kind: 'document', name, value: document.value, contentType: types[i] ?? '' });
    }
    const last = kvs.at(-1);
    range = more && last ? rangeAfter(range, last.key) : undefined;
  }
}

async function* namespaceLines(config: ConfigClient, namespace: string): AsyncGenerator<string> {
  try {
    const { merge } = await config.namespace(namespace);
    if (merge) yield formatLine({ kind: 'namespace', namespace, merge });
  } catch (error) {
    // Version 0.1.0 has no namespace settings.
    if (reasonOf(error) !== 'UNIMPLEMENTED') throw error;
  }
}
