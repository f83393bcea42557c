/** From the steps of a release to their limits, by the consumers that there are. */
import { randomUUID } from 'node:crypto';
import { present } from '../../base/assert.js';
import { QuorateError } from '../../base/errors.js';
import type { Machine } from '../../machine/machine.js';
import type { DocumentName } from '../../model/config-keys.js';
import { NO_PLACE, type Release, type Step } from '../../model/release.js';
import { limitFor, type ReleasePlan, type Rollout } from '../../model/rollout.js';
import type { Census, Places } from './census.js';
import { instanceOf, leastStepMs } from './evidence.js';

export interface Planned {
  readonly plan: ReleasePlan;
  /** The first step chooses so many of so many. */
  readonly chosen: number;
  readonly of: number;
  readonly silent: string[];
}

/** @throws QuorateError INVALID_FIELD for a step that is over before a health check can fail */
export async function planRelease(
  member: { readonly machine: Machine },
  census: Census,
  documents: readonly DocumentName[],
  rollout: Rollout,
): Promise<Planned> {
  const { namespace } = present(documents[0], 'a release has a document');
  const keys = keysWithDependents(member.machine, namespace, documents);
  const salt = randomUUID();
  const ask = async (step: Step) => ({ step, ...(await census.places({ namespace, keys, salt, step })) });
  const found = await Promise.all((rollout.guard ? rollout.steps : rollout.steps.slice(0, 1)).map(ask));
  if (rollout.guard)
    for (const [i, { step, samples }] of found.entries()) checkLength(member.machine, step, samples, `steps[${i}]`);
  const { step, places, tooMany, silent } = present(found[0], 'a release has a step');
  const limit = limitFor(step, places, tooMany);
  const chosen = places.filter((place) => place <= limit).length;
  return { plan: { ...rollout, salt, limit }, chosen, of: places.length, silent };
}

/** @param position of the step, from 0; after the last one no limit is needed */
export async function limitOfStep(census: Census, release: Release, position: number): Promise<number> {
  const { namespace, salt, versions } = release;
  const step = release.steps[position];
  if (!step) return NO_PLACE;
  const { places, tooMany } = await census.places({ namespace, keys: versions.map(({ key }) => key), salt, step });
  return limitFor(step, places, tooMany);
}

/** The consumers of a layer are those of what builds on it. */
function keysWithDependents({ rules }: Machine, namespace: string, documents: readonly DocumentName[]): string[] {
  const keys = new Set(documents.map(({ key }) => key));
  for (const key of keys)
    for (const dependent of rules.dependentsOf({ namespace, key }))
      if (dependent.namespace === namespace) keys.add(dependent.key);
  return [...keys];
}

function checkLength(machine: Machine, { forMs }: Step, samples: Places['samples'], field: string): void {
  for (const sample of samples) {
    const instance = instanceOf(machine, sample);
    const leastMs = instance ? leastStepMs(machine, instance) : 0;
    if (forMs >= leastMs) continue;
    const text = `${field} of ${forMs / 1_000} s is over before a check of ${sample.service} can fail: ${leastMs / 1_000} s at least`;
    throw new QuorateError('INVALID_FIELD', text, { field });
  }
}
