/** Evidence from one service says nothing about another, so the analysis splits a release's consumers by service. */
import type { ExaminedConsumer } from './consumer-health.js';
import type { ReleaseConsumer } from './consumer-list.js';

export interface Cohort {
  /** `namespace/service`, or a description of consumers that have no service. */
  readonly name: string;
  readonly consumers: readonly ExaminedConsumer[];
  /** Those that have been sent the release. */
  readonly canaries: readonly ExaminedConsumer[];
  /** Those that are not selected. */
  readonly control: readonly ExaminedConsumer[];
}

type Identity = Pick<ReleaseConsumer, 'name' | 'service' | 'services' | 'instances' | 'kind' | 'job'>;

export function servicesOf(consumer: Identity): string[] {
  const named = [consumer, ...(consumer.instances ?? [])].flatMap(({ service }) => service || []);
  return [...new Set([...named, ...(consumer.services ?? [])])];
}

export function cohortNameOf(consumer: Identity): string {
  const { name, service, kind, job } = consumer;
  // Each job is a program of its own. Names that differ only in numbers stand for copies of one, as on several hosts.
  if (job) return `job ${name.replace(/\d+/g, '*')}${service && ` of ${service}`}`;
  return service || (servicesOf(consumer)[0] ?? kind ?? 'other consumers');
}

export function cohortsOf(consumers: readonly ExaminedConsumer[]): Cohort[] {
  const byName = new Map<string, ExaminedConsumer[]>();
  for (const consumer of consumers) {
    const { isLinked, services, cohort } = consumer;
    // A consumer without an instance may stand for the programs of several services.
    for (const name of !isLinked && services.length > 1 ? services : [cohort])
      if (!byName.get(name)?.push(consumer)) byName.set(name, [consumer]);
  }
  return [...byName].sort(([a], [b]) => (a < b ? -1 : 1)).map(([name, own]) => cohortOf(name, own));
}

export function cohortOf(name: string, consumers: readonly ExaminedConsumer[]): Cohort {
  return {
    name,
    consumers,
    canaries: consumers.filter(({ has }) => has),
    control: consumers.filter(({ has, enteredAt, isWithheld }) => !has && enteredAt === undefined && !isWithheld),
  };
}

/** A consumer that stands for several services is selected as one of the first, so the others cannot insist on it. */
export function needsCanary({ name, consumers, control }: Cohort): boolean {
  return control.length === consumers.length && consumers.some(({ live, cohort }) => live && cohort === name);
}

export function wasFailing({ health }: ExaminedConsumer): boolean {
  return health.kind === 'failing' && health.isOld;
}

/** Omits the consumers that were failing before the release. */
export function thatWorked(consumers: readonly ExaminedConsumer[]): ExaminedConsumer[] {
  return consumers.filter((each) => !wasFailing(each));
}

export function isAFifth(part: number, total: number): boolean {
  return part > 0 && 5 * part >= total;
}
