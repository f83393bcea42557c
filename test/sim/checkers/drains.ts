/** A drain that says that nobody is missing is over only when all who follow the service act by it. */
import type { MemberId, Revision } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import type { SubscriberProgress } from '../../../src/replica/types.js';
import type { Consumer } from '../consumers.js';
import type { World } from '../world.js';

/** A drain that was answered. */
export interface Answered {
  readonly instance: string;
  readonly revision: Revision;
  /** Virtual time at which it began to wait. */
  readonly askedAt: number;
  readonly member: MemberId;
  /** Its time was up. */
  readonly late: boolean;
}

export class Drains {
  /** Answered drains, and those of them of which nobody was missing. */
  answered = 0;
  complete = 0;

  /**
   * @param fastest a clock runs at most so much faster than time; undefined: clocks jump, and whoever is away for a moment may be given up
   */
  constructor(
    private readonly world: World,
    private readonly consumers: readonly Consumer[],
    private readonly fastest: number | undefined,
  ) {}

  onAnswered(drain: Answered, { subscribers, acknowledged, missing, silent }: SubscriberProgress): void {
    this.answered++;
    const { instance, revision, member, late } = drain;
    if (acknowledged !== subscribers || missing.length > 0) {
      if (!late)
        this.wrong(member, `gives up early on ${missing.join()}: ${acknowledged} of ${subscribers} have acknowledged`);
      return;
    }
    this.complete++;
    for (const consumer of this.consumers) {
      const known = consumer.acts.get(instance);
      if (known === undefined || known >= revision || this.isExcused(consumer, drain, silent)) continue;
      this.wrong(
        member,
        `says that nobody is missing of ${subscribers}, and ${consumer.words} calls ${instance} as of ${known}, drained at ${revision}`,
      );
    }
  }

  /** It was out of everybody's sight for so long that it counts as gone, or the answer names the member that may know of it. */
  private isExcused(
    { absences, member }: Consumer,
    { askedAt, member: asked }: Answered,
    silent: readonly MemberId[],
  ): boolean {
    const { now } = this.world;
    const during = absences.filter(({ until }) => until >= askedAt);
    if (silent.length > 0 && (during.length > 0 || !member || silent.includes(member.id))) return true;
    // A member that has just started says so of itself: who was removed before that, and may serve on where nobody can tell it, it does not know.
    if (silent.includes(asked)) return true;
    const promisedMs = limits.subscriberReturnMs - limits.drainResponseMs;
    const longEnough = this.fastest === undefined ? 0 : promisedMs / this.fastest - 1;
    return during.some(({ from, until }) => Math.min(until, now) - from >= longEnough);
  }

  private wrong(member: MemberId, sentence: string): void {
    this.world.violated('drains', `a drain on member ${member} ${sentence}`);
  }
}
