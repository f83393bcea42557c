/** State transitions of an open release. Each one writes in the open revision. */

import {
  type CanarySelection,
  currentLimit,
  currentStep,
  isSuspended,
  type Pins,
  type Release,
  type Suspensions,
  slotsOf,
} from '../../model/releases/release.js';
import type { NextStep } from '../../model/releases/rollout.js';
import { configVersion } from '../config/config-view.js';
import { promoteVersion } from '../config/publishing.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';

export type TransitionCause = Pick<Release, 'movedBy' | 'movedByUser' | 'byGuard' | 'why'>;

/** Advances the release to its next step with the given consumers, or promotes it after the last step. */
export function advance(parts: Parts, release: Release, next: NextStep, cause: TransitionCause): void {
  const step = currentStep(release) + 1;
  const steps = next.inserted ? release.steps.toSpliced(step, 0, next.inserted) : release.steps;
  const revision = parts.keys.revision + 1;
  const resumed = isSuspendedByAnalysis(parts, release) && {
    undo: { withdrawn: [], resumedAt: revision, changedAt: revision },
  };
  if (step < steps.length) admit(parts, { ...release, steps, ...resumed }, step, next, cause);
  else promote(parts, release, cause);
}

/** Returns true if the release was suspended only because the analysis had paused it. Advancing it ends that. */
export function isSuspendedByAnalysis({ level }: Parts, { state, byGuard, movedAt, undo }: Release): boolean {
  return level >= replaySince.requestOutcomes && state === 'WAITING' && byGuard && undo?.suspendedAt === movedAt;
}

/** Changes the canaries of the current step. */
export function refill(parts: Parts, release: Release, selection: CanarySelection, cause: TransitionCause): void {
  admit(parts, release, currentStep(release), selection, cause);
}

export function isRefill({ level }: Parts, release: Release, { limit, pins }: CanarySelection): boolean {
  const isRemoval = level >= replaySince.canaryRules && (pins?.removed.length || pins?.vacated?.length);
  return limit > currentLimit(release) || Boolean(release.pinned && (pins?.added.length || isRemoval));
}

export function promote(parts: Parts, release: Release, cause: TransitionCause): void {
  for (const { key, version } of release.versions) {
    // The version can be missing only in a store that was salvaged after corruption.
    const released = configVersion(parts.keys, release.namespace, key, version);
    if (released) promoteVersion(parts, released);
  }
  transition(parts, { ...release, state: 'FOR_ALL' }, cause);
}

/** Aborts the release. Nothing is published: the canaries return to the stable version. */
export function abort(parts: Parts, release: Release, cause: TransitionCause): void {
  transition(parts, { ...release, state: 'TAKEN_BACK' }, cause);
}

export function pause(parts: Parts, release: Release, cause: TransitionCause): void {
  transition(parts, { ...release, state: 'WAITING', awaitsApproval: undefined }, cause);
}

export function awaitApproval(parts: Parts, release: Release, cause: TransitionCause): void {
  transition(parts, { ...release, state: 'WAITING', awaitsApproval: true }, cause);
}

/** Returns all canaries to the stable version. A step that was waiting for approval has to pass again. */
export function suspend(parts: Parts, release: Release, cause: TransitionCause): void {
  const running = release.awaitsApproval ? { ...release, state: 'RUNNING' as const } : release;
  changeSuspensions(parts, running, { suspendedAt: parts.keys.revision + 1 }, cause);
}

/** Starts the current step over with the same canaries. */
export function resume(parts: Parts, release: Release, cause: TransitionCause): void {
  const running = { ...release, state: 'RUNNING' as const };
  if (!isSuspended(release)) transition(parts, running, cause);
  else
    changeSuspensions(
      parts,
      running,
      { suspendedAt: undefined, resumedAt: parts.keys.revision + 1, withdrawn: [] },
      cause,
    );
}

/** Returns single canaries to the stable version. */
export function withdraw(parts: Parts, release: Release, ranks: readonly number[], cause: TransitionCause): void {
  const others = release.undo?.withdrawn.filter(({ rank }) => !ranks.includes(rank)) ?? [];
  const withdrawn = [...others, ...ranks.map((rank) => ({ rank, at: parts.keys.revision + 1 }))];
  changeSuspensions(parts, release, { withdrawn }, cause);
}

export function retry(parts: Parts, release: Release, ranks: readonly number[], cause: TransitionCause): void {
  const retriedAt = parts.keys.revision + 1;
  const withdrawn = release.undo?.withdrawn.map((each) => (ranks.includes(each.rank) ? { ...each, retriedAt } : each));
  changeSuspensions(parts, release, { withdrawn: withdrawn ?? [] }, cause);
}

/** A paused release keeps the reason for its pause. */
function changeSuspensions(parts: Parts, release: Release, change: Partial<Suspensions>, cause: TransitionCause): void {
  const undo = { withdrawn: [], ...release.undo, ...change, changedAt: parts.keys.revision + 1 };
  const { state, movedBy, movedByUser, byGuard, why } = release;
  transition(parts, { ...release, undo }, state === 'WAITING' ? { movedBy, movedByUser, byGuard, why } : cause);
}

function admit(
  parts: Parts,
  release: Release,
  step: number,
  { limit, pins }: CanarySelection,
  cause: TransitionCause,
): void {
  const admission = { step, limit, revision: parts.keys.revision + 1, pins: pins && capped(release, step, pins) };
  transition(parts, { ...release, state: 'RUNNING', admissions: [...release.admissions, admission] }, cause);
}

/**
 * Trims newly selected canaries to the step's `count`. Other canaries may have been added since these were selected.
 */
function capped(release: Release, step: number, { added, removed, vacated }: Pins): Pins | undefined {
  if (!release.pinned) return undefined;
  const { pinned } = slotsOf(release, step);
  for (const rank of [...removed, ...(vacated ?? [])]) pinned.delete(rank);
  const { count, remainingServices } = release.steps[step] ?? {};
  const capacity = count && !remainingServices ? count - pinned.size : Number.POSITIVE_INFINITY;
  return { added: added.filter((rank) => !pinned.has(rank)).slice(0, Math.max(0, capacity)), removed, vacated };
}

function transition({ releases, keys, wallMs }: Parts, release: Release, cause: TransitionCause): void {
  const awaitsApproval = release.state === 'WAITING' ? release.awaitsApproval : undefined;
  const moved = { movedByUser: undefined, ...cause, movedAt: keys.revision + 1, movedAtMs: wallMs };
  releases.write({ ...release, ...moved, awaitsApproval });
}
