/** The command that sets a service's settings. */

import { asBuffer } from '../../../base/bytes.js';
import { type Key, type LeaseId, NO_LEASE } from '../../../base/ids.js';
import { prefixEnd } from '../../../base/ranges.js';
import { need } from '../../model/grant.js';
import { message } from '../../model/messages/message.js';
import { SELF_PRESERVATION_ROOT, settingsKey } from '../../model/registry-keys.js';
import { floorOfNextVersion } from '../era.js';
import { failure } from '../failure.js';
import { scopes } from '../gate.js';
import { growthOfPut } from '../growth.js';
import { eachKey } from '../kv/range.js';
import type { Parts } from '../parts.js';
import { checkPutQuota } from '../quotas/demand.js';
import { cancelHealthReset, startHealthReset } from '../registry/passing.js';
import { withKeptSettings } from '../registry/service-settings.js';
import type { ServiceState } from '../registry/services.js';
import { replaySince } from '../replay-levels.js';
import type { Result } from '../types.js';
import type { CommandType } from './command-type.js';
import { restoresEarlier } from './command-type.js';

export interface PutServiceCommand {
  readonly kind: 'putService';
  readonly namespace: string;
  readonly service: string;
  readonly json: Uint8Array;
  readonly ifVersion: number | undefined;
  /** For the change log. */
  readonly author?: string | undefined;
  readonly comment?: string | undefined;
  /** Set if `json` holds earlier settings. They are restored exactly, even during a freeze. */
  readonly rollback?: true | undefined;
  /** The reason for bypassing a freeze. */
  readonly override?: string | undefined;
}

export const putService: CommandType<'putService', PutServiceCommand> = {
  toMessage: ({ kind: _, json, ...message }) => ({ ...message, json: asBuffer(json) }),
  fromMessage: ({ namespace, service, json, ifVersion, author, comment, rollback, override }) => ({
    kind: 'putService',
    namespace,
    service,
    json,
    ifVersion,
    ...(author && { author }),
    ...(comment && { comment }),
    ...(rollback && { rollback }),
    ...(override && { override }),
  }),
  validate({ keys }, { namespace, service, ifVersion }) {
    const actual = keys.index.get(settingsKey(namespace, service))?.version ?? 0;
    if (ifVersion === undefined || ifVersion === actual) return undefined;
    return failure('VERSION_MISMATCH', message('settingsVersionMismatch', namespace, service, actual, ifVersion), {
      namespace,
      name: service,
      expected: String(ifVersion),
      actual: String(actual),
    });
  },
  scope(parts, command) {
    if (command.override) return scopes.override;
    return isRollback(parts, command) ? scopes.rollback : scopes.ordinary([command]);
  },
  timeline: { entries: ['settings'] },
  undo: { settings: restoresEarlier },
  apply: putSettings,
  missingPermission: (permissions, { namespace, service, override }) =>
    permissions.missing(need.service('manage', namespace, service)) ??
    (override ? permissions.missing(need.documents('override', namespace, '')) : undefined),
  growth: (parts, { namespace, service, json }) => growthOfPut(parts, settingsKey(namespace, service), json),
};

function isRollback({ level }: Parts, { rollback }: PutServiceCommand): boolean {
  return rollback === true && level >= replaySince.undo;
}

/**
 * Stores the settings. Those that older clients cannot send are preserved if the command omits them.
 * If the default health checks are removed, instances that had no other checks return to passing (see passing.ts). If
 * self-preservation is disabled, its held instances and records are released.
 */
function putSettings(parts: Parts, command: PutServiceCommand): Result {
  const { namespace, service } = command;
  const { keys, services } = parts;
  const key = settingsKey(namespace, service);
  const entry = keys.index.get(key);
  const actual = entry?.version ?? 0;
  const error = checkPutQuota(parts, key, command.json.length);
  if (error) return error;
  const name = `${namespace}/${service}`;
  const wasChecked = services.get(name)?.settings.checked ?? false;
  const json =
    entry?.live && !isRollback(parts, command)
      ? withKeptSettings(command.json, keys.newest(entry).value, parts.level)
      : command.json;
  const createdAt = entry?.live ? entry.createRevision : undefined;
  const removed = entry?.live ? 0 : parts.removedVersions.highest.settings;
  const versionFloor = Math.max(removed, floorOfNextVersion(parts.era.current, parts.level, createdAt));
  keys.put(key, json, NO_LEASE, versionFloor);
  const state = services.of(name);
  if (state.settings.checked) cancelHealthReset(parts, name);
  else if (wasChecked) startHealthReset(parts, name);
  keys.commit();
  if (state.settings.guard.off) releaseHeld(parts, state);
  return { kind: 'putService', version: Math.max(actual, versionFloor) + 1 };
}

/** Expires all instances that self-preservation is holding for a service, along with its records. */
function releaseHeld({ keys, leases, services, clock }: Parts, state: ServiceState): void {
  services.shortenHolds(state, clock);
  const recordLeases = new Set<LeaseId>();
  const prefix = `${SELF_PRESERVATION_ROOT}${state.name}/` as Key;
  eachKey(keys, prefix, prefixEnd(prefix), (_key, entry) => {
    if (entry.live) recordLeases.add(entry.lease);
    return true;
  });
  for (const id of recordLeases) {
    const lease = leases.get(id);
    if (lease !== undefined) leases.shorten(lease, clock);
  }
}
