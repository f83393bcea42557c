import type { QuorateError } from '../../base/errors.js';
import type { OverListener, ServerCall } from '../../net/grpc/call.js';
import { withPrincipal } from '../../replica/codec/principal-codec.js';
import { behind } from '../../replica/membership/recovery-watch.js';
import type { OutcomeCallback, Waiting } from '../../replica/types.js';
import type { CommandQueue } from '../../replica/writes/command-queue.js';
import type { Image } from '../../storage/store.js';
import { Access } from './access.js';
import type { Calls } from './calls.js';
import type { Dialect } from './dialect.js';
import type { Step } from './long-work.js';
import type { Input, MessageStream, Running } from './message-stream.js';
import type { OpenCall } from './open-calls.js';

/** A MessageStream that can be told that its call is over: then it writes nothing more. */
export interface ClosableStream extends MessageStream {
  close(): void;
}

/** A call of which messages come or go in any number, from its first message to its status. */
export class StreamingCall extends Access implements MessageStream, Input, OpenCall, OverListener {
  readonly endsAtStop = true;
  place = 0;
  private running: Running | undefined;
  private closed = false;
  private stopped = false;
  /** Input waits for so many promises, and for the handler. */
  private holds = 0;
  private paused = false;

  constructor(
    calls: Calls,
    private readonly dialect: Pick<Dialect, 'waitMs' | 'refusalFor'>,
    transport: ServerCall,
    private readonly output: ClosableStream,
    private readonly input: Input,
    path: string,
  ) {
    super(calls, transport, path, dialect.waitMs);
  }

  /** Starts what serves the call; what it throws is the call's status. */
  run(start: () => Running): void {
    this.calls.open.add(this);
    this.transport.onOver(this);
    this.attempt(() => {
      this.calls.checkServing(this.path);
      this.retainCall();
      this.caller.admit(this, () => {
        this.running = start();
        this.caller.checkResponse();
      });
    });
  }

  /** No message is taken meanwhile. */
  after<T>(promise: Promise<T>, step: (value: T) => void): void {
    if (this.holds++ === 0) this.input.pause();
    promise.then((value) => {
      if (!this.stopped) this.attempt(() => step(value));
      if (--this.holds === 0 && !this.paused) this.input.resume();
    }, this.fail);
  }

  /** Ends the stream unless the caller may still do what it has required. */
  checkRights(): void {
    if (!this.running || this.stopped) return;
    this.attempt(() => {
      // What it has shown may be good: it is to come again, not to give up.
      if (this.caller.mayBeKnownNow && this.caller.denialOf()) throw behind();
      this.caller.check();
      this.running?.checkRights?.();
    });
  }

  /** Runs a step of the call; what it throws ends the call. */
  attempt(step: () => void): void {
    if (this.closed) return;
    try {
      step();
    } catch (thrown) {
      this.fail(thrown);
    }
  }

  /** Calls `step` until it returns true, in turns with other long work; what it throws ends the call. */
  inTurns(step: Step): void {
    this.calls.longWork.add(() => {
      let over = true;
      this.attempt(() => {
        over = step();
      });
      return over;
    });
  }

  /** Ends the call with what was thrown in a callback: see Calls.errorOf. */
  readonly fail = (thrown: unknown): void => {
    const error = this.calls.errorOf(thrown, this.path);
    if (!this.closed) this.stop(error);
  };

  /** onOver() follows when the status is sent. */
  stop(error: QuorateError): void {
    this.stopped = true;
    const hasEnded = this.calls.requests.guard(this.path, () => {
      this.running?.cancel();
      this.end(error);
    });
    if (!hasEnded) this.transport.socket.destroy();
  }

  onOver(): void {
    if (this.closed) return;
    this.closed = true;
    this.calls.open.delete(this);
    this.release();
    this.output.close();
    this.input.close?.();
    this.calls.requests.guard(this.path, () => this.running?.cancel());
  }

  // ---- messages ----

  write(message: Buffer): boolean {
    return this.output.write(message);
  }

  onDrain(callback: () => void): void {
    this.output.onDrain(() => this.attempt(callback));
  }

  end(error?: QuorateError): void {
    if (error) this.caller.noteFailure(error);
    this.output.end(error && (this.dialect.refusalFor?.(error, this) ?? error));
  }

  pause(): void {
    this.paused = true;
    this.input.pause();
  }

  resume(): void {
    this.paused = false;
    if (this.holds === 0) this.input.resume();
  }

  // ---- what the member holds ----

  get queue(): CommandQueue {
    return this.calls.queues.ofStreams(this.transport.socket);
  }

  /** See Replica.submitPacked. */
  replicatePacked(command: Uint8Array, deadlineMs: number, done: OutcomeCallback): Waiting {
    const write = this.caller.auditOfWrite()?.follow(command, done);
    const packed = withPrincipal(command, this.caller.principal);
    const waiting = this.calls.replica.submitPacked(packed, deadlineMs, write?.onOutcome ?? done, this.queue);
    return write?.submitted(waiting) ?? waiting;
  }

  /** See Replica.openImage. */
  openImage(): Promise<Image> {
    return this.recorded(this.calls.replica.openImage(), () => ({ action: 'snapshot' }));
  }
}
