/** Warnings about settings that do not suit a service's instances. They are not errors, because the instances may change. */
import { conditionOf } from '../base/registry/condition.js';
import { mainAddressOf, preferred, splitByVersion } from '../base/registry/traffic.js';
import type { Instance, QuorateClient, VersionShare } from '../client/index.js';
import { counted } from './output/table.js';
import type { ServiceName } from './parse.js';

/** Omitted settings are not checked. */
interface CheckedSettings {
  readonly policy: string;
  readonly hashHeader?: string | undefined;
  readonly split?: readonly VersionShare[] | undefined;
  readonly hasChecks?: boolean | undefined;
  readonly minUsable?: number | undefined;
  readonly selfPreservationMin?: number | undefined;
}

export async function serviceWarnings(
  { registry }: QuorateClient,
  { namespace, service }: ServiceName,
  { policy, hashHeader, split = [], hasChecks, minUsable = 0, selfPreservationMin = 0 }: CheckedSettings,
): Promise<string[]> {
  const name = `${namespace}/${service}`;
  const warnings: string[] = [];
  if (hashHeader && policy !== 'consistent_hash')
    warnings.push(`the hash header only applies to consistent_hash, and the policy of ${name} is ${policy}`);
  if (split.length === 0 && !hasChecks && !minUsable && !selfPreservationMin) return warnings;

  const instances = await registry.listInstances(namespace, service);
  warnings.push(...splitWarnings(name, split, instances));
  const own = instances.filter(({ checks }) => checks.length > 0).length;
  if (hasChecks && own > 0)
    warnings.push(`${own} of ${instances.length} instances have checks of their own, and do not use those of ${name}`);
  const usable = countUsable(instances);
  if (minUsable > 0 && usable <= minUsable)
    warnings.push(
      `${name} has ${counted(usable, 'usable instance')} and a minimum of ${minUsable}, so drains and status overrides need --force until it has ${minUsable + 1}`,
    );
  if (instances.length < selfPreservationMin)
    warnings.push(
      `${name} has ${counted(instances.length, 'instance')}, so self-preservation cannot trigger until it has ${selfPreservationMin}`,
    );
  return warnings;
}

/** As in the cluster's own check, SUSPECT instances do not count, and those with the same address count once. */
function countUsable(instances: readonly Instance[]): number {
  const serving = instances.filter((each) => conditionOf(each) === 'serving');
  return new Set(serving.map((each) => mainAddressOf(each) ?? each.id)).size;
}

/** Reports shares that differ from the actual traffic, for example because of a misspelled version. */
function* splitWarnings(name: string, split: readonly VersionShare[], all: readonly Instance[]): Generator<string> {
  const { chosen } = preferred(all);
  const running = new Set(chosen.map(({ version }) => version));
  for (const { version, percent } of split)
    if (!running.has(version))
      yield `no usable instance has version "${version}"${percent > 0 ? `, so its ${percent}% goes to other versions` : ''}; "quorate service instances ${name}" lists the versions`;
  const groups = splitByVersion(chosen, split);
  for (const { version, percent } of split) {
    const group = groups.find(({ instances }) => instances.some((instance) => instance.version === version));
    const actual = Number(((group?.share ?? 0) * 100).toFixed(2));
    if (actual <= percent) continue;
    const gets = group?.version === version ? `${actual}% of the traffic` : 'traffic';
    yield `version "${version}" gets ${gets} despite its share of ${percent}%, because other versions have no usable instance in ${name}`;
  }
}
