import { parseObject } from '../../../base/json/json-object.js';
import { need } from '../../model/grant.js';
import { instanceBytes } from '../../model/instance.js';
import { instanceKey, selfPreservationKey, weightKey } from '../../model/registry-keys.js';
import { undoOfInstance } from '../changes/undo-rules.js';
import { checkUnchanged } from '../config/staleness.js';
import { scopes } from '../gate.js';
import { type WeightOverride, weightFields } from '../registry/instance-weight-json.js';
import { instanceNotFound } from '../registry/ownership.js';
import { setWeightOverride, weightOverrideOf } from '../registry/status-overrides.js';
import { asJson, type CommandType, isLive } from './command-type.js';

/** Stored in the log as JSON, so the field names are part of the log format. */
export interface SetWeightCommand {
  readonly kind: 'setWeight';
  readonly namespace: string;
  readonly service: string;
  readonly instance: string;
  /** Undefined removes the override. */
  readonly weight: number | undefined;
  readonly operatorName: string;
  /** For the change log. */
  readonly reason?: string | undefined;
  /** Wall-clock time on the member that received the request, in Unix milliseconds. */
  readonly atMs: number;
  /** The revision that the override must still have, or 0 for none. */
  readonly ifRevision?: number | undefined;
}

export const setWeight: CommandType<'setWeight', SetWeightCommand> = {
  ...asJson,
  validate: (parts, { namespace, service, instance, ifRevision }) =>
    checkUnchanged(parts, weightKey(instanceKey(namespace, service, instance)), ifRevision),
  scope: scopes.instances,
  timeline: { entries: ['override'] },
  undo: undoOfInstance,
  /** Also works for an expired instance that has a self-preservation record or an existing override. */
  apply(parts, command) {
    const { keys } = parts;
    const { weight, operatorName, atMs } = command;
    const listed = instanceKey(command.namespace, command.service, command.instance);
    const key = isLive(keys, listed) ? listed : selfPreservationKey(listed);
    const entry = keys.index.get(key);
    if (!weightOverrideOf(parts, listed)) {
      if (!entry?.live) return instanceNotFound(command);
      if (weight === undefined) return { kind: 'ok' };
    }
    const override: WeightOverride | undefined =
      weight === undefined ? undefined : { weight, operatorName, setAtMs: String(atMs) };
    setWeightOverride(parts, listed, override);
    const instance = entry?.live ? parseObject(keys.newest(entry).value) : undefined;
    if (entry && instance) keys.put(key, instanceBytes(instance, weightFields(instance, override)), entry.lease);
    keys.commit();
    return { kind: 'ok' };
  },
  missingPermission: (permissions, { namespace, service }) =>
    permissions.missing(need.service('manage', namespace, service)),
  growth: () => 'change',
};
