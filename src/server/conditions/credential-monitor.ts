/** Logs the credentials that expire soon, and forgets those that have been renewed or are no longer used. */
import { findConditions } from '../../base/conditions/table.js';
import type { Boundary } from '../../base/faults.js';
import { wallNow } from '../../base/wall-clock.js';
import type { Calls } from '../call/calls.js';
import { PeerQuerier } from '../peer-query/peer-querier.js';
import { credentialFacts } from './credential-facts.js';

const checkEveryMs = 2_000;
const repeatAfterMs = 86_400_000;

export class CredentialMonitor {
  /** It reports on this member's own connections. */
  readonly waitsUntilCurrent = false;
  readonly periodic = { everyMs: checkEveryMs, run: () => this.tick() };
  private readonly querier: PeerQuerier<'handshakes'>;
  private readonly boundary: Boundary;
  /** When each current condition was last logged, by its title. */
  private loggedAt = new Map<string, number>();

  constructor(private readonly calls: Calls) {
    this.querier = new PeerQuerier(calls.replica, 'handshakes');
    this.boundary = calls.replica.faults.boundary('conditions', calls.log);
  }

  private async tick(): Promise<void> {
    await this.boundary.round('credentials', () => {
      this.log(wallNow());
      return this.forget(wallNow());
    });
  }

  private log(nowMs: number): void {
    const before = this.loggedAt;
    this.loggedAt = new Map();
    for (const { kind, subject, title, message, remedy } of findConditions(credentialFacts(this.calls), nowMs)) {
      const atMs = before.get(title) ?? Number.NEGATIVE_INFINITY;
      const isDue = nowMs - atMs >= repeatAfterMs;
      if (isDue) this.calls.log.warn({ condition: kind, subject }, `${message}; ${remedy}`);
      this.loggedAt.set(title, isDue ? nowMs : atMs);
    }
  }

  /** A program may connect to another member after its certificate is renewed, so all of them are asked. */
  private async forget(nowMs: number): Promise<void> {
    const { deniedTokens, tls } = this.calls;
    deniedTokens.forgetUnused(nowMs);
    tls?.clients?.forgetUnused(nowMs);
    const names = tls?.clients?.idleNames(nowMs) ?? [];
    if (names.length === 0) return;
    const { responses } = await this.querier.queryEach(() => names);
    tls?.clients?.forgetRenewed([...responses.values()].flat());
  }
}
