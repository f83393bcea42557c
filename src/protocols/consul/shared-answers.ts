import type { Revision } from '../../base/ids.js';
import type { Machine } from '../../machine/machine.js';
import type { Member } from '../../server/access.js';
import type { HttpCall } from '../../server/http/http-call.js';
import type { Look } from './blocking.js';
import { EncodedAnswer } from './encoded-answer.js';
import { SharedWatches } from './shared-watches.js';

export interface Asker {
  readonly call: Pick<HttpCall, 'over' | 'wait' | 'fail'>;
  readonly question: string;
  readonly look: Look;
  onAnswer(answer: EncodedAnswer, revision: Revision): void;
  /** Nothing came of the look that it has waited for: it has to ask again. It must not throw. */
  wake(): void;
}

/** One asker looks, maybe for many turns, and the others wait for what it finds. */
interface Search {
  readonly looker: Asker;
  readonly others: Set<Asker>;
  isDone: boolean;
}

/** Many wait for the same, and are woken by the same change: the answer to a question is made once for a revision. */
export class SharedAnswers {
  readonly watches = new SharedWatches();
  private revision = 0 as Revision;
  private readonly answers = new Map<string, EncodedAnswer | Search>();
  private hasLeader: boolean | undefined;

  /** Asked once for all that are answered in one go: the status is a report on the whole cluster. */
  knowsLeader(member: Member): boolean {
    if (this.hasLeader === undefined) {
      this.hasLeader = member.status().leader !== undefined;
      queueMicrotask(() => {
        this.hasLeader = undefined;
      });
    }
    return this.hasLeader;
  }

  find(asker: Asker, machine: Machine): void {
    const { revision } = machine;
    if (revision !== this.revision) {
      this.answers.clear();
      this.revision = revision;
    }
    const known = this.answers.get(asker.question);
    if (known instanceof EncodedAnswer) asker.onAnswer(known, revision);
    else if (known) {
      known.others.add(asker);
      asker.call.wait({ cancel: () => void known.others.delete(asker) });
    } else this.search(asker, machine);
  }

  private search(looker: Asker, machine: Machine): void {
    const { revision } = machine;
    const search: Search = { looker, others: new Set(), isDone: false };
    looker.look(machine, (found) => {
      search.isDone = true;
      const answer = new EncodedAnswer(found);
      // It may have taken some turns.
      if (this.revision === revision) this.answers.set(looker.question, answer);
      for (const asker of [looker, ...search.others]) tell(asker, answer, revision);
    });
    if (search.isDone) return;
    this.answers.set(looker.question, search);
    this.attend(search);
  }

  /** A look ends without a word when its call fails or its caller leaves. While it lasts the loop is busy anyway, so to ask in each turn costs nothing. */
  private attend(search: Search): void {
    const { looker, others, isDone } = search;
    if (isDone) return;
    if (!looker.call.over) {
      setImmediate(() => this.attend(search));
      return;
    }
    if (this.answers.get(looker.question) === search) this.answers.delete(looker.question);
    for (const asker of others) asker.wake();
  }
}

/** What goes wrong for one is its own answer, and not that of who has looked. */
function tell(asker: Asker, answer: EncodedAnswer, revision: Revision): void {
  try {
    asker.onAnswer(answer, revision);
  } catch (thrown) {
    asker.call.fail(thrown);
  }
}
