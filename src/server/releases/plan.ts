/** Selects the canaries for each step of a release from the current consumers. */
import { hash } from 'node:crypto';
import { present } from '../../base/assert.js';
import { QuorateError } from '../../base/errors.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { DocumentName } from '../../core/model/config-keys.js';
import {
  type CanaryAdmission,
  type CanarySelection,
  currentStep,
  NO_RANK,
  type Release,
  type Step,
  slotsOf,
} from '../../core/model/releases/release.js';
import { limitFor, type NextStep, type ReleasePlan, type Rollout } from '../../core/model/releases/rollout.js';
import { type ExaminedConsumer, examineAll } from './consumer-health.js';
import type { CandidateSource, ConsumerSource, Coverage, ReleaseConsumer } from './consumer-list.js';
import type { MachineHost } from './in-turns.js';
import { rankOfName } from './rank.js';
import { type Group, groupsOf, type Rules, select, untriedOf } from './selection.js';

export interface Planned {
  readonly plan: ReleasePlan;
  /** The number of consumer processes that the release's first step reaches, out of the total in `of`. */
  readonly chosen: number;
  readonly of: number;
  readonly silent: string[];
  /** The documents whose consumers were counted. */
  readonly keys: readonly string[];
  /** Each step's selection, with any step for the remaining services, assuming that the consumers do not change. */
  readonly steps: readonly PlannedStep[];
}

export interface PlannedStep {
  readonly step: Step;
  readonly audience: readonly ReleaseConsumer[];
  /** The audience with its health. */
  readonly examined: readonly ExaminedConsumer[];
  /** The consumers that match the step's filters and receive the release in this step. */
  readonly added: readonly ReleaseConsumer[];
  /**
   * The number of processes that have the release after this step, out of the `of` processes that match its filters.
   */
  readonly chosen: number;
  readonly of: number;
}

/** @throws QuorateError INVALID_FIELD if a step is too short for a health check to fail */
export async function planRelease(
  host: MachineHost,
  consumers: CandidateSource,
  documents: readonly DocumentName[],
  { steps, guard }: Rollout,
): Promise<Planned> {
  const { namespace } = present(documents[0], 'a release has at least one document');
  const keys = keysWithDependents(host.machine, namespace, documents);
  const salt = saltOf(host.machine, namespace, documents);
  const draft = { id: host.machine.revision + 1 };
  const query = async (step: Step) => ({ step, ...(await consumers.candidates({ namespace, keys, salt, step })) });
  const bakeAt = steps.filter(({ bake }) => !bake).length;
  const found = await Promise.all((guard ? steps.toSpliced(bakeAt, 0, remainingStep(steps)) : steps).map(query));
  const admissions: CanaryAdmission[] = [];
  const planned: PlannedStep[] = [];
  const reached = new Set<string>();
  const isReached = (consumer: ReleaseConsumer) => processesOf([consumer]).some((process) => reached.has(process));
  for (const { step: listed, followers, ...coverage } of found) {
    const audience = followers.map((each) => (isReached(each) ? { ...each, enteredAt: draft.id } : each));
    const examined = await examineAll(host, draft, audience);
    const groups = groupsOf(examined, listed);
    const step = listed.remainingServices ? sizedFor(listed, groups) : listed;
    if (!step) continue;
    const index = planned.length;
    if (guard && !step.remainingServices)
      for (const each of examined) checkDuration(step, index, each.services.join(' or '), each.minStepMs);
    const slots = slotsOf({ steps: [...planned.map((each) => each.step), step], admissions }, index);
    const selection = select(step, groups, slots, rulesFor({ guard }, coverage));
    admissions.push({ ...selection, step: index, revision: draft.id });
    const pins = new Set(selection.pins?.added);
    const added = followers.filter(
      (each) => each.place !== undefined && !isReached(each) && (each.place <= selection.limit || pins.has(each.place)),
    );
    for (const process of processesOf(added)) reached.add(process);
    const all = processesOf(followers);
    planned.push({
      step,
      audience: followers,
      examined,
      added,
      chosen: all.filter((each) => reached.has(each)).length,
      of: all.length,
    });
  }
  const { limit, pins } = present(admissions[0], 'a release has at least one step');
  const { chosen, of } = present(planned[0], 'a release has at least one step');
  const unreachable = [...new Set(found.flatMap((each) => each.silent))];
  return { plan: { steps, guard, salt, limit, pins }, chosen, of, silent: unreachable, keys, steps: planned };
}

