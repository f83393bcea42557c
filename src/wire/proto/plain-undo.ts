/** The plan of an undo, as the client library and the HTTP API return it. */
import type { UndoResponse } from './gen/quorate.js';

/** One thing that an undo changes, or cannot change. */
export interface UndoStep {
  readonly kind: 'document' | 'release' | 'settings' | 'status' | 'weight' | 'schema' | 'policy';
  readonly namespace: string;
  /** The document's key, the service's name or the pattern. For a release, one of its documents. */
  readonly name: string;
  readonly instance?: string | undefined;
  readonly release?: number | undefined;
  /** With `merge`, the document changes because one of its layers does. */
  readonly action: 'restore' | 'recreate' | 'delete' | 'merge' | 'abort' | 'none';
  /** The document's current version and the one that it returns to. Each is absent if the document does not exist. */
  readonly fromVersion?: number | undefined;
  readonly toVersion?: number | undefined;
  readonly summary: string;
  /** Why the step is impossible. */
  readonly blocked?: string | undefined;
  /** The later change that the step would discard too. */
  readonly changedSince?: string | undefined;
  /** The directory that manages this with `quorate apply`. Make the undo there too. */
  readonly directory?: string | undefined;
  readonly warnings: readonly string[];
  /** Set if it was rolled back or undone within the last hour. It says by whom. */
  readonly recentRollback?: string | undefined;
  /** For a schema: its current text and the one that it returns to. Each is absent if there is none. */
  readonly fromText?: string | undefined;
  readonly toText?: string | undefined;
  /** True if the document's new value is a new merge of its layers, and not the value of `toVersion`. */
  readonly remerged?: boolean | undefined;
  /** That value. Set only in a dry run, until the values of the plan total 1 MiB. */
  readonly mergedText?: string | undefined;
}

/** An entry of the timeline that an undo leaves in effect. */
export interface LeftEntry {
  readonly id: number;
  readonly summary: string;
  /** False if nobody can undo it. */
  readonly undoable: boolean;
  /** The command that undoes it, or why there is none. */
  readonly remedy: string;
}

/** The steps of an undo, whether applied or only previewed. */
export interface UndoPlan {
  readonly revision: number;
  /** False for a dry run, and if there was nothing to do. */
  readonly applied: boolean;
  readonly steps: readonly UndoStep[];
  readonly warnings: readonly string[];
  /** The number of revisions that the steps take. With one, the undo is atomic. */
  readonly revisions: number;
  /** Identifies the steps, for `ifPlan`. */
  readonly token: string;
  /** The time that `to` stands for, in Unix milliseconds. */
  readonly toMs?: number | undefined;
  /** The entries that stay in effect, newest first: the rest of the entry's group, or those since `to`. */
  readonly left?: readonly LeftEntry[] | undefined;
  /** The number of such entries that `left` has no room for. */
  readonly moreLeft?: number | undefined;
  /** The number of other entries of the same change that can be undone. The steps include them only with `whole`. */
  readonly restOfChange?: number | undefined;
}

export function plainUndo(response: UndoResponse): UndoPlan {
  const { header, applied, steps, warnings, revisions, token, toMs, moreLeft, restOfChange } = response;
  const left = response.left.map(({ id, summary, undoable, remedy }) => ({ id, summary, undoable, remedy }));
  return {
    revision: header?.revision ?? 0,
    applied,
    steps: steps.map(plainStep),
    warnings,
    revisions,
    token,
    toMs,
    left,
    moreLeft,
    restOfChange,
  };
}

function plainStep(step: UndoResponse['steps'][number]): UndoStep {
  return {
    kind: step.kind as UndoStep['kind'],
    namespace: step.namespace,
    name: step.name,
    instance: step.instance || undefined,
    release: step.release || undefined,
    action: step.action as UndoStep['action'],
    fromVersion: step.fromVersion || undefined,
    toVersion: step.toVersion || undefined,
    summary: step.summary,
    blocked: step.blocked || undefined,
    changedSince: step.changedSince || undefined,
    directory: step.directory || undefined,
    warnings: step.warnings,
    recentRollback: step.recentRollback || undefined,
    fromText: step.fromText || undefined,
    toText: step.toText || undefined,
    remerged: step.remerged || undefined,
    mergedText: step.mergedText,
  };
}
