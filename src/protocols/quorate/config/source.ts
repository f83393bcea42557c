/** The GetSource RPC: returns a document's layers, own values and dependents. */

import { fullName } from '../../../core/model/config-keys.js';
import { need } from '../../../core/model/grant.js';
import { checkConfigKey, checkNamespace, checkNotNegative } from '../../../core/model/validate.js';
import { headerOf } from '../../../server/call/header.js';
import type { UnaryCall } from '../../../server/call/unary-call.js';
import { originsOf } from '../../../server/config/origins.js';
import type { GetSourceRequest, GetSourceResponseIn } from '../../../wire/proto/gen/quorate.js';
import { missing } from './config.js';

export function onGetSource(request: GetSourceRequest, call: UnaryCall<GetSourceResponseIn>): void {
  const { namespace, key, version } = request;
  checkNamespace(namespace);
  checkConfigKey(key);
  checkNotNegative(version, 'version');
  call.require(need.document('read', namespace, key));
  call.read(request.read, (machine) => {
    const found = version === 0 ? machine.config(namespace, key) : machine.configVersion(namespace, key, version);
    if (!found) throw missing(machine, namespace, key, version);
    const all = machine.rules.dependentsOf(found);
    const dependents = all.filter((each) => call.permissions.allows(need.document('read', each.namespace, each.key)));
    const response = {
      header: headerOf(call.replica, machine.revision),
      version: found.version,
      layers: found.source?.layers.slice(),
      own: found.source?.own,
      merge: found.source?.merge,
      dependents: dependents.map(fullName).sort(),
      hiddenDependents: dependents.length < all.length,
    };
    if (!request.origins || !found.source) call.reply(response);
    else call.after(originsOf(call, found), (origins) => call.reply({ ...response, origins }));
  });
}
