/** Decides what each selected document returns to. */
import { StepMeter, type Steps } from '../../base/async/steps.js';
import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { notRestorable } from '../../core/machine/config/rollback.js';
import { asError } from '../../core/machine/failure.js';
import { currentVersion } from '../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { type ChangeEntry, keysOfEntry } from '../../core/model/change-entry.js';
import { type ConfigVersion, type DocumentName, fullName, purgedKey } from '../../core/model/config-keys.js';
import type { Release } from '../../core/model/releases/release.js';
import type { UndoStep } from '../../wire/proto/plain-undo.js';
import type { Access } from '../call/access.js';
import { type Earlier, hasSameOwnContent, stateAt, stateBefore, versionShownAt } from './history.js';

/** A document that differs from its earlier state. It holds no content, because there can be thousands. */
export interface Target extends DocumentName {
  /** With `merge`, only the document's layers have changed. With `none`, the earlier state is lost. */
  readonly action: Exclude<UndoStep['action'], 'abort'>;
  /** The current version, or 0 if the document does not exist. */
  readonly from: number;
  /** See ConfigChange.restores. */
  readonly restores: number;
  readonly bytes: number;
  /** The layers of the earlier version. */
  readonly layers: readonly (DocumentName & { readonly version: number })[];
  readonly blocked?: string | undefined;
  readonly changedSince?: string | undefined;
}

/** An open release to abort, with the selected document that is in it. */
export interface Abort {
  readonly release: Release;
  readonly key: string;
  readonly changedSince?: string | undefined;
}

export interface Targets {
  readonly documents: readonly Target[];
  readonly aborts: readonly Abort[];
  readonly warnings: readonly string[];
}

export const noTargets: Targets = { documents: [], aborts: [], warnings: [] };

/** A document or release that is in both keeps the first one's target. */
export function joinTargets(first: Targets, second: Targets): Targets {
  const names = new Set(first.documents.map(fullName));
  const releases = new Set(first.aborts.map(({ release }) => release.id));
  return {
    documents: [...first.documents, ...second.documents.filter((each) => !names.has(fullName(each)))],
    aborts: [...first.aborts, ...second.aborts.filter(({ release }) => !releases.has(release.id))],
    warnings: [...first.warnings, ...second.warnings],
  };
}

/** Returns undefined if the document is already in the earlier state. */
export function targetOf(
  machine: StateMachine,
  { namespace, key }: DocumentName,
  earlier: Earlier,
): Target | undefined {
  const stable = machine.config(namespace, key);
  const base = { namespace, key, from: stable?.version ?? 0, restores: 0, bytes: 0, layers: [] };
  if (earlier === 'pruned') return { ...base, action: 'none', blocked: 'the version to restore is no longer retained' };
  if (earlier === 'none') return stable && { ...base, action: 'delete' };
  const restores = earlier.version;
  if (earlier.deleted) return stable && { ...base, action: 'delete', restores };
  if (earlier.forgotten) return { ...base, action: 'none', blocked: `version ${restores} was redacted` };
  const restored = { ...base, restores, bytes: bytesOf(earlier), layers: earlier.source?.layers ?? [] };
  if (!stable) return { ...restored, action: 'recreate' };
  if (!hasSameOwnContent(stable, earlier)) return { ...restored, action: 'restore' };
  return stable.source && stable.sha256 !== earlier.sha256 ? { ...restored, action: 'merge' } : undefined;
}

export function bytesOf({ value, contentType, source }: ConfigVersion): number {
  return value.length + contentType.length * 3 + (source ? Buffer.byteLength(JSON.stringify(source)) : 0);
}

/**
 * Undoes a document's last change, which is its open release if it has one.
 * @throws QuorateError CONFIG_NOT_FOUND, VERSION_NOT_FOUND
 */
