import { setTimeout as sleep } from 'node:timers/promises';
import type { Reservation } from '../../base/collections/buffer-budget.js';
import type { QuorateError } from '../../base/errors.js';
import { ANONYMOUS } from '../../base/ids.js';
import type { Log } from '../../base/log.js';
import { responseBuffersFull } from '../../base/quotas/limit-errors.js';
import { invalidToken } from '../../core/machine/auth/errors.js';
import { asError } from '../../core/machine/failure.js';
import type { CloseListener, ServerCall } from '../../net/grpc/call.js';
import { withPrincipal } from '../../replica/codec/principal-codec.js';
import { catchingUpError } from '../../replica/membership/recovery-watch.js';
import type { OutcomeCallback, RequestHandle } from '../../replica/types.js';
import type { CommandQueue } from '../../replica/writes/command-queue.js';
import type { Snapshot } from '../../storage/store.js';
import { Access } from './access.js';
import type { Calls } from './calls.js';
import type { Dialect } from './dialect.js';
import type { Step } from './long-work.js';
import type { Input, MessageStream, Running } from './message-stream.js';
import type { OpenCall } from './open-calls.js';
import type { StreamRoom } from './stream-room.js';

/** A MessageStream that can be closed when its RPC ends, after which writes are dropped. */
export interface ClosableStream extends MessageStream {
  close(): void;
}

/** A streaming RPC, from its first message to its final status. */
export class StreamingCall extends Access implements MessageStream, Input, OpenCall, CloseListener {
  readonly endsAtStop = true;
  callIndex = 0;
  private running: Running | undefined;
  private closed = false;
  private stopped = false;
  /** Number of pending promises and delayed rejections that keep input paused. The handler can also pause input, through `paused`. */
  private holds = 0;
  private paused = false;
  /** The size of the snapshot parts that wait for the send queue to drain. */
  private partBytes = 0;

  constructor(
    calls: Calls,
    private readonly dialect: Pick<Dialect, 'waitMs' | 'mapError'>,
    transport: ServerCall,
    private readonly output: ClosableStream,
    private readonly input: Input,
    path: string,
    /** Takes precedence over the credentials in the headers. */
    token?: string,
  ) {
    super(calls, transport, path, dialect.waitMs, token);
  }

  get log(): Log {
    return this.calls.log;
  }

  get over(): boolean {
    return this.closed;
  }

  /** Starts the stream's handler. An exception becomes the RPC's error status. */
  run(start: () => Running): void {
    this.calls.open.add(this);
    this.calls.balancer.clients.add(this.transport.socket);
    this.transport.onClose(this);
    this.attempt(() => {
      this.calls.checkServing(this.path);
      this.retainCall();
      this.caller.admit(this, () => {
        this.running = start();
        this.caller.checkResponse();
      });
    });
  }

  /** Runs `step` when the promise resolves. Input is paused until then. */
  after<T>(promise: Promise<T>, step: (value: T) => void): void {
    this.holdInput();
    promise.then((value) => {
      if (!this.stopped) this.attempt(() => step(value));
      this.releaseInput();
    }, this.fail);
  }

  /** Counts a rejection that does not end the stream. Input is paused for a while if the user has had too many. */
  noteRejection(rejection: QuorateError): void {
    this.calls.meters.rejections.note(rejection);
    if (this.delayRejection(rejection, () => this.releaseInput())) this.holdInput();
  }

  private holdInput(): void {
    if (this.holds++ === 0) this.input.pause();
  }

  private releaseInput(): void {
    if (--this.holds === 0 && !this.paused) this.input.resume();
  }

  /** Ends the stream if the caller no longer has the required permissions. */
  checkPermissions(): void {
    if (!this.running || this.stopped) return;
    this.attempt(() => {
      // If the caller's credentials were unknown when the stream started, this member may only have been lagging.
      // Return a retryable error instead of a denial.
      if (this.caller.mayBeKnownNow && this.caller.denialOf()) throw catchingUpError();
      // The state machine authorizes the commands of a stream, but it knows only their principal, not their session.
      if (this.caller.hasEnded && this.machine.auth.enabled) throw asError(invalidToken);
      this.caller.check();
      this.running?.checkPermissions?.();
    });
  }

  /** Runs a step of the handler. An exception ends the stream. */
  attempt(step: () => void): void {
    if (this.closed) return;
    try {
      step();
    } catch (thrown) {
      this.fail(thrown);
    }
  }

  /** Runs the costly first step of a watch when the member has room for it. An exception ends the stream. */
  whenAdmitted(step: () => void): RequestHandle | undefined {
    return this.calls.admission.add(() => this.attempt(step), this.caller.userId);
  }

