/** Finds the releases, scheduled changes and locks that a restore brings back, although they may have ended since. */
import { type Key, keyBytes, NO_LEASE } from '../../base/ids.js';
import { isReserved } from '../../core/machine/kv/reserved.js';
import { lockRoot } from '../../core/model/consul-keys.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { isScheduled, parseProposal, proposalIdOf } from '../../core/model/proposal.js';
import { isOpen, parseRelease, RELEASE_ROOT } from '../../core/model/releases/release.js';
import type { SnapshotRecord } from '../../storage/store.js';

export interface RevivedRelease {
  readonly namespace: string;
  readonly id: number;
  readonly keys: readonly string[];
}

export interface RevivedProposal {
  readonly namespace: string;
  readonly id: number;
  readonly keys: readonly string[];
  readonly author: string;
  readonly atMs: number;
}

export interface RevivedLock {
  /** `lease` stands for any other key that is attached to a lease, which a program may use as a lock. */
  readonly kind: 'consul' | 'etcd' | 'zookeeper' | 'lease';
  readonly name: string;
}

export interface Revived {
  /** The open releases, which the cluster pauses when it starts. */
  readonly releases: readonly RevivedRelease[];
  /** The scheduled changes, which the cluster holds when it starts. */
  readonly proposals: readonly RevivedProposal[];
  readonly locks: readonly RevivedLock[];
}

export class RevivedSurvey {
  private readonly releases = new Map<Key, RevivedRelease>();
  private readonly proposals = new Map<Key, RevivedProposal>();
  private readonly locks = new Map<Key, RevivedLock>();

  /** Key versions must arrive in revision order. */
  add(record: SnapshotRecord): void {
    if (record.kind !== 'version') return;
    const { version } = record;
    const { key } = version;
    this.releases.delete(key);
    this.proposals.delete(key);
    this.locks.delete(key);
    if (version.deleted) return;
    const release = key.startsWith(RELEASE_ROOT) ? parseRelease(version.value) : undefined;
    if (release && isOpen(release))
      this.releases.set(key, { namespace: release.namespace, id: release.id, keys: release.versions.map(keyOf) });
    const proposal = proposalIdOf(key) === undefined ? undefined : parseProposal(version.value);
    if (proposal && isScheduled(proposal)) {
      const { namespace, id, changes, author, terms } = proposal;
      this.proposals.set(key, {
        namespace,
        id,
        keys: changes.filter(({ derived }) => !derived).map(keyOf),
        author,
        atMs: terms.atMs,
      });
    }
    const lock = lockOf(version);
    if (lock) this.locks.set(key, lock);
  }

  get result(): Revived {
    // A lock has a key for each waiter, and a Consul lock may have its entry on the session's lease too.
    const byName = new Map<string, RevivedLock>();
    for (const lock of this.locks.values())
      if (lock.kind !== 'lease' || !byName.has(lock.name)) byName.set(lock.name, lock);
    return {
      releases: [...this.releases.values()].sort((a, b) => a.id - b.id),
      proposals: [...this.proposals.values()].sort((a, b) => a.id - b.id),
      locks: [...byName.values()].sort((a, b) => (a.name < b.name ? -1 : 1)),
    };
  }
}

function keyOf({ key }: { readonly key: string }): string {
  return key;
}

/** Recognizes locks and elections by the key names that each protocol's recipes use. */
function lockOf({ key, lease }: KeyVersion): RevivedLock | undefined {
  if (lease === NO_LEASE || (isReserved(key) && !key.startsWith(lockRoot))) return undefined;
  const name = keyBytes(key).toString();
  if (key.startsWith(lockRoot)) return { kind: 'consul', name: name.slice(lockRoot.length) };
  const parent = name.slice(0, Math.max(1, name.lastIndexOf('/')));
  if (name.endsWith(`/${lease}`)) return { kind: 'etcd', name: parent };
  return /^\/.*\d{10}$/.test(name) ? { kind: 'zookeeper', name: parent } : { kind: 'lease', name };
}