export function targetsOfLastChange(machine: StateMachine, name: DocumentName): Targets {
  const { namespace, key } = name;
  const release = machine.releases.openReleaseOf(namespace, key);
  if (release) return { ...noTargets, aborts: [{ release, key }] };
  const stable = machine.stableConfig(namespace, key);
  if (!stable) throw new QuorateError('CONFIG_NOT_FOUND', `document ${fullName(name)} not found`, { namespace, key });
  // Publishing the same content again, as a sync job may, is no change.
  for (
    let earlier = stateBefore(machine, name, stable.version);
    ;
    earlier = stateBefore(machine, name, earlier.version)
  ) {
    if (typeof earlier === 'string' || earlier.deleted) {
      const message = `${fullName(name)} has no previous version with other content; "quorate config history" lists its versions`;
      throw new QuorateError('VERSION_NOT_FOUND', message, { namespace, key });
    }
    const target = targetOf(machine, name, earlier);
    if (target) return { ...noTargets, documents: [target] };
  }
}

/** @throws QuorateError VERSION_NOT_FOUND */
export function targetsOfVersion(machine: StateMachine, name: DocumentName, version: number): Targets {
  const earlier = machine.configVersion(name.namespace, name.key, version);
  if (!earlier || earlier.deleted) throw asError(notRestorable(name, version, earlier));
  const target = targetOf(machine, name, earlier);
  return { documents: target ? [target] : [], aborts: laterReleases(machine, [name]), warnings: [] };
}

/** Returns the open releases of documents, as changes that the caller may not know of. */
export function laterReleases({ releases }: StateMachine, names: readonly DocumentName[]): Abort[] {
  const found = new Map<number, Abort>();
  for (const { namespace, key } of names) {
    const release = releases.openReleaseOf(namespace, key);
    if (release) found.set(release.id, { release, key, changedSince: 'the release is in progress' });
  }
  return [...found.values()];
}

/** One document if `key` is set, and otherwise those with the prefix. */
export interface Selection extends DocumentName {
  readonly prefix: string;
}

export function selects({ namespace, key, prefix }: Selection, name: DocumentName): boolean {
  return name.namespace === namespace && (key === '' ? name.key.startsWith(prefix) : name.key === key);
}

/** Returns true if the entry is about a selected document. */
export function covers(selection: Selection, entry: ChangeEntry): boolean {
  return keysOfEntry(entry).some((key) => selects(selection, { namespace: entry.namespace, key }));
}

/** @throws QuorateError TOO_MANY_CHANGES */
export function* targetsAt(call: Access, selection: Selection, atMs: number): Steps<Targets> {
  const { namespace } = selection;
  const meter = new StepMeter();
  const documents: Target[] = [];
  const aborts = new Map<number, Abort>();
  const warnings = new Set<string>();
  let hasHistory = false;
  /** A revision that is known to precede the time. */
  let revisionBefore = 0;
  for (const name of call.machine.documents.names()) {
    if (meter.add(0)) yield;
    if (!selects(selection, name)) continue;
    hasHistory = true;
    const shown = selection.key === '' ? undefined : yield* versionShownAt(call.machine, name, atMs, meter);
    const earlier = shown ?? (yield* stateAt(call.machine, name, atMs, meter));
    if (typeof earlier !== 'string') revisionBefore = Math.max(revisionBefore, earlier.revision);
    const target = targetOf(call.machine, name, earlier);
    if (target && documents.push(target) > limits.documentsPerUndo)
      throw new QuorateError(
        'TOO_MANY_CHANGES',
        `more than ${limits.documentsPerUndo} documents have changed since then; roll back one prefix at a time`,
      );
    const release = call.machine.releases.openReleaseOf(namespace, name.key);
    if (release && (target || release.beganAtMs > atMs)) aborts.set(release.id, { release, key: name.key });
    else if (release)
      warnings.add(`release ${release.id} started earlier and continues; "quorate config abort" ends it`);
  }
  if ((currentVersion(call.machine, purgedKey(namespace))?.modRevision ?? 0) > revisionBefore)
    warnings.add(`deleted documents of ${namespace} may have been purged since then, and those cannot be restored`);
  else if (!hasHistory)
    throw new QuorateError(
      'CONFIG_NOT_FOUND',
      `no document in ${namespace} matches, not even a deleted one; a prefix ends with /`,
      {
        namespace,
      },
    );
  documents.sort((a, b) => (a.key < b.key ? -1 : 1));
  return {
    documents,
    aborts: [...aborts.values()].sort((a, b) => a.release.id - b.release.id),
    warnings: [...warnings],
  };
}
