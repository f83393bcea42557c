/** Conditions of the services that depend on another region. */
import { confirmationAgeText, type RemoteUse } from '../registry/remote-use.js';
import { utcText } from '../text/instant.js';
import type { Occurrence } from './condition.js';
import { counted, namesText } from './text.js';

/** A region sync, which may have stopped and left remote instances or an evacuation. */
export interface SyncFacts {
  readonly name: string;
  /** Undefined if the caller may not read the sync's replicas. */
  readonly isActive: boolean | undefined;
  /** The active replica's first problem, or empty. */
  readonly problem: string;
  /** The started ones. */
  readonly evacuations: readonly EvacuationFacts[];
  readonly services: readonly RemoteUse[];
}

export interface EvacuationFacts {
  readonly pattern: string;
  readonly operatorName: string;
  readonly reason: string;
  readonly atMs: number;
  /** The services that it covers, as `namespace/service`. */
  readonly services: readonly string[];
}

/** A sync that cannot reach one of its regions may seem stopped, so the link is always a suspect. */
function repairOf({ name, isActive }: SyncFacts): string {
  const link = `restore the network link to region ${name}`;
  const first = isActive
    ? `the sync is running: ${link} if it is down`
    : `start the sync, or if it is running, ${link}`;
  return `${first}, or fix the problem that "quorate region status" names (docs/operations/runbook.md#region-sync)`;
}

export function evacuations(syncs: readonly SyncFacts[]): Occurrence[] {
  return syncs.flatMap((sync) => {
    const servedLocally = new Set(sync.services.flatMap((each) => (each.healthyLocal > 0 ? each.service : [])));
    return sync.evacuations.map(({ pattern, operatorName: author, reason, atMs, services }) => {
      const title = `${pattern} is evacuated to region ${sync.name}`;
      const local = services.filter((each) => servedLocally.has(each));
      const fallback = `; the local instances of ${namesText(local)} get traffic, because no remote one is known to be healthy`;
      return {
        subject: pattern,
        title,
        message: `${title}${author && ` by ${author}`} since ${utcText(atMs)}${reason && `: ${reason}`}${local.length > 0 ? fallback : ''}`,
        remedy: 'end the evacuation with "quorate region return"',
        namespace: pattern.slice(0, pattern.indexOf('/')),
        author,
        reason,
        affected: services,
        sinceMs: atMs,
      };
    });
  });
}

export function failovers(syncs: readonly SyncFacts[]): Occurrence[] {
  return syncs.flatMap(({ name, services }) =>
    services
      .filter(({ state }) => state === 'failover')
      .map(({ service, healthyLocal, remote }) => ({
        subject: service,
        title: `${service} is in failover to region ${name}`,
        message: `${service} has ${counted(healthyLocal, 'healthy local instance')}, and ${usesText(remote, name)}`,
        remedy: 'restore the local instances (docs/operations/runbook.md#service-in-failover)',
      })),
  );
}

/** Copies become SUSPECT when their lease expires, a minute after the sync has stopped. */
export function unconfirmedCopies(syncs: readonly SyncFacts[], nowMs: number): Occurrence[] {
  return syncs.flatMap((sync) => {
    const { name, isActive, services } = sync;
    return services
      .filter(({ remote, suspect }) => suspect > 0 || (isActive === false && remote > 0))
      .map((each) => {
        const { service, remote, suspect } = each;
        const confirmed = `${suspect > 0 ? 'SUSPECT and ' : ''}last confirmed ${confirmationAgeText(each, nowMs)} ago`;
        return {
          severity: suspect > 0 ? 'fault' : 'warning',
          subject: service,
          title: `The remote instances of ${service} are no longer confirmed`,
          message: `${service} ${usesText(remote, name)}, ${confirmed}`,
          remedy: `${repairOf(sync)}; if the remote instances are unreachable, remove them with "quorate region cleanup --name ${name} --services ${service}"`,
        };
      });
  });
}

export function stalledSyncs(syncs: readonly SyncFacts[]): Occurrence[] {
  return syncs.flatMap((sync) => {
    const { name, isActive, problem: reported } = sync;
    const problem = isActive === false ? 'no replica is active' : reported;
    const title = `The region sync ${name} ${isActive ? 'has a problem' : 'is stalled'}`;
    return problem
      ? { subject: `sync ${name}`, title, message: `region sync ${name}: ${problem}`, remedy: repairOf(sync) }
      : [];
  });
}

function usesText(remote: number, region: string): string {
  return `uses ${counted(remote, 'instance')} of region ${region}`;
}
