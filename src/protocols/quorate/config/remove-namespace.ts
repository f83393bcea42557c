import { need } from '../../../core/model/grant.js';
import { checkNamespace } from '../../../core/model/validate.js';
import { runAsync } from '../../../server/call/async-call.js';
import { headerOf } from '../../../server/call/header.js';
import type { UnaryCall } from '../../../server/call/unary-call.js';
import { removeNamespace } from '../../../server/namespaces/remove.js';
import type { RemoveNamespaceRequest, RemoveNamespaceResponseIn } from '../../../wire/proto/gen/quorate.js';

export function onRemoveNamespace(
  { namespace, dryRun, keepAccess }: RemoveNamespaceRequest,
  call: UnaryCall<RemoveNamespaceResponseIn>,
): void {
  checkNamespace(namespace);
  call.require(need.admin);
  runAsync(call, async () => {
    const removed = await removeNamespace(call, namespace, { dryRun, keepAccess });
    call.reply({ header: headerOf(call.replica, call.revision), ...removed });
  });
}
