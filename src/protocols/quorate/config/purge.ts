import { wallNow } from '../../../base/wall-clock.js';
import type { DocumentName } from '../../../core/model/config-keys.js';
import { need } from '../../../core/model/grant.js';
import {
  checkConfigKey,
  checkConfigPrefix,
  checkNamespace,
  checkNotNegative,
  invalidField,
} from '../../../core/model/validate.js';
import { headerOf } from '../../../server/call/header.js';
import { submitAsCaller } from '../../../server/call/submit.js';
import type { UnaryCall } from '../../../server/call/unary-call.js';
import { type PurgeHost, purge } from '../../../server/config/purge.js';
import type { PurgeRequest, PurgeResponseIn } from '../../../wire/proto/gen/quorate.js';

export function onPurge(request: PurgeRequest, call: UnaryCall<PurgeResponseIn>): void {
  const { namespace, key, prefix, olderThanMs, dryRun } = request;
  checkNamespace(namespace);
  if (key !== '') checkConfigKey(key);
  if (prefix !== '') checkConfigPrefix(prefix, 'prefix');
  if (key !== '' && prefix !== '') throw invalidField('prefix', 'cannot be combined with a key');
  checkNotNegative(olderThanMs, 'older_than_ms');
  call.require(need.admin);
  const selects = (name: DocumentName) =>
    name.namespace === namespace && (key === '' ? name.key.startsWith(prefix) : name.key === key);
  const deletedByMs = olderThanMs > 0 ? wallNow() - olderThanMs : undefined;
  const host: PurgeHost = {
    machine: () => call.machine,
    submit: (command) => submitAsCaller(call, command),
    isCancelled: () => call.over,
  };
  call.readAt(undefined, () =>
    call.after(purge(host, { selects, deletedByMs, dryRun }), (purged) =>
      call.reply({ header: headerOf(call.replica, call.revision), ...purged }),
    ),
  );
}
