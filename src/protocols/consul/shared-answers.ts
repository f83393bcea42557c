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
  /** The permissions that the query runs with. Any permission change gives every caller a new object. */
  readonly rights: Rights;
  readonly look: Look;
  onAnswer(answer: EncodedAnswer, revision: Revision): void;
  /** Called when the shared query was abandoned, so this request must run its own. Must not throw. */
  wake(): void;
}

/** A query in flight. One request runs it, possibly over many event loop turns, and the others wait for its result. */
interface Search {
  readonly looker: Asker;
  readonly others: Set<Asker>;
  isDone: boolean;
}

/** Cached responses and in-flight queries, by query key. */
type Answers = Map<string, EncodedAnswer | Search>;

/** Every distinct query string adds an entry, so the cache is cleared when it reaches this size. */
export const maxCachedBytes = 16 * 1024 * 1024;
const entryOverheadBytes = 1024;

/**
 * Deduplicates blocking queries. One change often wakes many identical queries, so each response is computed once per
 * revision and set of permissions.
 */
export class SharedAnswers {
  readonly watches = new SharedWatches();
  private revision = 0 as Revision;
  private byRights = new WeakMap<Rights, Answers>();
  private cachedBytes = 0;
  private hasLeader: boolean | undefined;

  /**
   * Whether the cluster has a leader. The result is cached for one batch of responses, because building the status is
   * expensive.
   */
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

  /**
   * Accounts for a cached response. The newest one is always kept, however large, because more requests for it are
   * about to wake.
   */
  private account(rights: Rights, question: string, answer: EncodedAnswer): void {
    const bytes = question.length + answer.found.body.length + entryOverheadBytes;
    this.cachedBytes += bytes;
    if (this.cachedBytes <= maxCachedBytes) return;
    this.byRights = new WeakMap([[rights, new Map([[question, answer]])]]);
    this.cachedBytes = bytes;
  }

  /**
   * Detects an abandoned query, which never calls back if its request fails or its client disconnects. Polling on every
   * event loop turn is free, because the query keeps the loop busy anyway.
   */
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

/** Delivers a response to one waiter. An exception fails that waiter's request, not the request that ran the query. */
function tell(asker: Asker, answer: EncodedAnswer, revision: Revision): void {
  try {
    asker.onAnswer(answer, revision);
  } catch (thrown) {
    asker.call.fail(thrown);
  }
}
