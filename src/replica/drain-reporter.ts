/** Reports the state of this member's subscribers to the drains that run on other members. */
import type { MemberId, Revision } from '../base/ids.js';
import { limits } from '../base/limits.js';
import { SubscribersQuery as Query, SubscribersState as State } from '../wire/proto/gen/internal.js';
import type { Subscribers, SubscribersQuery } from './watch/subscribers.js';

/** A drain that wants to be notified of changes until `until`. */
interface FollowingDrain {
  readonly peer: MemberId;
  readonly token: number;
  readonly query: SubscribersQuery;
  readonly until: number;
  sent: Uint8Array;
  /** The time and the value of `Subscribers.changes` when the state was last computed. */
  checkedAt: number;
  changes: number;
}

export class DrainReporter {
  private readonly drains = new Map<string, FollowingDrain>();

  constructor(
    private readonly subscribers: Subscribers,
    private readonly now: () => number,
    private readonly send: (to: MemberId, token: number, state: Uint8Array) => void,
  ) {}

  /** Responds to a query. A drain that ends sends no cancellation: it stops renewing its query. */
  onQuery(peer: MemberId, token: number, data: Uint8Array): void {
    const { namespace, service, revision, sought } = Query.decode(data);
    const query = { namespace, service, revision: revision as Revision, sought };
    const sent = this.encode(query);
    const checkedAt = this.now();
    const until = checkedAt + limits.drainResponseMs;
    const { changes } = this.subscribers;
    this.drains.set(`${peer} ${token}`, { peer, token, query, until, sent, checkedAt, changes });
    this.send(peer, token, sent);
  }

  /** Call when the connection to a peer changes. The peer may have restarted, and would then reuse its tokens. */
  forget(peer: MemberId): void {
    for (const [key, drain] of this.drains) if (drain.peer === peer) this.drains.delete(key);
  }

  /** Sends the states that have changed. One report covers all acknowledgments since the previous tick. */
  tick(): void {
    if (this.drains.size === 0) return;
    const now = this.now();
    for (const [key, drain] of this.drains) {
      if (now >= drain.until) this.drains.delete(key);
      // A watch can also become current without an acknowledgment, for example when its selector excludes the change.
      else if (drain.changes !== this.subscribers.changes || now - drain.checkedAt >= limits.drainPollMs)
        this.check(drain, now);
    }
  }

  private check(drain: FollowingDrain, now: number): void {
    const state = this.encode(drain.query);
    drain.checkedAt = now;
    drain.changes = this.subscribers.changes;
    if (Buffer.compare(state, drain.sent) === 0) return;
    drain.sent = state;
    this.send(drain.peer, drain.token, state);
  }

  private encode(query: SubscribersQuery): Uint8Array {
    const { missing, vanished, found, readers, ...numbers } = this.subscribers.report(query);
    return State.encode({
      ...numbers,
      missing: [...missing],
      vanished: [...vanished],
      found: [...found],
      readers: [...readers],
    });
  }
}
