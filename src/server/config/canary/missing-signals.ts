/** Finds the consumers of a planned release that have no health signal, and says how to add one. */
import type { ExaminedConsumer } from './consumer-health.js';
import { parseCondition } from './metrics/condition.js';
import type { Planned } from './plan.js';

const listedServices = 3;

export function unverifiedOf({ plan: { guard }, steps }: Planned): ExaminedConsumer[] {
  if (!guard) return [];
  const variables = (guard.conditions ?? []).map((text) => parseCondition(text).variables);
  const needsInstance = variables.flat().some(({ attribute }) => attribute === 'hosts' || attribute === 'addresses');
  const all = new Map(steps.flatMap(({ unverified }) => unverified.map((each) => [each.name, each] as const)));
  return [...all.values()].filter(
    ({ instances }) => variables.length === 0 || (needsInstance && instances.length === 0),
  );
}

/** @param mayName false if the caller may not learn which services consume the documents */
export function adviceFor(unverified: readonly ExaminedConsumer[], mayName: boolean): string[] {
  const linked = unverified.filter(({ instances }) => instances.length > 0);
  const unlinked = unverified.filter(({ instances }) => instances.length === 0);
  const services = mayName ? [...new Set(linked.flatMap((each) => each.services))].sort() : [];
  const commands = (mayName ? services.slice(0, listedServices) : ['SERVICE']).map(
    (service) => `"quorate service set ${service} --check http/health"`,
  );
  const causes: readonly (readonly [readonly ExaminedConsumer[], string])[] = [
    [linked, `no health check: add one, as in ${commands.join(', ')}`],
    [
      unlinked.filter(({ instance }) => instance !== ''),
      'an "instance" that is not registered: use the ID and service that "quorate service list" shows',
    ],
    [
      unlinked.filter(({ instance, isPassive }) => instance === '' && !isPassive),
      'no registered instance: register the program with a health check, and name its "service" and "instance" in the consumer identity',
    ],
    [
      unlinked.filter(({ isPassive }) => isPassive),
      'no registered instance: register the program with a health check, at its own address and under its application name',
    ],
  ];
  return causes.flatMap(([{ length }, text]) =>
    length === 0 ? [] : `${length} ${length === 1 ? 'consumer has' : 'consumers have'} ${text}`,
  );
}
