/** Random reads of services, checks and nodes. */
import type { Dice } from '../../../etcd/fuzz/dice.js';
import { externalNodes, serviceIds, serviceNames, statuses } from './names.js';

/** @param agentNodes the nodes of the hosts */
export function readServices(dice: Dice, agentNodes: readonly string[]): string {
  const name = dice.pick(serviceNames);
  const id = dice.pick(serviceIds);
  const node = dice.pick([...agentNodes, ...externalNodes]);
  return `GET /v1/${dice.pick([
    `health/service/${name}`,
    `health/service/${name}`,
    `health/service/${name}?passing`,
    `health/service/${name}?tag=a`,
    `health/checks/${name}`,
    `health/node/${node}`,
    // Without the nodes, of which each server has others.
    `health/state/${dice.pick(['any', ...statuses])}?filter=ServiceID%20!=%20%22%22`,
    `catalog/service/${name}`,
    `catalog/service/${name}?tag=b`,
    'catalog/services',
    `catalog/node/${node}`,
    'agent/services',
    `agent/service/${id}`,
    'agent/checks',
    `agent/health/service/name/${name}`,
    `agent/health/service/id/${id}`,
  ])}`;
}
