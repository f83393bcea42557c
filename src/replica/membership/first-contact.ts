/**
 * A member with an empty data directory must not take part in Raft until it knows whether the cluster already exists.
 * If it does, the member may have voted before and lost that record, so it must catch up first
 * (docs/internals/design-decisions.md).
 */
import type { MemberId } from '../../base/ids.js';
import type { Ready } from '../../core/raft/types.js';

export class FirstContact {
  private readonly heard = new Set<MemberId>();
  private isComplete = false;

  /** @param pristine true if this member has no stored vote and no log entries */
  constructor(private pristine: boolean) {}

  /** Records a connection to a peer. Returns true if it shows that this member may have lost data. */
  onConnected(peer: MemberId, clusterExists: boolean): boolean {
    this.heard.add(peer);
    return this.pristine && clusterExists;
  }

  /** Returns true once, when each of these peers has had the chance to expose an empty or outdated data directory. */
  completes(peers: readonly MemberId[]): boolean {
    if (this.isComplete) return false;
    this.isComplete = peers.every((peer) => this.heard.has(peer));
    return this.isComplete;
  }

  onReady(ready: Ready): void {
    if (ready.hardState || ready.entries.length > 0) this.pristine = false;
  }
}
