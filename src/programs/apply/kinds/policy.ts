import * as z from 'zod';
import { concurrently } from '../../../base/async/concurrently.js';
import { sideEffects } from '../../../base/documents/side-effects.js';
import { limits } from '../../../base/limits.js';
import type { ReleasePolicy, ReleaseStep } from '../../../client/index.js';
import { policyWarnings } from '../../../terminal/policy-warnings.js';
import { checkConditions, checkStepDuration, stepsOf } from '../../../validation/rollout.js';
import type { Cluster } from '../cluster.js';
import { duration, durationMs, durationText, positive, texts, withoutDefaults } from '../fields.js';
import type { ResourceKind } from '../resource-kind.js';
import { checkPatternName, namespaceOf } from './names.js';

const step = z.strictObject({
  count: positive.optional().describe('The maximum number of consumers.'),
  percent: positive.max(100).optional().describe('The share of the consumers.'),
  for: duration.optional().describe('How long the step must stay healthy. Default: 5m.'),
  approval: z.boolean().optional().describe('After this step, the release waits for "quorate config advance".'),
  services: texts.optional(),
  zones: texts.optional(),
  versions: texts.optional(),
  where: texts.optional().describe('Label selectors, such as "tier in (beta, staff)".'),
  by: z.string().optional().describe('Selects whole groups that share this label.'),
});
const spec = z.strictObject({
  steps: z.array(step).optional(),
  conditions: texts.optional().describe('PromQL queries that end with a threshold.'),
  bake: duration.optional(),
  tolerate: z.array(z.enum(sideEffects)).optional().describe('Intended effects that cause no rollback.'),
  requireRelease: z.boolean().optional(),
  requireSignal: z.boolean().optional(),
  requireTraffic: z.boolean().optional(),
  protectInUse: z.boolean().optional(),
});
export type Policy = z.infer<typeof spec>;
type Rules = Partial<Omit<ReleasePolicy, 'pattern'>>;

export const policyKind: ResourceKind<Policy, Policy> = {
  kind: 'policy',
  section: 'policies',
  description: 'Release policies by document, or by a prefix followed by *.',
  spec,
  isNamespaced: true,
  checkName: checkPatternName,
  list: async (cluster, namespaces) => (await readAll(cluster, namespaces)).map(([name]) => name),
  read: (cluster, names) => readAll(cluster, new Set(names.map(namespaceOf))),
  desired(_name, policy) {
    const rules = rulesOf(policy);
    checkConditions(policy.conditions ?? []);
    checkStepDuration(durationMs(policy.bake), 'bake');
    const messages = (policy.steps ?? []).map(({ count, percent, by = '', ...each }) => {
      const { services = [], zones = [], versions = [], where: expressions = [] } = each;
      return {
        count,
        percent,
        by,
        who: { services, zones, versions, expressions },
        forMs: durationMs(each.for),
        bake: false,
        approval: each.approval ?? false,
        remainingServices: false,
      };
    });
    return canonical({ ...rules, steps: stepsOf(messages, false).map(({ who, ...rest }) => ({ ...who, ...rest })) });
  },
  laneOf: ({ name }) => namespaceOf(name),
  steps({ name, desired }, { cluster }) {
    const { policies } = cluster.client.config;
    if (!desired) return [{ phase: 'remove', run: () => policies.delete(name) }];
    const { conditions } = desired;
    const dryRun = async () => conditions && cluster.dryRun({ conditions });
    return [{ phase: 'finish', run: () => policies.put(name, rulesOf(desired)), dryRun }];
  },
  async *validate(outcome) {
    const added = outcome.changes(policyKind).flatMap(({ name, current }) => (current ? [] : namespaceOf(name)));
    for (const namespace of new Set(added)) {
      const count =
        (await outcome.before(policyKind, namespace)).size + added.filter((each) => each === namespace).length;
      if (count > limits.releasePolicies)
        yield { message: `namespace ${namespace} can have at most ${limits.releasePolicies} release policies` };
    }
  },
  async warnings(outcome) {
    const found: string[] = [];
    for (const { name, desired } of outcome.changes(policyKind)) {
      if (!desired) continue;
      const names = [...(await outcome.after(policyKind, namespaceOf(name))).keys()];
      for (const warning of policyWarnings(name, rulesOf(desired), names, 'requireRelease'))
        found.push(`policy ${name}: ${warning}`);
    }
    return found;
  },
};

export function rulesOf({ steps = [], bake, ...rest }: Policy): Rules {
  const stepOf = ({ for: time, where: expressions, ...each }: z.infer<typeof step>): ReleaseStep => ({
    ...each,
    expressions,
    forMs: durationMs(time),
  });
  return { ...rest, steps: steps.map(stepOf), bakeMs: durationMs(bake) };
}

async function readAll({ client }: Cluster, namespaces: Iterable<string>) {
  const lists = await concurrently(namespaces, async (namespace) =>
    (await client.config.policies.list(namespace)).map(
      (each) => [`${namespace}/${each.pattern}`, canonical(each)] as const,
    ),
  );
  return lists.flat();
}

function canonical({
  steps = [],
  conditions,
  bakeMs,
  tolerate = [],
  requireRelease,
  requireSignal,
  requireTraffic,
  protectInUse,
}: Rules): Policy {
  const stepOf = ({ count, percent, forMs, approval, services, zones, versions, expressions, by }: ReleaseStep) =>
    withoutDefaults({
      count: count || undefined,
      percent: percent || undefined,
      for: durationText(forMs),
      approval,
      services: services?.slice(),
      zones: zones?.slice(),
      versions: versions?.slice(),
      where: expressions?.slice(),
      by,
    });
  return withoutDefaults({
    steps: steps.map(stepOf),
    conditions: conditions?.slice(),
    bake: durationText(bakeMs),
    tolerate: sideEffects.filter((each) => tolerate.includes(each)),
    requireRelease,
    requireSignal: requireSignal || requireTraffic,
    requireTraffic,
    protectInUse,
  });
}
