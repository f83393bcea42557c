/** Measures what each user, namespace and key prefix uses of this member. */

import type { Socket } from 'node:net';
import { ANONYMOUS, type Principal } from '../../base/ids.js';
import type { Log } from '../../base/log.js';
import type { AuthView } from '../../core/machine/views.js';
import { type Origin, originOf } from '../auth/origin.js';
import { type ConnectionUse, ConnectionUsers } from './connection-use.js';
import { rateWindowMs } from './rate.js';
import { RejectionDelays } from './rejection-delays.js';
import { Rejections } from './rejections.js';
import { ScopeMeters } from './scope-meters.js';
import { StoredUsage } from './stored-usage.js';
import { UserMeter } from './user-meter.js';

/** A connection over its quota is closed if it stays idle for this long after a rejected request. */
const lingerMs = 1_000;

export class Meters {
  readonly users = new Map<Principal, UserMeter>();
  readonly scopes = new ScopeMeters();
  readonly stored = new StoredUsage();
  readonly rejections: Rejections;
  readonly delays = new RejectionDelays();
  /** Connections whose latest request was rejected for the connections quota. */
  readonly surplus = new Set<ConnectionUse>();
  private readonly connections = new WeakMap<Origin, ConnectionUsers>();
  private windowAtMs = performance.now();
  private previousWindowAtMs = this.windowAtMs;

  constructor(log: Log) {
    this.rejections = new Rejections(log);
  }

  /** The time that `Rate.recent` covers. */
  get recentSeconds(): number {
    return Math.max(1, (performance.now() - this.previousWindowAtMs) / 1_000);
  }

  /** @param user a user's ID, or ANONYMOUS */
  useOf(origin: Origin, socket: Socket, user: Principal): ConnectionUse {
    let users = this.connections.get(origin);
    const last = users?.last;
    if (last?.meter.user === user) return last;
    const meter = this.users.get(user) ?? new UserMeter(user);
    this.users.set(user, meter);
    users ??= new ConnectionUsers(socket);
    this.connections.set(origin, users);
    return users.useBy(meter);
  }

  /** @param busyOrigins lists the connections with an open request or stream */
  tick(auth: AuthView, busyOrigins: () => Origin[]): void {
    const nowMs = performance.now();
    this.scopes.resetSampling();
    this.stored.dropIfExpired(nowMs);
    if (this.surplus.size > 0) this.closeSurplus(new Set(busyOrigins()), nowMs);
    if (nowMs - this.windowAtMs < rateWindowMs) return;
    this.previousWindowAtMs = this.windowAtMs;
    this.windowAtMs = nowMs;
    this.scopes.startWindow();
    for (const [user, meter] of this.users) {
      meter.requests.startWindow();
      meter.writes.startWindow();
      if (user === ANONYMOUS || auth.holderOf(user)) continue;
      this.users.delete(user);
      for (const connection of meter.usedConnections) connection.forget(meter);
      meter.usedConnections.clear();
    }
  }

  /** Spares connections with an open request or stream, which may be keeping a lease or session alive. */
  private closeSurplus(busy: ReadonlySet<Origin>, nowMs: number): void {
    for (const use of this.surplus) {
      const { rejectedAtMs, isOverQuota, connection } = use;
      if (use.delayedRejections > 0) continue;
      if (rejectedAtMs !== undefined && nowMs - rejectedAtMs < lingerMs) continue;
      this.surplus.delete(use);
      const isIdle = rejectedAtMs !== undefined && connection.last === use && !busy.has(originOf(connection.socket));
      if (isIdle && isOverQuota && !connection.isShared) connection.socket.destroy();
    }
  }
}
