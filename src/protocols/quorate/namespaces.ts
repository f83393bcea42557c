/** Namespaces are implicit: one is listed as long as it contains a document or an instance. */

import type { Key } from '../../base/ids.js';
import { CONFIG_ROOT } from '../../core/model/config-keys.js';
import { need } from '../../core/model/grant.js';
import { REGISTRY_ROOT, serviceOf } from '../../core/model/registry-keys.js';
import { headerOf } from '../../server/call/header.js';
import type { UnaryCall } from '../../server/call/unary-call.js';
import { keysBelow, walkKeys } from '../../server/paging/walk.js';
import type { Namespace } from '../../wire/http/overview.js';
import type { ListNamespacesRequest, ListNamespacesResponseIn } from '../../wire/proto/gen/quorate.js';

const documentsAndInstances = keysBelow(CONFIG_ROOT).union(keysBelow(REGISTRY_ROOT));

export function onListNamespaces({ read }: ListNamespacesRequest, call: UnaryCall<ListNamespacesResponseIn>): void {
  call.require(need.status);
  const found = new Map<string, Namespace>();
  let lastService = '';
  const count = (key: Key): boolean => {
    const root = key.startsWith(CONFIG_ROOT) ? CONFIG_ROOT : REGISTRY_ROOT;
    const name = key.slice(root.length, key.indexOf('/', root.length));
    const namespace = found.get(name) ?? { name, documents: 0, services: 0, instances: 0 };
    found.set(name, namespace);
    if (root === CONFIG_ROOT) namespace.documents++;
    else {
      const service = serviceOf(key, root.length);
      if (service !== lastService) namespace.services++;
      lastService = service;
      namespace.instances++;
    }
    return true;
  };
  call.read(read, ({ revision }) =>
    walkKeys(call, call.permissions.readableKeys.intersection(documentsAndInstances), count, () => {
      const namespaces = [...found.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
      call.reply({ header: headerOf(call.replica, revision), namespaces });
    }),
  );
}
