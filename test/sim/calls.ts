/** Sends requests to members, checks that each gets exactly one timely response, and reports them to the checkers. */
import { FatalError, type QuorateError } from '../../src/base/errors.js';
import type { Principal, Revision } from '../../src/base/ids.js';
import type { Command } from '../../src/core/machine/commands/all.js';
import type { BulkCommand } from '../../src/core/machine/commands/bulk.js';
import type { StateMachine } from '../../src/core/machine/state-machine.js';
import type { Outcome } from '../../src/core/machine/types.js';
import type { MemberReplica } from '../../src/replica/replica.js';
import type { OutcomeCallback } from '../../src/replica/types.js';
import { CommandQueue } from '../../src/replica/writes/command-queue.js';
import type { ExactlyOnce } from './checkers/exactly-once.js';
import type { Linearizable } from './checkers/linearizable.js';
import type { SimMember } from './members.js';
import type { World } from './world.js';

/** The result of a write. `unknown` means that it may or may not have been applied. */
export type WriteResult =
  | { readonly kind: 'done'; readonly outcome: Outcome }
  | { readonly kind: 'refused'; readonly reason: string }
  | { readonly kind: 'unknown'; readonly reason: string };

/** A client's write. Its tag appears in every value that it writes. */
export interface Operation {
  readonly tag: string;
  readonly command: Command;
  readonly requestId: string;
}

/** Slack after the deadline, to allow for the member's ticks and event loop turns. */
const lateMs = 400;
/** Errors after which the command may still have been applied. With LOGIN_REQUIRED, another attempt may have been. */
const unknownReasons = new Set(['NO_QUORUM', 'OUTCOME_UNKNOWN', 'MEMBER_STOPPING', 'LOGIN_REQUIRED']);

export class Calls {
  made = 0;
  private readonly queues = new CommandQueues();
  acknowledged = 0;

  constructor(
    private readonly world: World,
    private readonly linearizable: Linearizable,
    private readonly exactlyOnce: ExactlyOnce,
    /** The principal of the writes that no user sends. */
    private readonly principal: Principal,
  ) {}

  /** Sends a command whose outcome does not matter. */
  submit({ replica, clock }: SimMember, command: Command, user?: Principal): void {
    replica?.submit(command, '', clock.now() + 2_000, () => {}, undefined, user ?? this.userAt(replica));
  }

  /** In a run with authentication, the workloads act as the user `root` once the member knows it. */
  private userAt({ machine }: MemberReplica): Principal {
    return machine.auth.users.get('root')?.id ?? this.principal;
  }

  /**
   * @param done not called if the member dies first
   * @param caller identifies the client connection
   * @returns a function that cancels the request, after which `done` is not called
   */
  write(
    member: SimMember,
    operation: Operation,
    deadlineMs: number,
    done: (response: WriteResult) => void,
    caller: object = this,
  ): () => void {
    const { replica } = member;
    if (!replica) {
      done({ kind: 'unknown', reason: 'down' });
      return () => {};
    }
    const { world } = this;
    const { tag, command, requestId } = operation;
    const floor = this.linearizable.floor;
    const responded = this.expectResponse(member, deadlineMs, `${command.kind} ${tag}`);
    this.exactlyOnce.onCalled(tag);
    world.trace.note('receives', member.id, `${command.kind} ${tag}`);
    const queue = this.queues.of(replica, command.kind === 'leaseKeepAlive' ? 'urgent' : caller);
    const onOutcome: OutcomeCallback = (error, outcome) => {
      if (!responded.once()) return;
      const response = resultOf(error, outcome);
      world.trace.note(
        'answers',
        member.id,
        `${tag} ${response.kind === 'done' ? response.outcome.revision : response.reason}`,
      );
      if (response.kind === 'unknown') {
        if (response.reason === 'OVERLOADED') {
          this.exactlyOnce.onShed(tag);
          if (queue.urgent) world.violated('answers', `${tag} is urgent but was shed`);
        } else if (!unknownReasons.has(response.reason))
          world.violated('answers', `${tag} failed with ${response.reason}`);
      } else if (response.kind === 'refused') this.exactlyOnce.onRefused(tag);
      else {
        this.acknowledged++;
        this.exactlyOnce.onAcknowledged(tag, operation, response.outcome);
        this.linearizable.onWritten(
          tag,
          floor,
          response.outcome.revision,
          this.exactlyOnce.changed(tag),
          requestId !== '',
        );
      }
      done(response);
    };
    const waiting = replica.submit(
      command,
      requestId,
      member.clock.now() + deadlineMs,
      onOutcome,
      queue,
      // Request IDs are scoped to their user, who must therefore be the same in every attempt.
      requestId === '' ? this.userAt(replica) : this.principal,
    );
    return () => {
      if (responded.cancel()) waiting.cancel();
    };
  }

