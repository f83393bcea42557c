/** Invariants of the state machine. Tests and simulators check them; a member does not, as all would stop at once. */
import { assert } from '../../src/base/assert.js';
import { type Key, NO_LEASE } from '../../src/base/ids.js';
import { ABOVE_ALL_KEYS } from '../../src/base/ranges.js';
import type { Parts } from '../../src/core/machine/parts.js';
import { replaySince } from '../../src/core/machine/replay-levels.js';
import type { StateMachine } from '../../src/core/machine/state-machine.js';
import type { ApplyResult, StateMachineMeta } from '../../src/core/machine/types.js';
import { configKey, HISTORY_ROOT } from '../../src/core/model/config-keys.js';
import { REGISTRY_ROOT, serviceOf } from '../../src/core/model/registry-keys.js';
import { isOpen } from '../../src/core/model/releases/release.js';

/**
 * Checks the entry that was just applied. The cost is proportional to its changes.
 * @param before the state before the entry, if known
 */
export function checkEntry(machine: StateMachine, { meta, changes }: ApplyResult, before?: StateMachineMeta): void {
  const parts = machine['parts'];
  assert(!parts.keys.changed, 'an entry commits its last revision');
  assert(meta.compactedRevision <= meta.revision, 'only existing revisions are compacted');
  assert(parts.touchedWithCopies.size === 0, 'no service is left to the next entry');
  assert(
    meta.level < replaySince.sweptRecovery || parts.touchedWithSuspects.size === 0,
    'no hold is left to the next entry',
  );
  for (const field of ['revision', 'compactedRevision', 'clock', 'level'] as const)
    assert(!before || meta[field] >= before[field], `the ${field} never decreases`);
  let last = before?.revision ?? 0;
  for (const { revision, changes: ofRevision } of changes) {
    assert(revision > last && revision <= meta.revision, 'revisions are committed in order');
    last = revision;
    for (const [sub, { current }] of ofRevision.entries())
      assert(current.modRevision === revision && current.sub === sub, 'a change has its place in its revision');
  }
}

/** Recounts the derived tables from the keys. The cost is proportional to the size of the state. */
export function checkTables(machine: StateMachine): void {
  const parts = machine['parts'];
  const live: Key[] = [];
  parts.keys.index.scan('' as Key, ABOVE_ALL_KEYS, (key, entry) => {
    assert(entry.modRevision <= machine.revision, 'no key is from a future revision');
    if (entry.live) live.push(key);
    return true;
  });
  assert(parts.keys.index.live === live.length, 'the live keys are counted');
  checkLeases(parts, live);
  checkServices(parts, live);
  checkDocuments(parts, live);
  checkReleases(parts);
}

function checkLeases({ keys, leases }: Parts, live: readonly Key[]): void {
  let leased = 0;
  for (const key of live) {
    const id = keys.index.get(key)?.lease ?? NO_LEASE;
    if (id === NO_LEASE) continue;
    assert(leases.get(id)?.keys.has(key), `the lease of ${key} exists and lists it`);
    leased++;
  }
  const all = [...leases.all];
  const listed = all.reduce((sum, lease) => sum + lease.keys.size, 0);
  assert(listed === leased && leases.keys === leased, 'leases list only the keys that are attached to them');
  const earliest = all.reduce((min, { deadline }) => Math.min(min, deadline), Infinity);
  assert((leases.next?.deadline ?? Infinity) === earliest, 'the earliest lease expires next');
}

function checkServices({ services }: Parts, live: readonly Key[]): void {
  const instances = live.filter((key) => key.startsWith(REGISTRY_ROOT));
  assert(services.listed === instances.length, 'the instances are counted');
  const counts = new Map<string, number>();
  for (const name of instances.map((key) => serviceOf(key, REGISTRY_ROOT.length)))
    counts.set(name, (counts.get(name) ?? 0) + 1);
  for (const [name, count] of counts) {
    const state = services.get(name);
    assert(state?.listed === count, `the instances of ${name} are counted`);
    const held = [...state.holds.values()].reduce((sum, each) => sum + each, 0);
    assert(state.suspects === held && state.alive >= 0, `the suspect instances of ${name} are counted`);
  }
}

function checkDocuments({ keys, documents }: Parts, live: readonly Key[]): void {
  let versions = 0;
  for (const { namespace, key } of documents.names()) {
    const name = `${namespace}/${key}`;
    const kept = documents.keptVersions(namespace, key);
    const stable = documents.stableVersion(namespace, key);
    versions += kept.length;
    assert(kept.at(-1) === documents.lastVersion(namespace, key), `the newest version of ${name} is kept`);
    assert(
      kept.every((version) => documents.revisionOf(namespace, key, version) > 0),
      `the kept versions of ${name} have records`,
    );
    assert(
      documents.unstableVersions(namespace, key).every((version) => kept.includes(version) && version !== stable),
      `the unstable versions of ${name} are kept, and are not the stable one`,
    );
    assert(!keys.index.get(configKey(namespace, key))?.live || kept.includes(stable), `${name} has its stable version`);
  }
  assert(versions === live.filter((key) => key.startsWith(HISTORY_ROOT)).length, 'every history record is kept');
}

function checkReleases({ releases, documents }: Parts): void {
  for (const { namespace, id, movedAt, versions } of releases.open()) {
    const stored = releases.get(namespace, id);
    assert(stored && isOpen(stored) && stored.movedAt === movedAt, `open release ${id} matches its record`);
    for (const { key, base } of versions) {
      assert(releases.openReleaseOf(namespace, key)?.id === id, `release ${id} has the newest version of ${key}`);
      assert(documents.stableVersion(namespace, key) === base, `release ${id} is based on the stable ${key}`);
    }
  }
}