function processesOf(followers: readonly ReleaseConsumer[]): string[] {
  return followers.flatMap(({ name, processes = [], job }) =>
    (job ? ['job'] : processes).map((process) => `${process} ${name}`),
  );
}

/**
 * Returns the salt for the hash that selects canaries. It is derived from the documents' versions, so that it differs
 * between releases but is the same for a preview and the release that follows it.
 */
function saltOf(machine: StateMachine, namespace: string, documents: readonly DocumentName[]): string {
  const versions = documents.map(({ key }) => `${key} ${machine.configHistory(namespace, key, 0, 1)[0]?.version ?? 0}`);
  return hash('sha256', JSON.stringify([namespace, versions.sort()])).slice(0, 32);
}

/** Selects the canaries of the next step. Before the bake time or the promotion, it adds a step for untried services. */
export async function selectNext(host: MachineHost, consumers: ConsumerSource, release: Release): Promise<NextStep> {
  const { namespace, id, steps, guard: analysis, pinned } = release;
  const index = currentStep(release) + 1;
  const [current, next] = [steps[index - 1], steps[index]];
  const isLast = (!next || next.bake) && !current?.bake && !current?.remainingServices;
  if (isLast && analysis && pinned) {
    const { followers, ...coverage } = await consumers.followers(namespace, id, index - 1);
    const examined = await examineAll(host, release, followers);
    const ranked = examined.map((each) => ({ ...each, place: rankOfName(release.salt, each.name) }));
    const groups = groupsOf(ranked, { by: '' });
    const inserted = sizedFor(remainingStep(steps), groups);
    if (inserted) {
      const slots = slotsOf({ ...release, steps: steps.toSpliced(index, 0, inserted) }, index);
      return { ...select(inserted, groups, slots, rulesFor(release, coverage)), inserted };
    }
  }
  return selectStep(host, consumers, release, index);
}

/** A promotion reaches every service, so this step ignores the filters of the others. */
function remainingStep([first]: readonly Step[]): Step {
  const who = { services: [], zones: [], versions: [], expressions: [] };
  return { who, count: 0, percent: 0, by: '', forMs: first?.forMs ?? 0, remainingServices: true };
}

/** Returns undefined if every service has had a canary. */
function sizedFor(step: Step, groups: readonly Group[]): Step | undefined {
  const untried = untriedOf(groups).length;
  return untried > 0 ? { ...step, count: groups.filter(({ admitted }) => admitted).length + untried } : undefined;
}

/** @param index the zero-based step index; past the last step, no consumers are selected */
export async function selectStep(
  host: MachineHost,
  consumers: ConsumerSource,
  release: Release,
  index: number,
): Promise<CanarySelection> {
  const { namespace, id, salt, versions } = release;
  const step = release.steps[index];
  if (!step) return { limit: NO_RANK };
  if (!release.pinned) {
    const { places, tooMany } = await consumers.ranks({ namespace, keys: versions.map(({ key }) => key), salt, step });
    return { limit: limitFor(step, places, tooMany) };
  }
  const { followers, ...coverage } = await consumers.followers(namespace, id, index);
  const groups = groupsOf(await examineAll(host, release, followers), step);
  return select(step, groups, slotsOf(release, index), rulesFor(release, coverage));
}

export function rulesFor({ guard }: Pick<Rollout, 'guard'>, coverage: Coverage): Rules {
  const isComplete = !coverage.tooMany && coverage.silent.length === 0;
  return { isComplete, isAnalyzed: guard !== undefined };
}

/** Adds the documents that depend on a layer, because their consumers are affected by it too. */
export function keysWithDependents(
  { rules }: StateMachine,
  namespace: string,
  documents: readonly DocumentName[],
): string[] {
  const keys = new Set(documents.map(({ key }) => key));
  for (const key of keys)
    for (const dependent of rules.dependentsOf({ namespace, key }))
      if (dependent.namespace === namespace) keys.add(dependent.key);
  return [...keys];
}

function checkDuration({ forMs, bake }: Step, index: number, service: string, minMs: number): void {
  if (forMs >= minMs) return;
  const field = bake ? 'bake_ms' : `steps[${index}]`;
  const text =
    `${field} lasts ${forMs / 1_000} s, too short for a health check of ${service} to fail; ` +
    `use at least ${minMs / 1_000} s`;
  throw new QuorateError('INVALID_FIELD', text, { field });
}
