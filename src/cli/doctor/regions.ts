import { isDenial, QuorateError } from '../../base/errors.js';
import { QuorateClient } from '../../client/quorate-client.js';
import { getRegion } from '../../programs/region/region-client.js';
import { ageText, type ServiceStatus, type SyncStatus, statusOfSyncs } from '../../programs/region/status.js';
import type { Servers } from '../../terminal/call.js';
import { openConnection } from '../../terminal/connect/connect.js';
import { leaderOf, type MemberView } from '../../terminal/connect/member-views.js';
import { CommandError } from '../../terminal/exit-codes.js';
import { counted } from '../../terminal/output/table.js';
import { type Finding, finding } from './findings.js';

const repair =
  'start the sync, or fix the problem that "quorate region status" names (docs/operations/runbook.md#region-sync)';

/** Reports the syncs that have stalled, and the services that depend on another region. */
export async function examineRegions(
  servers: Servers,
  members: readonly MemberView[],
  timeoutMs: number,
): Promise<Finding[]> {
  if (!leaderOf(members)) return [];
  const endpoints = members.flatMap(({ status, address }) => (status ? address : []));
  const connection = openConnection({ ...servers, endpoints, timeoutMs, consumer: false });
  const client = new QuorateClient(connection);
  let isAffected = false;
  try {
    const region = await getRegion(connection, { withServices: true });
    isAffected = Boolean(region.services?.length);
    return (await statusOfSyncs(client, region)).flatMap(checkSync);
  } catch (error) {
    if (!(error instanceof QuorateError || error instanceof CommandError)) throw error;
    if (!isAffected && (error instanceof CommandError || isDenial(error.reason))) return [];
    return [finding('regions', 'cluster', 'warning', `not checked: ${error.message}`, 'try "quorate region status"')];
  } finally {
    await client.close();
  }
}

function checkSync(sync: SyncStatus): Finding[] {
  const { name, active, replicas, services } = sync;
  const problem = active === null ? 'no replica is active' : replicas.find(({ id }) => id === active)?.problem;
  const findings = services.flatMap((each) => checkService(each, sync) ?? []);
  return problem ? [finding('regions', `sync ${name}`, 'warning', problem, repair), ...findings] : findings;
}

function checkService(status: ServiceStatus, { name, active }: SyncStatus): Finding | undefined {
  const { service, state, healthyLocal, remote, suspect } = status;
  const uses = `uses ${counted(remote, 'instance')} of region ${name}`;
  const warning = (found: string, advice: string) => finding('regions', service, 'warning', found, advice);
  if (suspect > 0 || (active === null && remote > 0)) {
    const found = `${uses}, ${suspect > 0 ? 'SUSPECT and ' : ''}last confirmed ${ageText(status)} ago`;
    const advice = `${repair}; if the remote instances are unreachable, remove them with "quorate region cleanup --name ${name} --services ${service}"`;
    return finding('regions', service, suspect > 0 ? 'failure' : 'warning', found, advice);
  }
  if (state === 'evacuated') {
    const effect = remote > 0 ? `and ${uses}` : `but region ${name} has no usable instance, so local ones serve`;
    return warning(`is evacuated, ${effect}`, 'end the evacuation with "quorate region return"');
  }
  if (state !== 'failover') return undefined;
  const advice = 'restore the local instances (docs/operations/runbook.md#service-in-failover)';
  return warning(`has ${counted(healthyLocal, 'healthy local instance')}, and ${uses}`, advice);
}
