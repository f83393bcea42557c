/** State transitions of an open release. Each one writes in the open revision. */
import {
  currentLimit,
  currentStep,
  type Pins,
  pinnedPlaces,
  type Release,
  type Selection,
} from '../../model/release.js';
import type { Parts } from '../parts.js';
import { configVersion } from './config-view.js';
import { publishReleased } from './publishing.js';

export type Mover = Pick<Release, 'movedBy' | 'byGuard' | 'why'>;

/** Advances the release to its next step with the given consumers, or promotes it after the last step. */
export function goOn(parts: Parts, release: Release, selection: Selection, mover: Mover): void {
  const step = currentStep(release) + 1;
  if (step < release.steps.length) admit(parts, release, step, selection, mover);
  else finish(parts, release, mover);
}

/** Adds canaries to the current step. */
export function refill(parts: Parts, release: Release, selection: Selection, mover: Mover): void {
  if (isRefill(release, selection)) admit(parts, release, currentStep(release), selection, mover);
}

export function isRefill(release: Release, { limit, pins }: Selection): boolean {
  return limit > currentLimit(release) || Boolean(release.pinned && pins?.added.length);
}

export function finish(parts: Parts, release: Release, mover: Mover): void {
  for (const { key, version } of release.versions) {
    // The version can be missing only in a store that was salvaged after corruption.
    const released = configVersion(parts.keys, release.namespace, key, version);
    if (released) publishReleased(parts, released);
  }
  move(parts, { ...release, state: 'FOR_ALL' }, mover);
}

/** Aborts the release. Nothing is published: the canaries return to the stable version. */
export function takeBack(parts: Parts, release: Release, mover: Mover): void {
  move(parts, { ...release, state: 'TAKEN_BACK' }, mover);
}

export function hold(parts: Parts, release: Release, mover: Mover): void {
  move(parts, { ...release, state: 'WAITING' }, mover);
}

function admit(parts: Parts, release: Release, step: number, { limit, pins }: Selection, mover: Mover): void {
  const admission = { step, limit, revision: parts.keys.revision + 1, pins: pins && capped(release, step, pins) };
  move(parts, { ...release, state: 'RUNNING', admissions: [...release.admissions, admission] }, mover);
}

/** The step may have been refilled since the pins were selected, so its count is enforced here. */
function capped(release: Release, step: number, { added, removed }: Pins): Pins | undefined {
  if (!release.pinned) return undefined;
  const pinned = pinnedPlaces(release, step);
  for (const place of removed) pinned.delete(place);
  const room = (release.steps[step]?.count || Number.POSITIVE_INFINITY) - pinned.size;
  return { added: added.filter((place) => !pinned.has(place)).slice(0, Math.max(0, room)), removed };
}

function move({ releases, keys, wallMs }: Parts, release: Release, mover: Mover): void {
  releases.write({ ...release, ...mover, movedAt: keys.revision + 1, movedAtMs: wallMs });
}
