/** Plans the undo of changes to the status or the weight of an instance. */
import { parseObject } from '../../base/json/json-object.js';
import { currentVersion } from '../../core/machine/kv/range-query.js';
import { directStatusOf, isWorse, parseStatusOverride } from '../../core/machine/registry/instance-status-json.js';
import { parseWeightOverride } from '../../core/machine/registry/instance-weight-json.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { ChangeEntry, StatusChange, WeightChange } from '../../core/model/change-entry.js';
import { need } from '../../core/model/grant.js';
import type { VersionLabel } from '../../core/model/publication.js';
import { instanceKey, selfPreservationKey, statusOverrideKey, weightKey } from '../../core/model/registry-keys.js';
import type { Access } from '../call/access.js';
import type { Call } from '../call/call.js';
import { type Entries, noPlan, type Plan, planOf, requiring, type Step, undoing } from './plan.js';

type InstanceEntry = ChangeEntry & (StatusChange | WeightChange);

/** @param force skips the service's minimum of usable instances */
export function planStatus<Res>(call: Call<Res>, entries: Entries<StatusChange>, force: boolean): Plan {
  const [first] = entries;
  const { namespace, service, instance, before, directBefore: direct } = first;
  const { after, directAfter, revision, reason } = entries.at(-1) ?? first;
  const record = currentVersion(call.machine, statusOverrideKey(instanceKey(namespace, service, instance)));
  const override = record && parseStatusOverride(record.value);
  // Entries from before feature level 20 lack `direct`, but an override always names its operator.
  const isDirect = first.direct ?? !first.author;
  const registration = registrationOf(call.machine, first);
  const isHeld = record && record.modRevision > revision && isWorse(override?.status, before?.status ?? 'UP');
  if (isDirect && !isHeld) return planDirectStatus(call, entries, force);
  const restoresReason = before?.status === after?.status && override?.reason !== before?.reason;
  if (override?.status === before?.status && !restoresReason) return alreadyUndone(call.machine, first);
  // Another operator may have set the same status for another reason.
  const isSameStatusOverride =
    !record || (!isDirect && (record.modRevision === revision || override?.reason === reason));
  const cleared = override?.status === 'DRAINING' ? 'end the drain' : 'clear the status override';
  const now = override ? `${override.operatorName} has set it to ${override.status}` : 'its override has been cleared';
  const otherStatus =
    registration.direct && registration.direct !== directAfter ? `its status is now ${registration.direct}` : undefined;
  const step = instanceStep(call, first, {
    kind: 'status',
    summary:
      (before ? `set the status override to ${before.status}` : cleared) + (direct ? `, and return to ${direct}` : ''),
    changedSince: override?.status === after?.status && isSameStatusOverride ? otherStatus : now,
    replaces: record?.modRevision,
  });
  const ifRevision = registration.revision;
  return planOf(
    step,
    undoing(call, entries, (label) => ({
      ...restoring(first, label),
      ...operatorOf(label),
      ifRevision,
      direct,
      force,
    })),
  );
}

/** A caller that names no operator changes the registration itself, so there is no override to restore. */
function planDirectStatus<Res>(call: Call<Res>, entries: Entries<StatusChange>, force: boolean): Plan {
  const [first] = entries;
  const [before, after] = [first.before?.status ?? 'UP', entries.at(-1)?.after?.status ?? 'UP'];
  const { status, isOwn, revision } = registrationOf(call.machine, first);
  // An instance that has reported a status since knows best whether it can take requests.
  if (status === before || isOwn) return alreadyUndone(call.machine, first);
  const step = instanceStep(call, first, {
    kind: 'status',
    summary: status === 'DRAINING' && before === 'UP' ? 'end the drain' : `set the status to ${before}`,
    changedSince: status === after ? undefined : `its status is now ${status}`,
  });
  return planOf(
    step,
    undoing(call, entries, (label) => ({
      ...restoring(first, label),
      atMs: label.publishedAtMs,
      ifRevision: revision,
      force,
    })),
  );
}

function restoring({ namespace, service, instance, before }: ChangeEntry & StatusChange, { comment }: VersionLabel) {
  const reason = before ? (before.reason ?? '') : comment;
  return { kind: 'setStatus', namespace, service, instance, status: before?.status ?? 'UP', reason } as const;
}

/** Warns if something else keeps the instance from its earlier status. */
function alreadyUndone(machine: StateMachine, entry: ChangeEntry & StatusChange): Plan {
  const { status, isOwn } = registrationOf(machine, entry);
  if (status === 'UP' || status === entry.before?.status) return noPlan;
  const cause = isOwn ? 'it reports that status itself' : 'of another change';
  return {
    ...noPlan,
    warnings: [`${entry.namespace}/${entry.service}/${entry.instance} stays ${status}, because ${cause}`],
  };
}

function registrationOf(machine: StateMachine, { namespace, service, instance }: InstanceEntry) {
  const key = instanceKey(namespace, service, instance);
  const record = currentVersion(machine, key);
  const { status = 'UP', ownStatus } = (record && parseObject(record.value)) ?? {};
  return {
    status: String(status),
    isOwn: ownStatus === status,
    direct: record && directStatusOf(record.value),
    revision: (record ?? currentVersion(machine, statusOverrideKey(key)))?.modRevision ?? 0,
  };
}

export function planWeight<Res>(call: Call<Res>, entries: Entries<WeightChange>): Plan {
  const [{ namespace, service, instance, before: weight }] = entries;
  const record = currentVersion(call.machine, weightKey(instanceKey(namespace, service, instance)));
  const override = record && parseWeightOverride(record.value);
  if (override?.weight === weight) return noPlan;
  const now = override
    ? `${override.operatorName} has set its weight to ${override.weight}`
    : 'its weight override has been cleared';
  const step = instanceStep(call, entries[0], {
    kind: 'weight',
    summary: weight === undefined ? 'clear the weight override' : `set the weight override to ${weight}`,
    changedSince: override?.weight === entries.at(-1)?.after ? undefined : now,
    replaces: record?.modRevision,
  });
  return planOf(
    step,
    undoing(call, entries, (label) => ({
      kind: 'setWeight',
      namespace,
      service,
      instance,
      weight,
      reason: label.comment,
      ...operatorOf(label),
      ifRevision: record?.modRevision ?? 0,
    })),
  );
}

function instanceStep(
  call: Access,
  { namespace, service, instance }: InstanceEntry,
  step: Pick<Step, 'kind' | 'summary' | 'changedSince' | 'replaces'>,
): Step {
  const key = instanceKey(namespace, service, instance);
  const isKnown = [key, selfPreservationKey(key)].some((each) => currentVersion(call.machine, each) !== undefined);
  const gone = isKnown ? undefined : 'the instance is no longer registered';
  return requiring(call, need.service('manage', namespace, service), {
    ...step,
    namespace,
    name: service,
    instance,
    action: 'restore',
    // An override outlives its instance, and applies again if the instance returns.
    blocked: step.replaces ? undefined : gone,
    warnings: step.replaces && gone ? [gone] : [],
  });
}

/** An override needs a name, even without authentication. */
function operatorOf({ author, publishedAtMs }: VersionLabel): { operatorName: string; atMs: number } {
  return { operatorName: author || 'anonymous', atMs: publishedAtMs };
}
