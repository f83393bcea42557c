import { RecentMap } from '../../base/collections/recent-map.js';
import { limits } from '../../base/limits.js';
import { type Action, Actor, type AuditOutcome, entryText } from './entry.js';

interface Aggregate {
  readonly actor: Actor;
  readonly what: Action;
  readonly outcome: AuditOutcome;
  /** Occurrences not yet written. */
  count: number;
}

/** A token bucket that limits audit entries. */
interface Budget {
  lines: number;
  /**
   * Number of per-address summary entries started this minute, after the budget for individual entries (`lines`) ran
   * out.
   */
  addresses: number;
}

/**
 * Rate-limits audit entries for denied requests, so that a flood of them cannot rotate real history out of the files.
 * Repeats, and denials beyond the budget, are only counted. Each user has a budget. DNS has its own because source
 * addresses can be spoofed. All other unauthenticated callers share one.
 */
export class DeniedRequests {
  private readonly aggregates = new Map<string, Aggregate>();
  private readonly budgets = new RecentMap<string, Budget>(limits.users);

  constructor(private readonly write: (text: string) => void) {}

  add(actor: Actor, { action, name, detail }: Action, outcome: AuditOutcome): void {
    const maxLength = limits.auditDeniedNameLength;
    const what = { action, name: name?.slice(0, maxLength), detail: detail?.slice(0, maxLength) };
    const text = entryText(actor, what, outcome);
    if (this.countRepeat(text)) return;
    const { via, from, protocol, revoked } = actor.who;
    // Anyone can claim a user's name, but only its holder can present an expired or revoked token.
    const token = via === 'invalid' ? actor.who.token : undefined;
    const user = via === 'invalid' && token === undefined ? undefined : actor.who.user;
    const owner = `${token === undefined ? 'user' : 'ended tokens of'} ${user}`;
    const budget = this.budgetOf(user === undefined ? String(protocol === 'dns') : owner);
    if (budget.lines > 0) {
      budget.lines--;
      if (this.aggregates.size < limits.auditTrackedDenials)
        this.aggregates.set(text, { actor, what, outcome, count: 0 });
      this.write(text);
      return;
    }
    const keyOf = (address: string | undefined) => `${address} ${outcome} ${via} ${user} ${token}`;
    if (this.countRepeat(keyOf(from))) return;
    const address = budget.addresses++ < limits.auditFloodAddresses ? from : 'others';
    if (this.countRepeat(keyOf(address))) return;
    const many = new Actor(actor.member, { user, via, token, revoked, from: address });
    this.aggregates.set(keyOf(address), { actor: many, what: { action: 'various' }, outcome, count: 1 });
  }

  /** Writes the accumulated counts. */
  flush(): void {
    for (const each of this.aggregates.values()) {
      if (each.count > 0) this.write(entryText(each.actor, each.what, each.outcome, 0, each.count));
      each.count = 0;
    }
  }

  endMinute(): void {
    this.flush();
    this.aggregates.clear();
    for (const [owner, budget] of this.budgets) {
      budget.lines += limits.auditDenialsPerMinute;
      budget.addresses = 0;
      if (budget.lines >= limits.auditDenialBurst) this.budgets.delete(owner);
    }
  }

  private countRepeat(key: string): boolean {
    const known = this.aggregates.get(key);
    if (known) known.count++;
    return known !== undefined;
  }

  private budgetOf(owner: string): Budget {
    const known = this.budgets.get(owner);
    if (known) return known;
    const budget = { lines: limits.auditDenialBurst, addresses: 0 };
    this.budgets.set(owner, budget);
    return budget;
  }
}
