/** The workloads that only some seeds have, so that a search for a bug in one of them can skip the other seeds. */
import type { Random } from '../../src/base/random.js';
import { drawCanaryReleases } from './canary-releases.js';
import { drawDiscovery } from './discovery.js';
import { drawLosing } from './losses.js';
import { drawMembershipPlan } from './operators.js';
import { drawTenants } from './tenants.js';
import { drawVersionMix } from './versions.js';
import type { World } from './world.js';

/** Each has its own random stream, so drawing it again gives the same result. */
const drawnFrom =
  <T>(stream: string, draw: (random: Random) => T) =>
  (world: World): T =>
    draw(world.random(stream));

export const workloads = {
  discovery: drawnFrom('discovery', drawDiscovery),
  losses: drawnFrom('losing', drawLosing),
  membership: drawnFrom('reshaping', drawMembershipPlan),
  releases: drawnFrom('guarded', drawCanaryReleases),
  tenants: drawnFrom('tenants', drawTenants),
  versions: drawnFrom('mixture', drawVersionMix),
};

export type Workload = keyof typeof workloads;

export function parseWorkloads(names: string | undefined): Workload[] {
  return (names?.split(',') ?? []).map((name) => {
    if (Object.hasOwn(workloads, name)) return name as Workload;
    throw new Error(`unknown workload "${name}"; choose from ${Object.keys(workloads).join(', ')}`);
  });
}