  /** Runs one step of a long read once the event loop turn has room for it (see ReadBudget). */
  paced<T>(step: () => T): Promise<T> {
    const reader = [this.caller.userId ?? ANONYMOUS, this.path] as const;
    return new Promise((resolve, reject) =>
      this.calls.readBudget.defer(() => {
        try {
          resolve(step());
        } catch (thrown) {
          reject(thrown);
        }
      }, reader),
    );
  }

  /** Calls `step` until it returns true, time-sliced with other long-running work. An exception ends the stream. */
  inTurns(step: Step): void {
    this.calls.longWork.add(() => {
      let over = true;
      this.attempt(() => {
        over = step();
      });
      return over;
    }, this.caller.userId);
  }

  /** Ends the stream with an exception from a callback. See Calls.errorOf. */
  readonly fail = (thrown: unknown): void => {
    const error = this.calls.errorOf(thrown, this.path);
    if (!this.closed) this.stop(error);
  };

  /** Ends the stream with an error. onClose() is called once the status has been sent. */
  stop(error: QuorateError): void {
    this.stopped = true;
    const hasEnded = this.calls.requests.attempt(this.path, () => {
      this.running?.cancel();
      if (this.delayRejection(error, () => this.closed || this.end(error))) this.holdInput();
      else this.end(error);
    });
    if (!hasEnded) this.transport.socket.destroy();
  }

  onClose(): void {
    if (this.closed) return;
    this.closed = true;
    this.calls.open.delete(this);
    this.calls.balancer.clients.delete(this.transport.socket);
    this.releaseAll();
    this.countParts(-this.partBytes);
    this.output.close();
    this.input.close?.();
    this.calls.requests.attempt(this.path, () => this.running?.cancel());
  }

  // ---- messages ----

  write(message: Buffer, holdMs?: number): boolean {
    return this.output.write(message, holdMs);
  }

  /** Like `write`, for data that the client can get later. Such a stream queues less while the budget is tight. */
  writeBulk(message: Buffer): boolean {
    return this.output.write(message, undefined, this.room.isTight);
  }

  /** Like `writeBulk`, for a part of a snapshot that `room` has admitted. */
  writePart(message: Buffer): boolean {
    const isWritable = this.writeBulk(message);
    if (!isWritable && !this.closed) this.countParts(message.length);
    return isWritable;
  }

  private countParts(bytes: number): void {
    this.partBytes += bytes;
    this.calls.budgets.streamRoom.partBytes += bytes;
  }

  get room(): Pick<StreamRoom, 'isTight' | 'has'> {
    return this.calls.budgets.streamRoom;
  }

  /** Runs `step` when the budget for stream messages has room for one more. An exception ends the stream. */
  whenRoom(hasStarted: boolean, step: () => void): RequestHandle {
    const owner = [this.caller.userId ?? ANONYMOUS, this.caller.origin.address];
    return this.calls.budgets.streamRoom.wait(hasStarted, owner, () => this.attempt(step));
  }

  onDrain(callback: () => void): void {
    this.output.onDrain(() => {
      this.countParts(-this.partBytes);
      this.attempt(callback);
    });
  }

  /** Accounts for messages that the handler holds until the stream drains. Their eviction ends the stream. */
  reserveOutput(): Reservation {
    const { streams } = this.calls.budgets;
    return streams.reserve(() => this.fail(responseBuffersFull(streams.maxBytes)));
  }

  end(error?: QuorateError): void {
    if (error) this.caller.noteFailure(error);
    this.output.end(error && (this.dialect.mapError?.(error, this) ?? error));
  }

  pause(): void {
    this.paused = true;
    this.input.pause();
  }

  resume(): void {
    this.paused = false;
    if (this.holds === 0) this.input.resume();
  }

  // ---- replicated state ----

  get queue(): CommandQueue {
    return this.calls.queues.ofStreams(this.transport.socket, this.caller.userId);
  }

  /**
   * Replicates an encoded bulk packet in the caller's name, and audits it (see Replica.submitPacked). A stream that is
   * near its user's write rate is slowed down.
   */
  replicatePacked(packet: Uint8Array, deadlineMs: number, done: OutcomeCallback): RequestHandle {
    const { packet: command, pauseMs } = this.caller.usage.chargePacket(packet);
    if (pauseMs > 0) this.after(sleep(pauseMs, undefined, { ref: false }), () => {});
    const write = this.caller.auditOfWrite()?.follow(command, done);
    const packed = withPrincipal(command, this.caller.principal);
    const waiting = this.calls.replica.submitPacked(packed, deadlineMs, write?.onOutcome ?? done, this.queue);
    return write?.submitted(waiting) ?? waiting;
  }

  /** Opens a snapshot of this member's state for a backup, and audits it (see Replica.openSnapshot). */
  openSnapshot(): Promise<Snapshot> {
    return this.audited(this.calls.replica.openSnapshot(), () => ({ action: 'snapshot' }));
  }
}
