/** Chooses the canaries of a step, and spreads them over the consuming services. */
import {
  type CanarySelection,
  type CanarySlots,
  MAX_RANK,
  NO_RANK,
  type Pins,
  type Step,
} from '../../core/model/releases/release.js';
import { isForWholeAudience, shareOfRanks, sizeOf } from '../../core/model/releases/rollout.js';
import { mostlyFails } from './comparison.js';
import type { ExaminedConsumer } from './consumer-health.js';

/** Consumers targeted by a release step that have the same selection hash, and so become canaries together. */
export interface Group {
  readonly place: number;
  readonly service: string;
  /** True if any consumer in the group is already selected. */
  readonly admitted: boolean;
  /** True if any consumer in the group is failing or not ready, which makes it useless as a canary. */
  readonly failing: boolean;
  /** True if it was failing before it got the release, and still is. */
  readonly wasFailing: boolean;
  readonly hasSignal: boolean;
  readonly isBusy: boolean;
  /** A job gives its result late, so other services go first. */
  readonly isJob: boolean;
  /** True if it is still listed, although its instances are gone. Its replacement may be listed already. */
  readonly isLeaving: boolean;
}

export interface Rules {
  /** False if the consumer list is incomplete, so an absent canary may still be running. */
  readonly isComplete: boolean;
  /** True if canary analysis runs. */
  readonly isAnalyzed: boolean;
}

/** A percentage step with more canaries than this also selects by a hash limit, which keeps the record small. */
const maxPinnedShare = 100;

/** A crashed canary keeps its group, or a bad release would spread to the next consumer. */
export function groupsOf(consumers: readonly ExaminedConsumer[], { by }: Pick<Step, 'by'>): Group[] {
  const groups = new Map<number, Group>();
  for (const consumer of consumers) {
    const { place, enteredAt, isWithheld = false, live, health, hasSignal, calls, isLinked, instances } = consumer;
    const admitted = enteredAt !== undefined || isWithheld;
    if (place === undefined || !(live || admitted)) continue;
    const known = groups.get(place);
    groups.set(place, {
      place,
      // A zone or another such group can span services.
      service: by === '' ? consumer.cohort : '',
      admitted: known?.admitted || admitted,
      failing: known?.failing || health.kind !== 'running' || mostlyFails(consumer),
      wasFailing: (known?.wasFailing ?? true) && !isWithheld && health.kind === 'failing' && health.isOld,
      hasSignal: known?.hasSignal || hasSignal,
      isBusy: known?.isBusy || calls > 0,
      isJob: consumer.job !== undefined,
      isLeaving: (known?.isLeaving ?? true) && !admitted && isLinked && instances.length === 0,
    });
  }
  return [...groups.values()];
}

/**
 * Selects the canaries of a step. Those that have the release keep it. A count is a hard cap. A percentage may also set
 * a hash limit, which admits roughly that share of the consumers that start later.
 */
export function select(step: Step, groups: readonly Group[], slots: CanarySlots, rules: Rules): CanarySelection {
  if (isForWholeAudience(step)) return { limit: MAX_RANK };
  const { pinned, vacated } = slots;
  const present = new Set(groups.map(({ place }) => place));
  const absent = [...pinned].filter((hash) => !present.has(hash));
  const unseen = rules.isComplete ? 0 : absent.length;
  const seats = seatsOf(step, groups, slots, rules);
  const size = step.remainingServices
    ? seats.filter(({ isHeld, share }) => isHeld || share === 0).length
    : Math.max(0, sizeOf(step, audienceSize(step, groups) + unseen) - unseen);
  const [chosen, others] = [seats.slice(0, size), seats.slice(size)];
  const isLarge = size > maxPinnedShare;
  // A limit could give a small service more than its share by chance, so the analysis adds canaries instead.
  const isOneService = new Set(groups.map(({ service }) => service)).size === 1;
  const hasLimit = step.percent > 0 && groups.length > 0 && (!rules.isAnalyzed || (isLarge && isOneService));
  let limit = hasLimit ? shareOfRanks(step) : NO_RANK;
  for (const { place, admitted, failing } of others)
    if (!admitted && !(failing && isLarge)) limit = Math.min(limit, place - 1);
  const added = chosen.map(({ place }) => place).filter((hash) => !pinned.has(hash) && (hash > limit || !isLarge));
  const gone = rules.isComplete ? absent : [];
  // A canary that has returned takes its slot back from its substitute.
  const returned = chosen.filter(({ place, admitted }) => admitted && vacated.has(place));
  const substituteOf = ({ service }: Seat) =>
    chosen.findLast((each) => each.service === service && pinned.has(each.place)) ?? [];
  const isSurplus = ({ place, admitted, isHeld }: Seat) =>
    admitted && pinned.has(place) && (!isHeld || returned.length > 0);
  const surplus = [...others, ...(step.remainingServices ? new Set(returned.flatMap(substituteOf)) : [])];
  const removed = surplus.filter(isSurplus).map(({ place }) => place);
  return { limit, pins: { added, removed, ...(gone.length > 0 && { vacated: gone }) } };
}

