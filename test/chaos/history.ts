/**
 * The history of a chaos run, stored as one JSON Lines file per list. It is the validators' only input. Times are
 * milliseconds on a single clock.
 */

import { once } from 'node:events';
import { createReadStream, createWriteStream, type WriteStream } from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline';
import type { RawCall, RawFinal, RawWatched } from './etcd-history.js';
import type { LockHold, RegisterCall } from './protocol-history.js';

/** One version of a document. */
export interface Version {
  readonly key: string;
  readonly version: number;
  readonly revision: number;
  /** Empty for a deletion. Otherwise unique within a run, except for rollbacks. */
  readonly value: string;
  readonly deleted: boolean;
  /** The marker of the rollback that created this version. */
  readonly rollback?: string;
}

export interface Change {
  readonly key: string;
  /** Absent for a deletion. */
  readonly value?: string;
  readonly ifVersion?: number;
}

/** A condition on a document that the request does not change. Version 0 means that it must not exist. */
export interface Precondition {
  readonly key: string;
  readonly version: number;
}

export interface Rollback {
  readonly kind: 'rollback';
  readonly key: string;
  readonly toVersion: number;
  readonly ifVersion?: number;
  /** A marker that is unique within a run. */
  readonly mark: string;
}

export type Request =
  | { readonly kind: 'get'; readonly key: string; readonly serializable: boolean; readonly minRevision?: number }
  | { readonly kind: 'put'; readonly key: string; readonly value: string; readonly ifVersion?: number }
  | { readonly kind: 'delete'; readonly key: string; readonly ifVersion?: number }
  | { readonly kind: 'publish'; readonly changes: readonly Change[]; readonly preconditions?: readonly Precondition[] }
  | Rollback
  | { readonly kind: 'list'; readonly prefix: string }
  | { readonly kind: 'register'; readonly service: string; readonly id: string; readonly ttlMs: number }
  | { readonly kind: 'deregister'; readonly service: string; readonly id: string; readonly lease: string }
  | { readonly kind: 'status'; readonly service: string; readonly id: string; readonly status: string }
  | { readonly kind: 'drain'; readonly service: string; readonly id: string }
  | { readonly kind: 'instances'; readonly service: string }
  | { readonly kind: 'compact' }
  | { readonly kind: 'transfer' };

/** The response to a successful request. */
export interface Answer {
  /** New versions, in the order of the changes. */
  readonly versions?: readonly number[];
  readonly revision?: number;
  /** The result of a list, or of a get, which has at most one. */
  readonly documents?: readonly Version[];
  readonly lease?: string;
  readonly ids?: readonly string[];
  /** This and the following fields are the result of a drain. */
  readonly subscribers?: number;
  readonly acknowledged?: number;
  readonly missing?: readonly string[];
  readonly silentMembers?: readonly string[];
}

export interface Call {
  readonly caller: string;
  readonly begin: number;
  readonly end: number;
  readonly request: Request;
  /**
   * - ok: `answer` is set.
   * - refused: nothing changed; see `reason`.
   * - unknown: a write may take effect at any time or never.
   */
  readonly outcome: 'ok' | 'refused' | 'unknown';
  readonly reason?: string;
  readonly answer?: Answer;
}

/** One event from a document watch. */
export interface Watched {
  readonly watcher: string;
  /** Set if this is the first event of a new watch that resumed after this revision. */
  readonly resumedAfter?: number;
  readonly at: number;
  /** `end` marks a watch that was closed before the end of the run. */
  readonly kind: 'snapshot' | 'changes' | 'progress' | 'end';
  readonly revision: number;
  readonly resync: boolean;
  readonly conflated: boolean;
  readonly items: readonly Version[];
}

/** An instance as reported by a registry watch. */
export interface InstanceState {
  readonly id: string;
  readonly lease: string;
  readonly status: string;
  /** The revision of the instance's last change. */
  readonly revision: number;
}

/** One event from a registry watch. */
export interface WatchedRegistry {
  readonly watcher: string;
  readonly kind: 'snapshot' | 'changes' | 'progress';
  readonly revision: number;
  readonly resync: boolean;
  readonly conflated: boolean;
  readonly updated: readonly InstanceState[];
  /** Instance IDs. */
  readonly removed: readonly string[];
}

