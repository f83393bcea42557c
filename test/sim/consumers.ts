/**
 * Simulated consumers of a service. Each watches its selection on one member, applies updates after a delay, and
 * acknowledges them. It switches members when its member dies, or at random. Occasionally one stalls for seconds or is
 * replaced by a new one.
 */

import { FatalError, type QuorateError } from '../../src/base/errors.js';
import type { Revision } from '../../src/base/ids.js';
import type { Random } from '../../src/base/random.js';
import type { MessageStream, Running } from '../../src/server/call/message-stream.js';
import { Health } from '../../src/wire/proto/gen/quorate/v1/Health.js';
import { InstanceStatus } from '../../src/wire/proto/gen/quorate/v1/InstanceStatus.js';
import { WatchRegistryResponse } from '../../src/wire/proto/gen/quorate.js';
import { type InstanceRevisions, type Selected, SelectionChecker } from './checkers/selections.js';
import type { History } from './history.js';
import type { SimMember } from './members.js';
import { openWatch } from './production-watches.js';
import type { WorkloadContext } from './traffic.js';

const selections: readonly Selected[] = [
  { statuses: [], healths: [] },
  { statuses: ['UP'], healths: [] },
  { statuses: ['UP'], healths: ['PASSING', 'SUSPECT'] },
  { statuses: [], healths: ['PASSING', 'FAILING', 'UNCHECKED'] },
];
/** The errors with which a member may legitimately end a watch. */
export const mayFail = new Set(['NO_QUORUM', 'MEMBER_STOPPING', 'MEMBER_STARTING']);

/** A period during which the consumer was not connected to any member. */
export interface Absence {
  readonly from: number;
  /** Infinity while the absence continues. */
  until: number;
}

export class Consumer {
  calm = false;
  /** The instances that the consumer has applied and would send requests to. */
  acts: InstanceRevisions = new Map();
  /** In chronological order. */
  readonly absences: Absence[] = [];
  member: SimMember | undefined;
  private readonly random: Random;
  private readonly selected: Selected;
  private readonly checker: SelectionChecker;
  private name = '';
  private lives = 0;
  private run = 0;
  private stream: ConsumerStream | undefined;
  private running: Running | undefined;
  private actedUpTo: Revision | undefined;
  private applying = false;
  private sleepsUntil = 0;
  private lastServed = 0;
  private looksAgainAt = 0;

  constructor(
    private readonly around: WorkloadContext,
    private readonly history: History,
    private readonly number: number,
  ) {
    this.random = around.world.random(`consumer ${number}`);
    this.selected = selections[Math.floor(this.random() * selections.length)] as Selected;
    this.checker = new SelectionChecker(around.world, history, this.selected, `consumer ${number}`);
    this.restart();
    this.later();
  }

  get told(): number {
    return this.checker.told;
  }
  get isUpToDate(): boolean {
    return this.checker.isUpToDate(this.history.revision);
  }
  get words(): string {
    return `${this.name} received ${this.checker.revision}, applied ${this.actedUpTo}, on member ${this.member?.id}`;
  }

  /** Cancels the watch permanently. */
  close(): void {
    this.running?.cancel();
  }

  private later(): void {
    const { world } = this.around;
    world.after(20 + this.random() * 200, world.always, () => this.act());
  }

  private act(): void {
    this.later();
    const { member, around } = this;
    const { world } = around;
    if (!member || !this.stream || !this.isServed(member)) {
      if (this.stream) this.loseMember();
      if (this.calm || world.now >= this.looksAgainAt) this.move();
      return;
    }
    this.lastServed = world.now;
    if (this.calm) return;
    const dice = this.random();
    // A client is more likely to switch when its member is unresponsive.
    if (dice < (member.scope.paused ? 0.1 : 0.03)) {
      this.hangUp(member);
      if (this.random() < 0.5) this.move();
    } else if (dice < 0.12) this.sleepsUntil = world.now + this.random() ** 2 * 6_000;
    else if (dice < 0.14 && !member.scope.paused) {
      const { name } = this;
      member.replica?.subscribers.leave(name);
      this.hangUp(member);
      this.restart();
    }
  }

  private isServed(member: SimMember): boolean {
    return member.up && member.runs === this.run && this.around.members.includes(member);
  }