  /** Sends one packet of a bulk stream. `done` and the return value are as for write(). */
  packet(
    member: SimMember,
    command: BulkCommand,
    deadlineMs: number,
    done: (response: WriteResult) => void,
    caller: object = this,
  ): () => void {
    const { replica } = member;
    if (!replica) {
      done({ kind: 'unknown', reason: 'down' });
      return () => {};
    }
    const { world } = this;
    const what = `${command.stream} ${command.first}`;
    const floor = this.linearizable.floor;
    const responded = this.expectResponse(member, deadlineMs, what);
    world.trace.note('receives', member.id, `bulk ${what}`);
    const onOutcome: OutcomeCallback = (error, outcome) => {
      if (!responded.once()) return;
      const response = resultOf(error, outcome);
      world.trace.note(
        'answers',
        member.id,
        `${what} ${response.kind === 'done' ? response.outcome.revision : response.reason}`,
      );
      if (response.kind === 'unknown' && !unknownReasons.has(response.reason) && response.reason !== 'OVERLOADED')
        world.violated('answers', `${what} failed with ${response.reason}`);
      if (response.kind === 'done' && response.outcome.result.kind === 'bulk')
        this.linearizable.onWritten(what, floor, response.outcome.result.revision, false, true);
      done(response);
    };
    const queue = this.queues.of(replica, caller, true);
    const waiting = replica.submit(command, '', member.clock.now() + deadlineMs, onOutcome, queue);
    return () => {
      if (responded.cancel()) waiting.cancel();
    };
  }

  /** Performs a linearizable read. `look` is called with the state machine once the read barrier has passed. */
  read(member: SimMember, deadlineMs: number, look: (machine: StateMachine) => void, failed: () => void): void {
    const { replica } = member;
    if (!replica) {
      failed();
      return;
    }
    const floor = this.linearizable.floor;
    const responded = this.expectResponse(member, deadlineMs, 'read');
    replica.readBarrier(member.clock.now() + deadlineMs, (error) => {
      if (!responded.once()) return;
      this.world.trace.note('completes a read', member.id, error ? error.reason : replica.machine.revision);
      if (error) {
        failed();
        return;
      }
      this.linearizable.onRead(member.id, floor, replica.machine.revision);
      this.looking(member, () => look(replica.machine));
    });
  }

  /** Reads a member's local state once it has reached the given revision. */
  readAt(member: SimMember, revision: Revision, deadlineMs: number, look: (machine: StateMachine) => void): void {
    const { replica } = member;
    if (!replica) return;
    const responded = this.expectResponse(member, deadlineMs, 'read at a revision');
    replica.waitForRevision(revision, member.clock.now() + deadlineMs, (error) => {
      if (!responded.once() || error) return;
      if (replica.machine.revision < revision)
        this.world.violated(
          'linearizable',
          `member ${member.id} served a read at revision ${replica.machine.revision}, but ${revision} was requested`,
        );
      this.looking(member, () => look(replica.machine));
    });
  }

  /** Runs a read. As in the protocol handlers, corruption found by the read stops the member. */
  looking(member: SimMember, look: () => void): void {
    try {
      look();
    } catch (error) {
      if (error instanceof FatalError) member.fail(error);
      else throw error;
    }
  }

  /** Expects a response by the deadline, unless the member dies. */
  expectResponse(member: SimMember, deadlineMs: number, what: string): PendingRequest {
    this.made++;
    const { world } = this;
    const expected = new PendingRequest(world, member, what);
    world.after(member.clock.worldTime(deadlineMs) + lateMs, member.scope, () => expected.due());
    return expected;
  }
}

/** The command queue of each client connection, per running member. */
class CommandQueues {
  private readonly byReplica = new WeakMap<MemberReplica, Map<object | 'urgent', CommandQueue>>();

  of(replica: MemberReplica, caller: object | 'urgent', patient = false): CommandQueue {
    const queues = this.byReplica.get(replica) ?? new Map<object | 'urgent', CommandQueue>();
    this.byReplica.set(replica, queues);
    const queue = queues.get(caller) ?? new CommandQueue(caller === 'urgent', patient);
    queues.set(caller, queue);
    return queue;
  }
}

/** A pending request. It must get exactly one timely response unless it is canceled. */
export class PendingRequest {
  private answers = 0;
  private canceled = false;

  constructor(
    private readonly world: World,
    private readonly member: SimMember,
    private readonly what: string,
  ) {}

  /** Records a response. Returns true if it is the first one and the request was not canceled. */
  once(): boolean {
    this.answers++;
    if (this.canceled) this.wrong('responded to a canceled request');
    if (this.answers > 1) this.wrong(`responded ${this.answers} times to one request`);
    return this.answers === 1 && !this.canceled;
  }

  cancel(): boolean {
    const waits = this.answers === 0 && !this.canceled;
    this.canceled = true;
    return waits;
  }

  due(): void {
    if (this.answers === 0 && !this.canceled) this.wrong('did not respond by the deadline');
  }

  private wrong(message: string): void {
    this.world.violated('callers', `member ${this.member.id} ${message}: ${this.what}`);
  }
}

function resultOf(error: QuorateError | undefined, outcome: Outcome | undefined): WriteResult {
  if (error) return { kind: 'unknown', reason: error.reason };
  if (!outcome) return { kind: 'unknown', reason: 'no outcome' };
  if (outcome.result.kind === 'error') {
    const { reason } = outcome.result;
    return { kind: reason === 'LOGIN_REQUIRED' ? 'unknown' : 'refused', reason };
  }
  return { kind: 'done', outcome };
}
