/** The login sessions that were ended by a logout. Sessions are signed tokens, so only the ended ones are stored. */
import type { Principal } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import type { Journal } from '../kv/journal.js';
import { RecordMap } from './record-map.js';

export interface LoginSession {
  /** The session token without its signature. */
  readonly id: string;
  /** The principal of the password that the user logged in with. */
  readonly principal: Principal;
  /** Expiry as Unix time in milliseconds. */
  readonly untilMs: number;
}

/** Ends all sessions of a password that expire no later than `untilMs`. */
export type Cutoff = Omit<LoginSession, 'id'>;

/** A record outlives its session by this long, because a member's clock may be behind the leader's. */
const clockSkewMs = 3_600_000;

export class EndedSessions {
  private readonly sessions: RecordMap<LoginSession>;
  private readonly cutoffs: RecordMap<Cutoff>;

  constructor(
    journal: Journal,
    private readonly exists: (principal: Principal) => boolean,
  ) {
    this.sessions = new RecordMap(journal, 'logout/');
    this.cutoffs = new RecordMap(journal, 'cutoff/');
  }

  /** The number of stored records. */
  get size(): number {
    return this.sessions.size + this.cutoffs.size;
  }

  has({ id, principal, untilMs }: LoginSession): boolean {
    if (this.sessions.size > 0 && this.sessions.get(id)) return true;
    return this.cutoffs.size > 0 && untilMs <= (this.cutoffs.get(String(principal))?.untilMs ?? 0);
  }

  /** Records a logout, and deletes the records of sessions that are invalid anyway. */
  add({ id, principal, untilMs }: LoginSession, wallMs: number, maxSessions: number = limits.endedSessions): void {
    this.sessions.set(id, { id, principal, untilMs });
    const isObsolete = (each: Cutoff): boolean => each.untilMs + clockSkewMs <= wallMs || !this.exists(each.principal);
    for (const each of this.sessions.all(isObsolete)) this.sessions.delete(each.id);
    for (const each of this.cutoffs.all(isObsolete)) this.cutoffs.delete(String(each.principal));
    if (this.sessions.size > maxSessions) this.evict();
  }

  load(name: string, json: string): void {
    this.sessions.load(name, json);
    this.cutoffs.load(name, json);
  }

  /**
   * Replaces the older half of one user's records with a cutoff, so that no ended session becomes valid again. The
   * cutoff also ends that user's other old sessions, so it falls on the user who logged out most often.
   */
  private evict(): void {
    const byPrincipal = new Map<Principal, LoginSession[]>();
    for (const each of this.sessions.all())
      if (!byPrincipal.get(each.principal)?.push(each)) byPrincipal.set(each.principal, [each]);
    const [most = []] = [...byPrincipal.values()].sort((a, b) => b.length - a.length);
    const evicted = most.sort((a, b) => a.untilMs - b.untilMs).slice(0, Math.ceil(most.length / 2));
    for (const { id } of evicted) this.sessions.delete(id);
    const newest = evicted.at(-1);
    if (!newest || this.has(newest)) return;
    this.cutoffs.set(String(newest.principal), { principal: newest.principal, untilMs: newest.untilMs });
  }
}
