/** What can become of an open release. Each writes into the revision that is being made. */
import { currentLimit, currentStep, type Release } from '../../model/release.js';
import type { Parts } from '../parts.js';
import { configVersion } from './config-view.js';
import { publishReleased } from './publishing.js';

export type Mover = Pick<Release, 'movedBy' | 'byGuard' | 'why'>;

/** To the next step with this limit; after the last one, to all. */
export function goOn(parts: Parts, release: Release, limit: number, mover: Mover): void {
  const step = currentStep(release) + 1;
  if (step < release.steps.length) admit(parts, release, step, limit, mover);
  else finish(parts, release, mover);
}

export function raiseLimit(parts: Parts, release: Release, limit: number, mover: Mover): void {
  if (limit > currentLimit(release)) admit(parts, release, currentStep(release), limit, mover);
}

export function finish(parts: Parts, release: Release, mover: Mover): void {
  for (const { key, version } of release.versions) {
    // Only a rescued store can lack it.
    const released = configVersion(parts.keys, release.namespace, key, version);
    if (released) publishReleased(parts, released);
  }
  move(parts, { ...release, state: 'FOR_ALL' }, mover);
}

/** Nothing is published: who had it gets what the others have. */
export function takeBack(parts: Parts, release: Release, mover: Mover): void {
  move(parts, { ...release, state: 'TAKEN_BACK' }, mover);
}

export function hold(parts: Parts, release: Release, mover: Mover): void {
  move(parts, { ...release, state: 'WAITING' }, mover);
}

function admit(parts: Parts, release: Release, step: number, limit: number, mover: Mover): void {
  const admissions = [...release.admissions, { step, limit, revision: parts.keys.revision + 1 }];
  move(parts, { ...release, state: 'RUNNING', admissions }, mover);
}

function move({ releases, keys, wallMs }: Parts, release: Release, mover: Mover): void {
  releases.write({ ...release, ...mover, movedAt: keys.revision + 1, movedAtMs: wallMs });
}