  private restart(): void {
    this.name = `c${this.number}.${++this.lives}`;
    this.checker.forget();
    this.acts = new Map();
    this.actedUpTo = undefined;
    this.absences.length = 0;
  }

  /** Breaks the stream. The member notices when it next runs. */
  private hangUp(member: SimMember): void {
    const { running } = this;
    this.around.world.after(0, member.scope, () => running?.cancel());
    this.lose(this.around.world.now);
  }

  /** Usually reconnects at once. Sometimes waits, so that the member may restart first. */
  private loseMember(): void {
    this.lose(this.lastServed);
    if (this.random() < 0.3) this.looksAgainAt = this.around.world.now + this.random() * 1_500;
  }

  private lose(since: number): void {
    if (!this.member?.up || this.member.runs !== this.run) this.running?.cancel();
    this.stream = undefined;
    this.running = undefined;
    this.absences.push({ from: since, until: Number.POSITIVE_INFINITY });
  }

  private move(): void {
    const { members, world } = this.around;
    const member = members[Math.floor(this.random() * members.length)] as SimMember;
    const { replica } = member;
    if (!replica || member.scope.paused) return;
    this.member = member;
    this.run = member.runs;
    const resumes = this.checker.revision !== undefined && this.random() < 0.8;
    const afterRevision = resumes ? this.checker.revision : undefined;
    const { name, selected } = this;
    world.trace.note('opens a watch', member.id, `${name} after ${afterRevision}`);
    const stream = new ConsumerStream(
      (message) => {
        if (this.stream === stream) this.onMessage(member, message);
      },
      (error) => {
        if (this.stream !== stream) return;
        if (error && !mayFail.has(error.reason)) world.violated('selections', `${name} fails with ${error.reason}`);
        this.lose(world.now);
      },
    );
    this.stream = stream;
    const selector = {
      statuses: selected.statuses.map((status) => InstanceStatus[status as keyof typeof InstanceStatus]),
      healths: selected.healths.map((health) => Health[health as keyof typeof Health]),
    };
    const request = { namespace: 'app', services: ['s'], selector, afterRevision, subscriber: name };
    const failed = (thrown: unknown): void => {
      if (thrown instanceof FatalError) member.fail(thrown);
      else world.violated('selections', `${name}: ${String(thrown)}`);
    };
    const running = openWatch(world, member, replica, request, stream, failed);
    this.running = running;
    const absence = this.absences.at(-1);
    if (absence) absence.until = Math.min(absence.until, world.now);
    // The new member has not seen this consumer's acknowledgment yet.
    if (this.actedUpTo !== undefined) this.acknowledge(member, this.actedUpTo);
  }

  private onMessage(member: SimMember, message: Buffer): void {
    this.checker.onMessage(member.id, WatchRegistryResponse.decode(message));
    this.applyUpdates();
  }

  /** Applies all received updates after a delay, then acknowledges them. */
  private applyUpdates(): void {
    if (this.applying) return;
    this.applying = true;
    const { world } = this.around;
    const rest = this.calm ? 0 : Math.max(0, this.sleepsUntil - world.now);
    world.after(rest + this.random() * 40, world.always, () => {
      this.applying = false;
      const { revision } = this.checker;
      if (revision === undefined) return;
      this.acts = new Map(this.checker.held);
      this.actedUpTo = revision;
      if (this.member && this.stream) this.acknowledge(this.member, revision);
    });
  }

  private acknowledge(member: SimMember, revision: Revision): void {
    const { name, run } = this;
    const delay = 1 + this.random() * (this.random() < 0.1 ? 500 : 10);
    this.around.world.after(delay, member.scope, () => {
      if (member.runs === run) member.replica?.subscribers.acknowledge(name, revision);
    });
  }
}

/** A stream without backpressure: every message is delivered immediately. */
export class ConsumerStream implements MessageStream {
  private ended = false;

  constructor(
    private readonly onMessage: (message: Buffer) => void,
    private readonly onEnd: (error: QuorateError | undefined) => void,
  ) {}

  write(message: Buffer): boolean {
    if (!this.ended) this.onMessage(message);
    return true;
  }

  onDrain(): void {}

  end(error?: QuorateError): void {
    if (this.ended) return;
    this.ended = true;
    this.onEnd(error);
  }
}
