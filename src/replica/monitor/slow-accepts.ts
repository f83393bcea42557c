/** Decides whether waiting connections are an overload (overload.ts) or only a backlog (listen-backlogs.ts). */
import { LEASE_EXTENSION } from '../../core/machine/bounds.js';
import type { Command } from '../../core/machine/commands/all.js';
import type { OverloadMessage } from '../transport/transport.js';
import type { ListenBacklogs } from './listen-backlogs.js';
import type { Overload } from './overload.js';

/** After this long, clients have given up and are backing off, and an operator should know. */
const maxWaitMs = 15_000;
/** This many grants and renewals show a reconnect storm. A few can come from clients that start, or know only this member. */
const stormLeases = 32;

interface Dependencies {
  readonly overload: Pick<Overload, 'report' | 'onReport' | 'calmMs'>;
  readonly backlogs: Pick<ListenBacklogs, 'report' | 'onReport' | 'hasOwn' | 'isOnlyHere'>;
  now(): number;
}

export class SlowAccepts {
  /** How many leases this process has been asked to grant or renew, and when it was first asked. */
  private leases = 0;
  private firstLeaseAt = Number.POSITIVE_INFINITY;

  constructor(private readonly deps: Dependencies) {}

  /** Call for each command that this member submits. */
  onCommand(command: Command): void {
    const leases = leasesIn(command);
    if (leases > 0 && this.leases === 0) this.firstLeaseAt = this.deps.now();
    this.leases += leases;
    // A storm's renewals can follow the last slow connection, for example after their logins.
    if (leases > 0 && this.leases >= stormLeases && this.deps.backlogs.hasOwn) this.deps.overload.report();
  }

  /** @param sinceMs connections that have arrived at this member since then may be waiting */
  report(sinceMs: number): void {
    const { overload, backlogs, now } = this.deps;
    const hasLeaseClients = this.firstLeaseAt <= sinceMs || this.leases >= stormLeases;
    // Otherwise these clients may have found no other member, or be coming from an overloaded one.
    const areServedElsewhere = backlogs.isOnlyHere && overload.calmMs(now()) >= LEASE_EXTENSION.reconnectMs;
    if (hasLeaseClients || !areServedElsewhere || now() - sinceMs >= maxWaitMs) overload.report();
    else backlogs.report(sinceMs);
  }

  onMessage({ from, token: waitMs, isResponse: isBacklog }: OverloadMessage): void {
    const { overload, backlogs } = this.deps;
    if (isBacklog) backlogs.onReport(from, waitMs || undefined);
    else overload.onReport(from);
  }
}

function leasesIn(command: Command): number {
  switch (command.kind) {
    case 'leaseKeepAlive':
      return command.ids.length;
    case 'leaseGrant':
    case 'register':
    case 'znodeSession':
      return 1;
    case 'txn':
      return command.registry ? command.registry.grants.length + command.registry.renewals.length : 0;
    default:
      return 0;
  }
}
