/** One poll of a process: records its reports, and responds once there is an update. */
import { QuorateError } from '../../../../base/errors.js';
import { limits } from '../../../../base/limits.js';
import { fallbackRead, staleRead } from '../../../../server/call/call.js';
import type { SharedJobs } from '../../../../server/call/shared-jobs.js';
import type { UnaryCall } from '../../../../server/call/unary-call.js';
import { LongPoll } from '../../../../server/http/long-poll.js';
import type { InstanceList } from './followed-services.js';
import type { OpenPoll, Process } from './process.js';
import { type PollInput, selectionOf } from './selection.js';
import type { ServiceSubscription } from './service-subscription.js';
import { isFailureTag, Updates } from './updates.js';

/** Bounds the work of one read. The next poll gets the rest. */
const listsPerPoll = 64;
/** A member that has not heard from a leader for this long may be missing changes. */
const cutOffMs = 3_000;

export class Poll extends LongPoll<UnaryCall<Updates>> implements OpenPoll {
  private readonly updates = new Updates();
  private readonly startedAt = performance.now();
  private endsAt: number;
  private isWaiting = false;

  constructor(
    call: UnaryCall<Updates>,
    private readonly process: Process,
    private readonly input: PollInput,
    private readonly jobs: SharedJobs<InstanceList>,
  ) {
    super(call);
    this.endsAt = this.startedAt + (input.waitMs ?? 0);
  }

  run(): void {
    const { call, process, input } = this;
    call.onEnd = (isAbandoned) => process.detach(this, isAbandoned || input.leaving === true);
    const { documents = [], services = [] } = input;
    // A name that was denied may be allowed now.
    if ([...documents, ...services].some(({ tag }) => isFailureTag(tag)))
      call.onPermissionsChanged = () => this.stopWaiting();
    process.attach(this);
    // An idle poll needs no read barrier, which would cost more than all the rest.
    const isLocal = input.leaving || (process.isContinuedBy(input) && !this.isCutOff);
    const level = input.allowStale ? fallbackRead : undefined;
    call.readAt(isLocal ? staleRead : level, () => {
      if (!process.isAttached(this)) return call.reply(this.updates);
      process.report(input, selectionOf(call, input, this.updates));
      if (input.leaving) call.reply(new Updates());
      else this.read();
    });
  }

  override wake(): void {
    if (this.isWaiting) super.wake();
  }

  stopWaiting(): void {
    this.endsAt = 0;
    // The caller may be in the middle of another request, or of a change of permissions.
    setImmediate(() => this.wake());
  }

  protected read(): void {
    const { call, process, updates } = this;
    const isStale = this.noteStaleness();
    if (!process.isAttached(this)) call.reply(updates);
    else if (isStale) this.deliverStale();
    else this.deliver();
  }

  protected unsubscribe(): void {
    this.isWaiting = false;
  }

  private get isCutOff(): boolean {
    return this.call.freshness.staleMs > 0 || this.call.replica.status().leaderContactAgeMs > cutOffMs;
  }

  /** Returns true if the response is stale. It then stays so, because it may hold a stale list already. */
  private noteStaleness(): boolean {
    const { updates } = this;
    if (this.input.allowStale) updates.staleMs = Math.max(updates.staleMs, this.call.freshness.staleMs);
    return updates.staleMs > 0;
  }

  /** Documents are left out: an old version may be one that has since been rolled back. */
  private deliverStale(): void {
    const { call, process, updates, input } = this;
    const hasFresher = (input.services ?? []).filter(
      ({ tag, ageMs }) => tag && !isFailureTag(tag) && ageMs !== undefined && ageMs <= updates.staleMs,
    );
    const skipped = new Set(hasFresher.map(({ name }) => name));
    const due = [...process.services.values()].filter(({ isStale, service }) => isStale && !skipped.has(service.path));
    const endsAt = due.length > listsPerPoll ? 0 : Math.min(this.endsAt, this.startedAt + limits.stalePollMs);
    this.deliverLists(due.slice(0, listsPerPoll), () => {
      if (updates.isEmpty && performance.now() < endsAt) this.waitUntil(endsAt);
      else call.reply(updates);
    });
  }

  private deliver(): void {
    const { call, process, updates } = this;
    let failure: unknown;
    for (const subscription of process.documents.values()) {
      try {
        subscription.deliver(call, updates);
      } catch (thrown) {
        failure = thrown;
      }
    }
    const stale = [...process.services.values()].filter(({ isStale }) => isStale);
    // During a mass start, a response for every new instance would dominate the member's work.
    const intervalMs = Math.min(...stale.map(({ service }) => service.intervalMs));
    const heldUntil = Math.min(this.startedAt + intervalMs, this.endsAt);
    const mayHold = updates.isEmpty && !stale.some(({ isUrgent }) => isUrgent) && performance.now() < heldUntil;
    if (!failure && stale.length > 0 && mayHold) {
      this.waitUntil(heldUntil);
      return;
    }
    if (stale.length > listsPerPoll) this.endsAt = 0;
    // Services that change all the time must not crowd out the others.
    const oldestFirst = stale.sort((a, b) => a.told - b.told).slice(0, listsPerPoll);
    this.deliverLists(oldestFirst, () => this.respondOrWait(failure));
  }

  private deliverLists([next, ...rest]: readonly ServiceSubscription[], done: () => void): void {
    const { call, process, updates } = this;
    if (!next || updates.isFull) done();
    else
      this.jobs.serve(call, next.service.listFor(process.zone), (list) => {
        if (!process.isAttached(this)) return call.reply(updates);
        next.deliver(list, updates);
        this.deliverLists(rest, done);
      });
  }

  /** @param failure why this member cannot serve a document. It makes the process try another member. */
  private respondOrWait(failure: unknown): void {
    const { call, process, updates } = this;
    if (!updates.isEmpty) call.reply(updates);
    else if (failure) throw failure;
    else if (performance.now() < this.endsAt) {
      this.waitUntil(this.endsAt);
      // Something may have changed while a large list was being built.
      if ([...process.documents.values(), ...process.services.values()].some(({ isStale }) => isStale))
        process.onChange();
    } else if (this.isCutOff) throw new QuorateError('NO_QUORUM', 'this member has no leader; try another member');
    else call.reply(updates);
  }

  private waitUntil(time: number): void {
    this.isWaiting = true;
    // Timers can fire a millisecond early, which would cause a second wait.
    this.wait(time - performance.now() + 1);
  }
}
