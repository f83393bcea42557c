/** Decides whether a change is published at once, released to canaries, or proposed for review. */
import { closestMatch } from '../../../base/documents/key-pattern.js';
import type { CanaryOptions } from '../../../client/index.js';
import { CommandExit } from '../../../terminal/exit-codes.js';
import { sha256 } from '../../../terminal/folder/comparison.js';
import { counted } from '../../../terminal/output/table.js';
import { namespaceOf } from '../kinds/names.js';
import { namespaceKind } from '../kinds/namespace.js';
import { type Policy, policyKind, rulesOf } from '../kinds/policy.js';
import type { DocumentChange } from './compare.js';
import type { DocumentContext } from './context.js';
import { layersOf } from './stored.js';

/** With no field set, the change is published at once. */
export interface Route {
  readonly approvals?: number | undefined;
  /** Empty for a release with the steps of the policy in force. */
  readonly rollout?: CanaryOptions | undefined;
  readonly override?: string | undefined;
}

export function isImmediate({ approvals, rollout }: Route): boolean {
  return !approvals && !rollout;
}

export function routeText({ approvals, rollout, override }: Route): string | undefined {
  if (override) return 'bypasses review and release policies';
  const review = approvals && `needs ${counted(approvals, 'approval')}`;
  const tolerated = rollout?.tolerate?.length ? ` that tolerates ${rollout.tolerate.join(' and ')}` : '';
  return [review, rollout && `canary release${tolerated}`].filter(Boolean).join(', then a ') || undefined;
}

export function addsLayers({ current, desired }: DocumentChange): boolean {
  return desired?.layers.some((layer) => !layersOf(current).includes(layer)) ?? false;
}

/**
 * Returns the route of changes in one namespace. They follow the rules in force, so a commit cannot loosen a rule and
 * slip a change past it. Changes to existing documents also follow a rule that the same commit adds.
 */
export async function routeOf(context: DocumentContext, changes: readonly DocumentChange[]): Promise<Route> {
  const { outcome, options } = context;
  const namespace = namespaceOf(changes[0]?.name ?? '');
  const approvalsAt = async (when: 'before' | 'after') =>
    (await outcome[when](namespaceKind, namespace)).get(namespace)?.approvals ?? 0;
  const approvals = Math.max(
    await approvalsAt('before'),
    changes.some(({ current }) => current) ? await approvalsAt('after') : 0,
  );
  const { rollout, obstacle } = await releaseOf(context, changes, namespace);
  if (options.override)
    return approvals > 0 || rollout || isFrozen(context, changes) ? { override: options.override } : {};
  return { approvals: approvals || undefined, rollout: obstacle ? undefined : rollout };
}

function isFrozen({ freezes, graph }: DocumentContext, changes: readonly DocumentChange[]): boolean {
  const affected = [...graph.withDependents(new Set(changes.map(({ name }) => name)))].map(namespaceOf);
  return freezes.some(({ namespace }) => affected.includes(namespace));
}

/** Reports the changes for which a policy calls for a release, and that cannot be one. */
export async function checkReleasable(context: DocumentContext, changes: readonly DocumentChange[]): Promise<void> {
  const name = changes[0]?.name ?? '';
  const { guarded, obstacle } = await releaseOf(context, changes, namespaceOf(name));
  if (!guarded || !obstacle || context.options.override) return;
  const message = `a policy calls for a canary release of ${guarded}, but ${obstacle}, or use --override to reach all consumers at once`;
  context.problems.add(context.directory.locationOf({ kind: 'document', name }), message, CommandExit.PRECONDITION);
}

async function releaseOf(context: DocumentContext, changes: readonly DocumentChange[], namespace: string) {
  const { graph } = context;
  const named = new Set(changes.map(({ name }) => name));
  // A dependent that does not exist yet is created by its own change.
  const affected = [...graph.withDependents(named)].filter((name) => named.has(name) || graph.current(name));
  let guarded: string | undefined;
  let rollout: CanaryOptions | undefined;
  let added: CanaryOptions | undefined;
  for (const name of affected) {
    const [before, after] = [await policyOf(context, 'before', name), await policyOf(context, 'after', name)];
    if (!(isGradual(before) || isGradual(after)) || !(await reachesReaders(context, name))) continue;
    // A new document has no consumers, so its release would wait for one.
    if (before?.requireRelease || (graph.current(name) && isGradual(before))) rollout = {};
    else if (graph.current(name) && after) {
      const { steps, conditions, bakeMs, tolerate } = rulesOf(after);
      added = { steps, conditions, bakeMs, tolerate };
    }
    if (rollout ?? added) guarded ??= name;
  }
  const outside = affected.find((name) => namespaceOf(name) !== namespace);
  const relayered = changes.find(addsLayers);
  const obstacle =
    (outside && `a release covers one namespace, and this changes both ${namespace} and ${outside}: move the layer`) ??
    (relayered && `a release cannot add layers to ${relayered.name}: add them in a commit that keeps its merged value`);
  rollout ??= added;
  const { tolerate } = context.options;
  if (rollout && tolerate) rollout = { ...rollout, tolerate: [...new Set([...(rollout.tolerate ?? []), ...tolerate])] };
  return { guarded, rollout, obstacle };
}

async function policyOf(
  { outcome }: DocumentContext,
  when: 'before' | 'after',
  name: string,
): Promise<Policy | undefined> {
  const policies = [...(await outcome[when](policyKind, namespaceOf(name)))].map(([pattern, policy]) => ({
    pattern,
    policy,
  }));
  return closestMatch(policies, name)?.policy;
}

function isGradual({ requireRelease, requireSignal, requireTraffic, steps, conditions, bake }: Policy = {}): boolean {
  return Boolean(requireRelease || requireSignal || requireTraffic || steps || conditions || bake);
}

/** False if only the own values or layers change, and not the merged value. */
async function reachesReaders({ graph, results }: DocumentContext, name: string): Promise<boolean> {
  const [current, result] = [graph.current(name), await results.of(name)];
  if (!current || !result || result.confidential) return true;
  return current.sha256 !== sha256(result.value) || current.contentType !== result.contentType;
}
