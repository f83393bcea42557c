/** Checks that a drain is reported complete only after every consumer of the service has acted on it. */
import type { MemberId, Revision } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import type { SubscriberProgress } from '../../../src/replica/types.js';
import type { Consumer } from '../consumers.js';
import type { World } from '../world.js';

/** A drain request that got a response. */
export interface FinishedDrain {
  readonly instance: string;
  readonly revision: Revision;
  /** Virtual time at which the drain began to wait. */
  readonly askedAt: number;
  readonly member: MemberId;
  /** Whether its deadline had passed. */
  readonly late: boolean;
}

export class Drains {
  /** Counts of finished drains, and of those that every subscriber acknowledged. */
  answered = 0;
  complete = 0;

  /**
   * @param fastest the maximum clock rate relative to real time. Undefined if clocks jump, in which case a consumer may
   * be dropped after any absence.
   */
  constructor(
    private readonly world: World,
    private readonly consumers: readonly Consumer[],
    private readonly fastest: number | undefined,
  ) {}

  onAnswered(drain: FinishedDrain, { subscribers, acknowledged, missing, silent }: SubscriberProgress): void {
    this.answered++;
    const { instance, revision, member, late } = drain;
    if (acknowledged !== subscribers || missing.length > 0) {
      if (!late)
        this.wrong(
          member,
          `stopped waiting for ${missing.join()} before its deadline: ${acknowledged} of ${subscribers} acknowledged`,
        );
      return;
    }
    this.complete++;
    for (const consumer of this.consumers) {
      const known = consumer.acts.get(instance);
      if (known === undefined || known >= revision || this.isExcused(consumer, drain, silent)) continue;
      this.wrong(
        member,
        `reports that all ${subscribers} subscribers acknowledged, but a consumer (${consumer.words}) still uses ${instance} as of revision ${known}; it was drained at ${revision}`,
      );
    }
  }

  /**
   * Whether the drain may ignore this consumer: it was disconnected long enough to count as gone, or the response lists
   * its member as unreachable.
   */
  private isExcused(
    { absences, member }: Consumer,
    { askedAt, member: asked }: FinishedDrain,
    silent: readonly MemberId[],
  ): boolean {
    const { now } = this.world;
    const during = absences.filter(({ until }) => until >= askedAt);
    if (silent.length > 0 && (during.length > 0 || !member || silent.includes(member.id))) return true;
    // A member that has just started lists itself, because it cannot know about members that were removed earlier and
    // may still be serving.
    if (silent.includes(asked)) return true;
    const promisedMs = limits.subscriberReturnMs - limits.drainResponseMs;
    const longEnough = this.fastest === undefined ? 0 : promisedMs / this.fastest - 1;
    return during.some(({ from, until }) => Math.min(until, now) - from >= longEnough);
  }

  private wrong(member: MemberId, message: string): void {
    this.world.violated('drains', `a drain on member ${member} ${message}`);
  }
}
