/** The names of recently revoked tokens, so that the audit log can say whose token was presented. They grant nothing. */
import { limits } from '../../../base/limits.js';
import type { Token } from '../../model/users.js';
import type { Journal } from '../kv/journal.js';
import { RecordMap } from './record-map.js';

export interface RevokedToken extends Pick<Token, 'id' | 'user' | 'name' | 'sha256'> {
  readonly revokedAtMs: number;
  readonly isDerived?: true | undefined;
}

export class RevokedTokens {
  private readonly records: RecordMap<RevokedToken>;

  constructor(journal: Journal) {
    this.records = new RecordMap(journal, 'revoked/');
  }

  find(sha256: string, nowMs: number): RevokedToken | undefined {
    const token = this.records.get(sha256);
    return token && nowMs - token.revokedAtMs < limits.revokedTokenMs ? token : undefined;
  }

  /** Records the tokens, and deletes the records that are too old or too many. A rule has no secret to recognize. */
  add(tokens: readonly Token[], wallMs: number): void {
    const added = tokens.flatMap(({ id, user, name, sha256, rule, derived }): RevokedToken | [] =>
      rule ? [] : { id, user, name, sha256, revokedAtMs: wallMs, isDerived: derived && true },
    );
    if (added.length === 0) return;
    const known = this.records.all();
    const recent = known.filter(({ sha256 }) => this.find(sha256, wallMs));
    const kept = new Set(fairShare([...recent, ...added]));
    for (const each of known) if (!kept.has(each)) this.records.delete(each.sha256);
    for (const each of added) if (kept.has(each)) this.records.set(each.sha256, each);
  }

  load(name: string, json: string): void {
    this.records.load(name, json);
  }
}

/**
 * Users take turns at keeping a token, so that one who revokes many cannot push out another's leaked token. Each keeps
 * the latest ones, and short-lived derived tokens last.
 */
function fairShare(tokens: readonly RevokedToken[]): RevokedToken[] {
  const counts = new Map<string, number>();
  return tokens
    .toSorted((a, b) => Number(!!a.isDerived) - Number(!!b.isDerived) || b.revokedAtMs - a.revokedAtMs || b.id - a.id)
    .map((token) => {
      const turn = counts.get(token.user) ?? 0;
      counts.set(token.user, turn + 1);
      return { token, turn };
    })
    .sort((a, b) => a.turn - b.turn)
    .slice(0, limits.revokedTokens)
    .map(({ token }) => token);
}
