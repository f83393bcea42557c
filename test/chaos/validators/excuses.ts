/**
 * What the validators let pass because of a fault. Each excuse is a limit of the product, so it names the section of the
 * manual that states it, and every run reports how often it was used.
 */
export const excuses = {
  lateExpiry: {
    what: 'late expiries that a watch saw during a fault',
    manual: 'docs/reference/registry.md#leases-ttls-and-heartbeats',
  },
  lostLease: {
    what: 'leases that a running owner lost during a fault',
    manual: 'docs/reference/registry.md#leases-ttls-and-heartbeats',
  },
  lostInstances: {
    what: 'times that a consumer lost most instances after an outage',
    manual: 'docs/reference/registry.md#self-preservation',
  },
  suspectInstances: {
    what: 'lists with running instances as SUSPECT during a fault',
    manual: 'docs/reference/registry.md#leases-ttls-and-heartbeats',
  },
  staleRead: {
    what: 'reads during a fault, which may be stale and are not checked',
    manual: 'docs/reference/registry.md#without-a-quorum',
  },
  acceptedLoss: {
    what: 'rounds in which the only member lost writes and reported it',
    manual: 'docs/operations/backup-and-repair.md#accept-data-loss',
  },
} as const;

export type Excuse = keyof typeof excuses;

export function excuseLine(excuse: Excuse, count: number): string {
  const { what, manual } = excuses[excuse];
  return `excused ${count} ${what} (${manual})`;
}