/** A percentage must not count both a consumer and its replacement, because a step does not shrink again. */
function audienceSize({ percent }: Step, groups: readonly Group[]): number {
  const staying = groups.filter(({ isLeaving }) => !isLeaving).length;
  return percent > 0 && staying > 0 ? staying : groups.length;
}

/** Removes the substitutes of canaries that have returned. It selects nobody new, and absent canaries keep their slots. */
export function withoutSubstitutes(
  step: Step,
  groups: readonly Group[],
  slots: CanarySlots,
  rules: Rules,
): Pins | undefined {
  const returned = new Set(
    groups.flatMap(({ place, admitted }) => (admitted && slots.vacated.has(place) ? place : [])),
  );
  if (returned.size === 0) return undefined;
  const { added = [], removed = [] } = select(step, groups, slots, { ...rules, isComplete: false }).pins ?? {};
  return removed.length > 0 ? { added: added.filter((place) => returned.has(place)), removed } : undefined;
}

/** Returns true if a selection is worth a new entry in the release record. A step may be a tenth short of its size. */
export function isWorthRefill(
  step: Step,
  groups: readonly Group[],
  { pins }: CanarySelection,
  { vacated }: CanarySlots,
): boolean {
  if (!pins) return false;
  const admitted = groups.filter((group) => group.admitted);
  const [added, tried] = [new Set(pins.added), new Set(admitted.map(({ service }) => service))];
  return (
    pins.removed.length > 0 ||
    pins.vacated !== undefined ||
    groups.some(({ place, service }) => added.has(place) && (!tried.has(service) || vacated.has(place))) ||
    (!step.remainingServices && 10 * admitted.length < 9 * sizeOf(step, audienceSize(step, groups)))
  );
}

/** Returns the services that have no canary that could show anything. */
export function untriedOf(groups: readonly Group[]): string[] {
  return [...byService(groups)].flatMap(([service, own]) => (heldOf(own, true).length > 0 ? [] : service));
}

interface Seat extends Group {
  /** True if it has the release and keeps it. */
  readonly isHeld: boolean;
  /** The share of its service that comes before it. */
  readonly share: number;
  readonly serviceSize: number;
}

/**
 * Orders the groups by their claim to be a canary. Each service gets one before any gets a second, and then the one with
 * the lowest share gets the next (Adams' method of apportionment), so no service exceeds a percentage by a whole seat.
 */
function seatsOf({ percent }: Step, groups: readonly Group[], { vacated }: CanarySlots, { isAnalyzed }: Rules): Seat[] {
  const seats = [...byService(groups).values()].flatMap((own) => {
    const held = new Set(heldOf(own, isAnalyzed));
    const claim = (group: Group) => (held.has(group) ? -1 - Number(vacated.has(group.place)) : fitnessOf(group, own));
    // A substitute gives up a seat beyond its service's percentage, even if the step as a whole has room for it.
    const hasReturned = [...held].some(({ place }) => vacated.has(place));
    const quota = hasReturned && percent > 0 ? (percent * own.length) / 100 : own.length;
    const isHeld = (group: Group, at: number) => held.has(group) && (at < quota || vacated.has(group.place));
    return own
      .toSorted((a, b) => claim(a) - claim(b) || a.place - b.place)
      .map((group, at) => ({ isHeld: isHeld(group, at), share: at / own.length, serviceSize: own.length, ...group }));
  });
  return seats.sort(
    (a, b) =>
      Number(b.isHeld) - Number(a.isHeld) ||
      a.share - b.share ||
      Number(a.failing) - Number(b.failing) ||
      Number(a.isJob) - Number(b.isJob) ||
      Number(b.hasSignal) - Number(a.hasSignal) ||
      b.serviceSize - a.serviceSize ||
      a.place - b.place,
  );
}

/** Canaries that were already failing show nothing, so they make way if their service has a consumer that works. */
function heldOf(service: readonly Group[], mayReplace: boolean): Group[] {
  const admitted = service.filter((group) => group.admitted);
  const isUseless = admitted.every(({ wasFailing }) => wasFailing) && service.some(({ failing }) => !failing);
  return mayReplace && isUseless ? [] : admitted;
}

/** Lower is better. In a large service, the order of the hashes matters more, because a hash limit must cover most. */
function fitnessOf({ failing, hasSignal, isBusy }: Group, service: readonly Group[]): number {
  if (failing) return 3;
  if (service.length > 4 * maxPinnedShare) return 0;
  return Number(!hasSignal) + Number(!isBusy);
}

function byService(groups: readonly Group[]): Map<string, Group[]> {
  const services = new Map<string, Group[]>();
  for (const group of groups) if (!services.get(group.service)?.push(group)) services.set(group.service, [group]);
  return services;
}
