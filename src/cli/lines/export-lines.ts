/** `quorate export`: generates the lines for the cluster's data at one revision. */

import { keyOf } from '../../base/ids.js';
import type { ConfigClient } from '../../client/index.js';
import { looksEncrypted } from '../../core/model/secret.js';
import { isZnode } from '../../core/model/znode-path.js';
import type { EtcdServer } from '../../programs/import/etcd-server.js';
import { quoteKey, rangeOf } from '../../programs/import/key-range.js';
import type { Listing } from '../../programs/import/listing.js';
import { pages } from '../../programs/import/pages.js';
import { ContentTypes, documentNameOf, documentsRoot } from './content-types.js';
import { formatLine } from './line.js';

export interface Exported {
  keys: number;
  documents: number;
  /** Keys that are skipped because they are attached to leases. */
  readonly leased: Listing;
  /** Secret documents, which are exported without their values. */
  readonly secrets: Listing;
  /** Number of namespaces whose only setting is the merge rules, which the export includes. */
  completeNamespaces: number;
  /** True if any exported key is also a znode. */
  hasZnodes: boolean;
}

/** Yields a line for each raw key with the prefix, in key order. */
export async function* exportKeys(
  cluster: EtcdServer,
  prefix: string,
  revision: string,
  exported: Exported,
): AsyncGenerator<string> {
  for await (const kvs of pages(cluster, rangeOf(prefix), { revision })) {
    for (const { key, value, lease } of kvs) {
      if (lease !== '0') {
        exported.leased.add(quoteKey(key));
        continue;
      }
      exported.keys++;
      exported.hasZnodes ||= isZnode(keyOf(key));
      yield formatLine({ kind: 'key', key, value });
    }
  }
}

/** Yields a line for each document whose `namespace/key` starts with the prefix, in key order. */
export async function* exportDocuments(
  cluster: EtcdServer,
  config: ConfigClient,
  prefix: string,
  revision: string,
  exported: Exported,
): AsyncGenerator<string> {
  const contentTypes = new ContentTypes(cluster, config, revision);
  let namespace = '';
  for await (const kvs of pages(cluster, rangeOf(documentsRoot + prefix), { revision, reserved: true })) {
    const types = await contentTypes.of(kvs);
    for (const [i, document] of kvs.entries()) {
      exported.documents++;
      const name = documentNameOf(document);
      if (!name.startsWith(`${namespace}/`)) {
        namespace = name.slice(0, name.indexOf('/'));
        yield* namespaceLines(config, namespace, exported);
      }
      if (looksEncrypted(document.value)) {
        exported.secrets.add(name);
        yield formatLine({ kind: 'secret', name });
      } else yield formatLine({ kind: 'document', name, value: document.value, contentType: types[i] ?? '' });
    }
  }
}

async function* namespaceLines(config: ConfigClient, namespace: string, exported: Exported): AsyncGenerator<string> {
  const { merge, checkForm, approvals } = await config.namespace(namespace);
  if (!merge) return;
  if (!checkForm && approvals === 0 && (await config.policies.list(namespace)).length === 0)
    exported.completeNamespaces++;
  yield formatLine({ kind: 'namespace', namespace, merge });
}
