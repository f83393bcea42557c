/** An undo is planned from the member's state, and then previewed or carried out with ordinary commands. */

import { hash } from 'node:crypto';
import { ownerWarning } from '../../base/documents/provenance.js';
import { QuorateError } from '../../base/errors.js';
import { forcedSafeguards } from '../../base/forced-undo.js';
import type { Revision } from '../../base/ids.js';
import type { SingleCommand } from '../../core/machine/commands/all.js';
import { asError } from '../../core/machine/failure.js';
import type { ChangeEntry } from '../../core/model/change-entry.js';
import type { RequiredPermission } from '../../core/model/grant.js';
import { grantText } from '../../core/model/grant-text.js';
import type { ResourceRef } from '../../core/model/ownership.js';
import type { VersionLabel } from '../../core/model/publication.js';
import type { UndoStep } from '../../wire/proto/plain-undo.js';
import type { Access } from '../call/access.js';
import { execute } from '../call/async-call.js';
import type { Call } from '../call/call.js';
import { ownerOf } from '../config/owner.js';

export interface Step extends UndoStep {
  /** Set if the step is blocked because the caller lacks this permission. */
  readonly missing?: RequiredPermission | undefined;
  /** The revision of the record that the step replaces. */
  readonly replaces?: number | undefined;
  /** The hash of the new value, if the step is `remerged`. */
  readonly mergedSha256?: string | undefined;
}

/** Entries that changed the same thing, oldest first. */
export type Entries<Change> = readonly [Change & ChangeEntry, ...(Change & ChangeEntry)[]];

/** The fields with which a command passes a freeze. `override` is the reason, if it passes only as an override. */
export interface FreezeTerms {
  readonly rollback?: true | undefined;
  readonly override?: string | undefined;
}

/** Writes one revision. */
export type Write = (label: VersionLabel, requestId: string) => Promise<Revision>;

export interface Plan {
  readonly steps: readonly Step[];
  readonly warnings: readonly string[];
  /** They take the steps that are not blocked. */
  readonly writes: readonly Write[];
}

export const noPlan: Plan = { steps: [], warnings: [], writes: [] };

/** Returns a plan that takes the given ones in order. */
export function combined(plans: readonly Plan[]): Plan {
  return {
    steps: plans.flatMap(({ steps }) => steps),
    warnings: plans.flatMap(({ warnings }) => warnings),
    writes: plans.flatMap(({ writes }) => writes),
  };
}

export function planOf(step: Step, write: Write): Plan {
  return { steps: [step], warnings: [], writes: step.blocked === undefined ? [write] : [] };
}

/** Returns a write that executes the command, and marks the entries as undone. */
export function undoing<Res>(
  call: Call<Res>,
  entries: readonly ChangeEntry[],
  commandOf: (label: VersionLabel) => SingleCommand,
): Write {
  return async (label, requestId) => {
    const { author, comment, commit } = label;
    const context = { author, comment, ...(commit && { commit }), undoes: entries.map(({ id }) => id) };
    const command = { ...commandOf(label), context };
    const { result, revision } = await execute(call, command, requestId);
    if (result.kind === 'error') throw asError(result);
    return revision;
  };
}

export interface Consent {
  readonly ifPlan: string;
  readonly partial: boolean;
  readonly force: boolean;
}

export function tokenOf({ steps }: Plan): string {
  const identity = steps.map((step) => [
    nameOf(step),
    step.action,
    step.fromVersion,
    step.toVersion,
    step.replaces,
    step.blocked !== undefined,
    ...(step.mergedSha256 ? [step.mergedSha256] : []),
  ]);
  return hash('sha256', JSON.stringify(identity)).slice(0, 32);
}

/** @throws QuorateError UNDO_CONFLICT, UNDO_BLOCKED, PERMISSION_DENIED */
export function checkConsent(call: Access, plan: Plan, { ifPlan, partial, force }: Consent): void {
  if (ifPlan !== '' && ifPlan !== tokenOf(plan))
    throw new QuorateError(
      'UNDO_CONFLICT',
      'something has changed since the preview, so nothing was undone; try again',
    );
  const blocked = plan.steps.filter((step) => step.blocked !== undefined);
  const [first] = blocked;
  if (first && !(partial && plan.writes.length > 0)) {
    const denial = call.caller.denialOf(blocked.flatMap(({ missing }) => missing ?? []));
    const others = blocked.length > 1 ? ` (and ${blocked.length - 1} more)` : '';
    const advice = plan.writes.length > 0 ? '; --partial undoes the rest' : '';
    throw (
      denial ?? new QuorateError('UNDO_BLOCKED', `cannot undo ${nameOf(first)}${others}: ${first.blocked}${advice}`)
    );
  }
  const changed = plan.steps.find((step) => step.changedSince !== undefined && step.blocked === undefined);
  if (changed && !force)
    throw new QuorateError(
      'UNDO_CONFLICT',
      `${nameOf(changed)} has changed again: ${changed.changedSince}; --force discards that too${forcedSafeguards(plan.steps)}`,
    );
}

/** Returns the last revision. Only the last write gets the request ID, so its outcome stands for the whole undo. */
export async function carryOut(
  { writes }: Plan,
  label: VersionLabel,
  requestId: string,
): Promise<Revision | undefined> {
  let revision: Revision | undefined;
  for (const [done, write] of writes.entries())
    try {
      revision = await write(label, done === writes.length - 1 ? requestId : '');
    } catch (error) {
      if (done === 0 || !(error instanceof QuorateError)) throw error;
      const progress = `${done} of the undo's ${writes.length} revisions were written, so repeat it with the same time or entry`;
      const reason = error.reason === 'PUBLICATION_STALE' ? 'UNDO_CONFLICT' : error.reason;
      throw new QuorateError(reason, `${error.message}; ${progress}`, error.metadata);
    }
  return revision;
}

/** Blocks the step unless the caller has the permission. */
export function requiring(call: Access, permission: RequiredPermission, step: Step): Step {
  if (call.permissions.allows(permission)) return step;
  return { ...step, missing: permission, blocked: `it requires the permission "${grantText(permission)}"` };
}

/** Explains why a rule blocks the undo of an old creation. */
export function needsOverride(subject: string, rule: string): string {
  return `${subject} was created more than 24 hours ago, and ${rule}, so deleting it needs --override REASON`;
}

/** Says so if `quorate apply` manages the resource. */
export function withOwner({ machine }: Access, resource: ResourceRef, step: Step): Step {
  const directory = ownerOf(machine, resource);
  if (directory === undefined) return step;
  return { ...step, directory, warnings: [...step.warnings, ownerWarning(directory)] };
}

export function nameOf({ namespace, name, instance, release }: Step): string {
  if (release) return `release ${release} of ${namespace}/${name}`;
  return [namespace, name, instance].filter(Boolean).join('/');
}