/** An instance's appearance or removal, as seen by a registry watch. */
export interface Sighting {
  readonly watcher: string;
  readonly at: number;
  readonly id: string;
  readonly lease: string;
  readonly kind: 'there' | 'gone';
}

/** A consumer's view of a service, recorded after each change. */
export interface Look {
  readonly consumer: string;
  readonly service: string;
  readonly at: number;
  readonly instances: readonly {
    readonly id: string;
    readonly status: string;
    readonly health: string;
    readonly revision: number;
  }[];
  /** Whether this is the consumer's last record before it stopped. */
  readonly ended: boolean;
}

/** A mass failure of instances. `held` says whether self-preservation started before they came back. */
export interface Cut {
  readonly begin: number;
  readonly end: number;
  readonly held: boolean;
}

/** A state change of a registration that the client keeps alive. */
export interface Kept {
  readonly id: string;
  readonly at: number;
  readonly state: string;
}

/** The time from a call of `lock()` resolving until its signal aborts. */
export interface FencedHold {
  readonly lock: string;
  readonly holder: string;
  readonly token: number;
  readonly begin: number;
  readonly end: number;
  /** False if the holder released the lock. */
  readonly isLost: boolean;
}

export interface Fault {
  readonly kind: string;
  readonly victim: string;
  readonly begin: number;
  /** When the fault was repaired: processes restarted and links open. */
  readonly healed: number;
  /** When the cluster had recovered. */
  readonly end: number;
}

/** A completed membership change. */
export interface MemberChange {
  readonly kind: 'added' | 'removed' | 'replaced';
  readonly member: string;
  /** The member's state and any concurrent fault, as text. */
  readonly how: string;
  readonly begin: number;
  readonly end: number;
}

/** A member's state at the end of the run. */
export interface FinalState {
  readonly member: string;
  readonly index: number;
  readonly hash: string;
}

export interface History {
  readonly calls: Call[];
  readonly watched: Watched[];
  readonly watchedRegistry: WatchedRegistry[];
  readonly sightings: Sighting[];
  readonly kept: Kept[];
  readonly looks: Look[];
  readonly cuts: Cut[];
  readonly faults: Fault[];
  readonly memberChanges: MemberChange[];
  /** All versions of all documents, read at the end of the run. */
  readonly versions: Version[];
  readonly finals: FinalState[];
  readonly etcdCalls: RawCall[];
  readonly etcdWatched: RawWatched[];
  /** All raw keys, read at the end of the run. */
  readonly etcdFinals: RawFinal[];
  readonly registerCalls: RegisterCall[];
  readonly lockHolds: LockHold[];
  readonly fencedHolds: FencedHold[];
}
export type ListName = keyof History;

export function emptyHistory(): History {
  return {
    calls: [],
    watched: [],
    watchedRegistry: [],
    sightings: [],
    kept: [],
    looks: [],
    cuts: [],
    faults: [],
    memberChanges: [],
    versions: [],
    finals: [],
    etcdCalls: [],
    etcdWatched: [],
    etcdFinals: [],
    registerCalls: [],
    lockHolds: [],
    fencedHolds: [],
  };
}

const names = Object.keys(emptyHistory()) as readonly ListName[];

/** Writes the files of a history. */
export class Recorder {
  private readonly streams: ReadonlyMap<ListName, WriteStream>;

  constructor(directory: string) {
    this.streams = new Map(names.map((name) => [name, createWriteStream(fileOf(directory, name))]));
  }

  add<Name extends ListName>(name: Name, line: History[Name][number]): void {
    this.streams.get(name)?.write(`${JSON.stringify(line)}\n`);
  }

  async close(): Promise<void> {
    for (const stream of this.streams.values()) {
      stream.end();
      await once(stream, 'close');
    }
  }
}

/** Reads the files of a history. */
export async function readHistory(directory: string): Promise<History> {
  const history = emptyHistory();
  for (const name of names) {
    const lines: unknown[] = history[name];
    for await (const line of createInterface({ input: createReadStream(fileOf(directory, name)) }))
      lines.push(JSON.parse(line));
  }
  return history;
}

function fileOf(directory: string, name: ListName): string {
  return path.join(directory, `${name}.jsonl`);
}
