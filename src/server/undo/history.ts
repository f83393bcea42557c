/** Finds the earlier state of a document in its history. Only stable versions count. */
import type { StepMeter, Steps } from '../../base/async/steps.js';
import { differsOnlyByLayers } from '../../core/machine/config/proposal-table.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { ConfigVersion, DocumentName } from '../../core/model/config-keys.js';
import { firstVersionOf } from '../config/first-version.js';

/** A retained version, which may be a deletion; the time before the first version; or a version that was pruned. */
export type Earlier = ConfigVersion | 'none' | 'pruned';

/** Returns the state that a version replaced. */
export function stateBefore(machine: StateMachine, name: DocumentName, version: number): Earlier {
  const before = stableVersions(machine, name).findLast((each) => each < version);
  return (before && machine.configVersion(name.namespace, name.key, before)) || beforeHistory(machine, name);
}

/** Returns the state at a wall-clock time. */
export function* stateAt(machine: StateMachine, name: DocumentName, atMs: number, meter: StepMeter): Steps<Earlier> {
  for (const version of stableVersions(machine, name).reverse()) {
    const found = machine.configVersion(name.namespace, name.key, version);
    if (!found) return 'pruned';
    const isInEffect = stableSinceMs(machine, found) <= atMs;
    if (meter.add(found.value.length)) yield;
    if (isInEffect) return found;
  }
  return beforeHistory(machine, name);
}

/**
 * Returns the stable version that the history shows with exactly this time. It can differ from the state at that time,
 * because a release is promoted later, and because versions get their times from different members' clocks.
 */
export function* versionShownAt(
  machine: StateMachine,
  name: DocumentName,
  atMs: number,
  meter: StepMeter,
): Steps<ConfigVersion | undefined> {
  for (const version of stableVersions(machine, name).reverse()) {
    const found = machine.configVersion(name.namespace, name.key, version);
    if (found?.publishedAtMs === atMs) return found;
    if (meter.add(found?.value.length ?? 0)) yield;
  }
  return undefined;
}

/** Returns the time at which the next stable version replaced this one. Version 0 is the time before the first. */
export function replacedAtMs(machine: StateMachine, name: DocumentName, version: number): number {
  const next = stableVersions(machine, name).find((each) => each > version);
  const found = next && machine.configVersion(name.namespace, name.key, next);
  return found ? stableSinceMs(machine, found) : 0;
}

/** A version of a canary release becomes stable when the release is promoted. */
export function stableSinceMs(
  { releases }: StateMachine,
  { namespace, key, version, publishedAtMs }: ConfigVersion,
): number {
  return releases.ofVersion(namespace, key, version)?.movedAtMs ?? publishedAtMs;
}

/** Returns true if both versions have the same content, apart from what their layers contribute. */
export function hasSameOwnContent(current: ConfigVersion, earlier: ConfigVersion): boolean {
  if (current.contentType !== earlier.contentType || earlier.forgotten) return false;
  if (current.source || earlier.source)
    return JSON.stringify(current.source) === JSON.stringify(earlier.source) || differsOnlyByLayers(earlier, current);
  // The hashes of a secret differ after a key rotation.
  return current.sha256 === earlier.sha256 || current.rollbackTo === earlier.version;
}

function beforeHistory(machine: StateMachine, name: DocumentName): 'none' | 'pruned' {
  const isEmpty = machine.documents.keptVersions(name.namespace, name.key).length === 0;
  return isEmpty || firstVersionOf(machine, name) !== undefined ? 'none' : 'pruned';
}

function stableVersions({ documents }: StateMachine, { namespace, key }: DocumentName): number[] {
  const unstable = documents.unstableVersions(namespace, key);
  return documents.keptVersions(namespace, key).filter((version) => !unstable.includes(version));
}
