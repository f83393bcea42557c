import type { Revision } from '../../base/ids.js';
import type { Machine } from '../../core/machine/machine.js';
import type { Rights } from '../../core/model/rights.js';
import type { Member } from '../../server/call/access.js';
import type { HttpCall } from '../../server/http/http-call.js';
import type { Look } from './blocking.js';
import { EncodedAnswer } from './encoded-answer.js';
import { SharedWatches } from './shared-watches.js';

export interface Asker {
  readonly call: Pick<HttpCall, 'over' | 'wait' | 'fail'>;
  readonly question: string;
  /** By which it looks. Any change of rights gives each caller new ones. */
  readonly rights: Rights;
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

/** By question. */
type Answers = Map<string, EncodedAnswer | Search>;

/** Any query string is a new question, so the cache is emptied when it reaches this size. */
export const maxCachedBytes = 16 * 1024 * 1024;
const entryOverheadBytes = 1024;

/** Many wait for the same, and are woken by the same change: the answer to a question is made once for a revision and the same rights. */
export class SharedAnswers {
  readonly watches = new SharedWatches();
  private revision = 0 as Revision;
  private byRights = new WeakMap<Rights, Answers>();
  private cachedBytes = 0;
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
      this.byRights = new WeakMap();
      this.cachedBytes = 0;
      this.revision = revision;
    }
    let answers = this.byRights.get(asker.rights);
    if (!answers) {
      answers = new Map();
      this.byRights.set(asker.rights, answers);
    }
    const known = answers.get(asker.question);
    if (known instanceof EncodedAnswer) asker.onAnswer(known, revision);
    else if (known) {
      known.others.add(asker);
      asker.call.wait({ cancel: () => void known.others.delete(asker) });
    } else this.search(asker, machine, answers);
  }

  private search(looker: Asker, machine: Machine, answers: Answers): void {
    const { revision } = machine;
    const { rights, question } = looker;
    const search: Search = { looker, others: new Set(), isDone: false };
    looker.look(machine, (found) => {
      search.isDone = true;
      const answer = new EncodedAnswer(found);
      answers.set(question, answer);
      if (revision === this.revision) this.account(rights, question, answer);
      for (const asker of [looker, ...search.others]) tell(asker, answer, revision);
    });
    if (search.isDone) return;
    answers.set(question, search);
    this.attend(search, answers);
  }

  /** The newest answer always stays, however large: its other askers are about to wake. */
  private account(rights: Rights, question: string, answer: EncodedAnswer): void {
    const bytes = question.length + answer.found.body.length + entryOverheadBytes;
    this.cachedBytes += bytes;
    if (this.cachedBytes <= maxCachedBytes) return;
    this.byRights = new WeakMap([[rights, new Map([[question, answer]])]]);
    this.cachedBytes = bytes;
  }

  /** A look ends without a word when its call fails or its caller leaves. While it lasts the loop is busy anyway, so to ask in each turn costs nothing. */
  private attend(search: Search, answers: Answers): void {
    const { looker, others, isDone } = search;
    if (isDone) return;
    if (!looker.call.over) {
      setImmediate(() => this.attend(search, answers));
      return;
    }
    if (answers.get(looker.question) === search) answers.delete(looker.question);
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
