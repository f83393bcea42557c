/** Finds the consumers of a planned release that have no health signal, and says how to add one. */
import type { StateMachine } from '../../core/machine/state-machine.js';
import { parseCondition } from '../../validation/metric-condition.js';
import { cohortsOf } from './cohort.js';
import type { ExaminedConsumer } from './consumer-health.js';
import { describeConditions } from './metrics/check.js';
import type { MetricSource } from './metrics/prometheus.js';
import type { Planned } from './plan.js';

const listedServices = 3;

export function unverifiedOf(planned: Planned): ExaminedConsumer[] {
  const {
    plan: { guard: analysis },
    steps,
  } = planned;
  if (!analysis) return [];
  const variables = (analysis.conditions ?? [])
    .map((text) => parseCondition(text).variables)
    .filter((used) => mayHaveControl(planned) || used.every(({ group }) => group !== 'control'));
  const needsInstance = variables.flat().some(({ attribute }) => attribute === 'hosts' || attribute === 'addresses');
  const all = new Map(steps.flatMap(({ examined }) => examined.map((each) => [each.name, each] as const)));
  return [...all.values()].filter(
    ({ hasSignal, instances }) => !hasSignal && (variables.length === 0 || (needsInstance && instances.length === 0)),
  );
}

/** Evaluates the conditions for the first step's consumers, which reveals a misspelled metric or a reversed threshold. */
export async function conditionWarnings(source: MetricSource | undefined, planned: Planned): Promise<string[]> {
  const { added = [], examined = [] } = planned.steps[0] ?? {};
  const names = new Set(added.map(({ name }) => name));
  const cohorts = cohortsOf(examined.map((each) => ({ ...each, has: names.has(each.name) })));
  const { guard } = planned.plan;
  const problems = await describeConditions(source, guard?.conditions ?? [], cohorts);
  const warnings = problems.map((text) => `before the release, ${text}`);
  const comparesGroups = guard?.conditions?.some((text) =>
    parseCondition(text).variables.some(({ group }) => group === 'control'),
  );
  if (comparesGroups && !mayHaveControl(planned))
    warnings.push('the first step leaves no control group, so conditions that use it are skipped');
  return warnings;
}

/** Names the services at which a policy that requires traffic would stop the release. */
export function trafficWarnings(
  { rules }: StateMachine,
  namespace: string,
  { keys, plan, steps }: Planned,
  mayName: boolean,
): string[] {
  const { requireTraffic } = rules.policyOfRelease({ namespace, versions: keys.map((key) => ({ key })) });
  if (!requireTraffic || plan.guard?.conditions?.length) return [];
  const silent = cohortsOf(steps.flatMap(({ examined }) => examined)).filter(({ consumers }) =>
    consumers.every(({ calls, job }) => calls === 0 && !job?.hasSignal),
  );
  if (silent.length === 0) return [];
  const names = mayName
    ? silent
        .slice(0, listedServices)
        .map(({ name }) => name)
        .join(', ')
    : 'a service';
  return [
    `the release policy requires traffic, and ${names} reported no requests: the release will wait, unless you add a --condition`,
  ];
}

/** The consumers that a step's filters exclude are not counted, but belong to the control group. */
function mayHaveControl({ plan, chosen, of }: Planned): boolean {
  return of === 0 || chosen < of || Object.values(plan.steps[0]?.who ?? {}).some(({ length }) => length > 0);
}

/** @param mayName false if the caller may not learn which services consume the documents */
export function adviceFor(unverified: readonly ExaminedConsumer[], mayName: boolean): string[] {
  const linked = unverified.filter(({ instances }) => instances.length > 0);
  const unlinked = unverified.filter(({ instances, job }) => instances.length === 0 && !job);
  const services = mayName ? [...new Set(linked.flatMap((each) => each.services))].sort() : [];
  const commands = (mayName ? services.slice(0, listedServices) : ['SERVICE']).map(
    (service) => `"quorate service set ${service} --check http/health"`,
  );
  const causes: readonly (readonly [readonly ExaminedConsumer[], string])[] = [
    [linked, `no health check: add one, as in ${commands.join(', ')}`],
    [
      unlinked.filter(({ instance }) => instance !== ''),
      'an "instance" that is not registered: use an ID that "quorate service instances SERVICE" shows',
    ],
    [
      unlinked.filter(({ instance, isPassive }) => instance === '' && !isPassive),
      'no registered instance: register the program with a health check, and name its "service" and "instance" in the consumer identity',
    ],
    [
      unlinked.filter(({ isPassive }) => isPassive),
      'no registered instance: register the program with a health check, at its own address and under its application name',
    ],
    [
      unverified.filter(({ job }) => job),
      'runs that end without a known cause: report how each run ends, or start the job with "quorate run --job"',
    ],
  ];
  return causes.flatMap(([{ length }, text]) =>
    length === 0 ? [] : `${length} ${length === 1 ? 'consumer has' : 'consumers have'} ${text}`,
  );
}
