/** The Watch RPC of `quorate.v1.LockService`. */
import type { LeaseId } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { checkLease } from '../../../core/model/validate.js';
import type { RequestHandle } from '../../../replica/types.js';
import type { Watcher } from '../../../replica/watch/types.js';
import { headerOf } from '../../../server/call/header.js';
import type { Running } from '../../../server/call/message-stream.js';
import type { StreamingCall } from '../../../server/call/streaming-call.js';
import {
  type IdleListener,
  leaderContactAgeOf,
  progressClock,
  progressIntervalOf,
} from '../../../server/grpc/watch-progress.js';
import { LockState } from '../../../wire/proto/gen/quorate/v1/LockState.js';
import { type ProgressIn, type WatchLockRequest, WatchLockResponse } from '../../../wire/proto/gen/quorate.js';
import { LockQueue } from './queue.js';

export function watchLock(request: WatchLockRequest, call: StreamingCall): Running {
  const queue = new LockQueue(request.name);
  const lease = checkLease(request.lease);
  call.require(queue.permission);
  call.countAsWatch();
  return new LockWatch(call, queue, lease, progressIntervalOf(request.progressMs));
}

/** Watches only its own key and the one just ahead, so that a handover wakes one waiter. */
class LockWatch implements Running, IdleListener {
  private state: LockState = LockState.LOCK_STATE_UNSPECIFIED;
  private readonly barrier: RequestHandle;
  private watcher: Watcher | undefined;
  private isWritable = true;

  constructor(
    private readonly call: StreamingCall,
    private readonly queue: LockQueue,
    private readonly lease: LeaseId,
    readonly progressMs: number,
  ) {
    call.onDrain(() => {
      this.isWritable = true;
    });
    this.barrier = call.readBarrier(performance.now() + limits.watchBarrierMs, (error) =>
      error ? call.fail(error) : this.update(),
    );
  }

  get connection(): object {
    return this.call.connectionKey;
  }

  get leaderContactAgeMs(): number {
    return leaderContactAgeOf(this.call);
  }

  onIdle(leaderContactAgeMs: number): void {
    if (this.isWritable) this.call.attempt(() => this.send({ leaderContactAgeMs }));
  }

  cancel(): void {
    this.barrier.cancel();
    this.watcher?.cancel();
    progressClock.remove(this);
  }

  /** Reads the current state instead of the changes, because a later revision may have ended this lease too. */
  private update(): void {
    const { call, queue, lease } = this;
    call.attempt(() => {
      this.watcher?.cancel();
      call.caller.check();
      const { state, ahead } = queue.positionOf(call.machine, lease);
      if (state !== this.state) {
        this.state = state;
        this.send();
      }
      if (state === LockState.LOCK_STATE_ENDED) {
        progressClock.remove(this);
        call.end();
        return;
      }
      const ranges = [queue.keyOf(lease), ...(ahead ? [ahead] : [])].map((key) => ({ key, end: undefined }));
      this.watcher = call.watch(ranges, call.revision, {
        onChanges: () => {
          this.update();
          return true;
        },
        onCompacted: () => this.update(),
      });
    });
  }

  private send(progress?: ProgressIn): void {
    const { call, state } = this;
    progressClock.touch(this);
    const header = headerOf(call.replica, call.revision);
    this.isWritable = call.write(WatchLockResponse.encode({ header, state, progress }));
  }
}
