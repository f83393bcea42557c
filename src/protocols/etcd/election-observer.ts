import type { Key, Revision } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { prefixRange } from '../../base/ranges.js';
import { retainableVersion } from '../../core/machine/kv/values.js';
import type { KeyChange } from '../../core/machine/types.js';
import { need } from '../../core/model/grant.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import type { Watcher, WatchSink } from '../../replica/watch/types.js';
import type { Running } from '../../server/call/message-stream.js';
import type { StreamingCall } from '../../server/call/streaming-call.js';
import { LeaderResponse } from '../../wire/proto/gen/etcd.js';
import { keyValueOf } from './key-value.js';
import { clientError, firstOf, Steps } from './lock-steps.js';

/** Implements Election.Observe: streams the current leader and its proclaimed value until the stream closes. */
export class Observer implements Running {
  private readonly steps: Steps;
  private full = false;
  private ended = false;
  private watcher: Watcher | undefined;
  /** Resolves the current wait, either for the stream to drain or for the leader's key to be deleted. */
  private wake: () => void = () => {};

  /** @param leaderWatch the require-leader monitor, which is canceled with the stream */
  constructor(
    private readonly call: StreamingCall,
    private readonly prefix: Key,
    private readonly leaderWatch: Running,
  ) {
    this.steps = new Steps(call);
    call.onDrain(() => {
      this.full = false;
      if (this.watcher) this.watcher.resume();
      else this.wake();
    });
  }

  start(): void {
    void this.observe().catch((thrown: unknown) => {
      if (!this.ended) this.call.fail(clientError(thrown));
    });
  }

  cancel(): void {
    this.ended = true;
    this.leaderWatch.cancel();
    this.steps.cancel();
    this.watcher?.cancel();
    this.wake();
  }

  private async observe(): Promise<void> {
    while (!this.ended) {
      // Each read barrier gets a fresh timeout, however long the stream has been open.
      await this.steps.upToDate(performance.now() + limits.etcdWaitMs);
      const { revision } = this.call;
      const [first] = this.steps.find(firstOf(this.prefix, 'ascend'));
      if (first) await this.follow(first, revision);
      else await this.firstPut(revision);
    }
  }

  /** With no current leader, waits for the first candidate to put a key and then follows it. */
  private async firstPut(after: Revision): Promise<void> {
    let put: KeyVersion | undefined;
    await this.steps.until(prefixRange(this.prefix), after, (version) => {
      if (!version.deleted) put ??= retainableVersion(version);
      return put !== undefined;
    });
    if (put) await this.follow(put, put.modRevision);
  }

  /** Streams a leader's proclaimed values until its key is deleted. */
  private async follow(leader: KeyVersion, revision: Revision): Promise<void> {
    this.send(leader, revision);
    if (this.full) await this.wait();
    if (this.ended) return;
    await new Promise<void>((resolve) => {
      this.wake = resolve;
      const sink: WatchSink = {
        onChanges: (at, changes) => this.onChanges(at, changes),
        onCompacted: () => resolve(),
      };
      this.watcher = this.call.watch([{ key: leader.key, end: undefined }], revision, sink);
    });
    this.watcher?.cancel();
    this.watcher = undefined;
    if (this.full) await this.wait();
  }

  private onChanges(revision: Revision, changes: readonly KeyChange[]): boolean {
    for (const { current } of changes) {
      if (!current.deleted) this.send(current, revision);
      else {
        // The election leader's key was deleted, so stop following it. Even if it is recreated, the next leader is the
        // oldest remaining key.
        this.watcher?.cancel();
        this.wake();
        return true;
      }
    }
    return !this.full;
  }

  private send(leader: KeyVersion, revision: Revision): void {
    // Recheck the read permission for each leader key. The election name "" also covers Quorate's reserved keys, and
    // the observer may have lost the admin permission that they require.
    const denial = this.call.caller.denialOf([need.keys('read', leader.key)]);
    if (denial) this.call.fail(clientError(denial));
    const message = LeaderResponse.encode({ header: this.steps.headerAt(revision), kv: keyValueOf(leader) });
    if (!this.ended && !this.call.write(message)) this.full = true;
  }

  private wait(): Promise<void> {
    return new Promise((resolve) => {
      this.wake = resolve;
    });
  }
}
