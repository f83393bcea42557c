import { decodeJson } from '../../base/bytes.js';
import type { MemberId } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { SharedWork } from '../../base/shared-work.js';
import type { Replica } from '../../replica/types.js';
import { type Answers, encodeJson, type Inquiry, type Questions, type Topic } from './questions.js';

export interface Heard<T extends Topic> {
  /** Keyed by member name. */
  readonly answers: ReadonlyMap<string, NonNullable<Answers[T]>>;
  readonly silent: string[];
}

/** Sends a peer query on one topic to all members, including this one. */
export class Inquirer<T extends Topic> {
  private readonly rounds = new Map<string, { readonly work: SharedWork<Heard<T>>; callers: number }>();

  constructor(
    private readonly replica: Pick<Replica, 'members' | 'inquiries'>,
    private readonly topic: T,
    private readonly waitMs: number = limits.inquiryMs,
  ) {}

  /** Callers with the same query share one round, which never starts before their call. */
  async askAll(question: Questions[T]): Promise<Heard<T>> {
    const key = JSON.stringify(question);
    const round = this.rounds.get(key) ?? { work: new SharedWork(() => this.askEach(() => question)), callers: 0 };
    this.rounds.set(key, round);
    round.callers++;
    try {
      return await round.work.result();
    } finally {
      if (--round.callers === 0) this.rounds.delete(key);
    }
  }

  /** @param queryFor returns the query for a member, or undefined to skip that member */
  async askEach(questionFor: (member: string) => Questions[T] | undefined): Promise<Heard<T>> {
    const asked = this.replica.members.flatMap(({ id, name }) => {
      // A member without a name has never started.
      const question = name === '' ? undefined : questionFor(name);
      return question === undefined ? [] : [this.ask(id, question).then((answer) => ({ name, answer }))];
    });
    const answers = new Map<string, NonNullable<Answers[T]>>();
    const silent: string[] = [];
    for (const { name, answer } of await Promise.all(asked)) {
      if (answer) answers.set(name, answer);
      else silent.push(name);
    }
    return { answers, silent };
  }

  private async ask(member: MemberId, question: Questions[T]): Promise<Answers[T] | null> {
    const inquiry: Inquiry<T> = { topic: this.topic, question };
    const data = await this.replica.inquiries.ask(member, encodeJson(inquiry), this.waitMs);
    return data ? decodeJson(data) : null;
  }
}
