/** The RPCs that return documents' layers, own values and dependents. */

import { limits } from '../../../base/limits.js';
import { type ConfigVersion, fullName } from '../../../core/model/config-keys.js';
import { need } from '../../../core/model/grant.js';
import {
  checkAtMost,
  checkConfigKey,
  checkNamespace,
  checkNotNegative,
  invalidField,
} from '../../../core/model/validate.js';
import type { Access } from '../../../server/call/access.js';
import { headerOf } from '../../../server/call/header.js';
import type { UnaryCall } from '../../../server/call/unary-call.js';
import { originsOf } from '../../../server/config/origins.js';
import type * as wire from '../../../wire/proto/gen/quorate.js';
import { missing } from './config.js';

export function onGetSource(request: wire.GetSourceRequest, call: UnaryCall<wire.GetSourceResponseIn>): void {
  checkName(request);
  call.require(need.document('read', request.namespace, request.key));
  call.read(request.read, () => {
    const found = versionOf(call, request);
    const response = sourceOf(call, found);
    if (!request.origins || !found.source) call.reply(response);
    else call.after(originsOf(call, found), (origins) => call.reply({ ...response, origins }));
  });
}

export function onGetSources(request: wire.GetSourcesRequest, call: UnaryCall<wire.GetSourcesResponseIn>): void {
  const { documents } = request;
  if (documents.length === 0) throw invalidField('documents', 'is empty');
  checkAtMost('documents', documents.length, 'entries', limits.pageItems);
  documents.forEach(checkName);
  call.require(...documents.map(({ namespace, key }) => need.document('read', namespace, key)));
  call.read(request.read, () => {
    const sources: wire.GetSourceResponseIn[] = [];
    let bytes = 0;
    // One document at a time, because reading many large values at once would block the event loop.
    call.inTurns(() => {
      const name = documents[sources.length];
      const source = name && sourceOf(call, versionOf(call, name));
      bytes += source ? sizeOf(source) : 0;
      if (source && (sources.length === 0 || bytes <= limits.pageBytes)) {
        sources.push(source);
        return false;
      }
      call.reply({ header: headerOf(call.replica, call.machine.revision), sources });
      return true;
    });
  });
}

function checkName({ namespace, key, version }: wire.SourceName): void {
  checkNamespace(namespace);
  checkConfigKey(key);
  checkNotNegative(version, 'version');
}

function versionOf({ machine }: Access, { namespace, key, version }: wire.SourceName): ConfigVersion {
  const found = version === 0 ? machine.config(namespace, key) : machine.configVersion(namespace, key, version);
  if (!found) throw missing(machine, namespace, key, version);
  return found;
}

function sourceOf({ machine, permissions, replica }: Access, found: ConfigVersion) {
  const all = machine.rules.dependentsOf(found);
  const dependents = all.filter((each) => permissions.allows(need.document('read', each.namespace, each.key)));
  return {
    header: headerOf(replica, machine.revision),
    version: found.version,
    layers: found.source?.layers.slice(),
    own: found.source?.own,
    merge: found.source?.merge,
    dependents: dependents.map(fullName).sort(),
    hiddenDependents: dependents.length < all.length,
  };
}

function sizeOf({ own = '', layers = [], dependents }: ReturnType<typeof sourceOf>): number {
  return [own, ...layers.map(fullName), ...dependents].reduce((sum, text) => sum + Buffer.byteLength(text), 0);
}
