/** How a release goes out. */
import { type Guard, LAST_PLACE, NO_PLACE, type Selection, type Step } from './release.js';

export interface Rollout {
  readonly steps: readonly Step[];
  /** Undefined: only people move it. */
  readonly guard: Guard | undefined;
}

/** All that the machine needs to begin. The selection is that of the first step; if it is empty, the leader fills it. */
export interface ReleasePlan extends Rollout, Selection {
  readonly salt: string;
}

/**
 * For releases that are not `pinned`. The limit that lets in as many as the step asks for: the k-th lowest place.
 * @param places of the step's audience, rising
 * @param tooMany they are only a part of it
 */
export function limitFor(step: Step, places: readonly number[], tooMany: boolean): number {
  if (isForWholeAudience(step)) return LAST_PLACE;
  if (step.count === 0 && tooMany) return shareOfPlaces(step);
  return places[sizeOf(step, places.length) - 1] ?? NO_PLACE;
}

/** The consumers in a step's audience that have the same place, and so are selected together. */
export interface Group {
  readonly place: number;
  /** One of them is in the release already. */
  readonly admitted: boolean;
  /** One of them fails its health checks, so it would show nothing about the release. */
  readonly failing: boolean;
}

/** A percentage step with more canaries than this relies on its limit, which keeps the release record small. */
const maxPinnedShare = 100;

/**
 * Selects the canaries of a step: first those that have the release, then healthy consumers, each by rising place.
 *
 * A count only pins places, so it is a cap. A percentage also has a limit of at most that share of all places, which admits about that share of the
 * consumers that start later.
 * @param pinned see `pinnedPlaces`
 * @param isComplete false if the census missed consumers, so that an absent canary may still be running
 */
export function select(
  step: Step,
  groups: readonly Group[],
  pinned: ReadonlySet<number>,
  isComplete: boolean,
): Selection {
  if (isForWholeAudience(step)) return { limit: LAST_PLACE };
  const present = new Set(groups.map(({ place }) => place));
  const absent = [...pinned].filter((place) => !present.has(place));
  const unseen = isComplete ? 0 : absent.length;
  const size = Math.max(0, sizeOf(step, groups.length + unseen) - unseen);
  const rank = ({ admitted, failing }: Group) => (admitted ? 0 : failing ? 2 : 1);
  const ranked = groups.toSorted((a, b) => rank(a) - rank(b) || a.place - b.place);
  let limit = step.count > 0 || groups.length === 0 ? NO_PLACE : shareOfPlaces(step);
  for (const { place, admitted, failing } of ranked.slice(size))
    if (!admitted && !(failing && size > maxPinnedShare)) limit = Math.min(limit, place - 1);
  const added = ranked
    .slice(0, size)
    .map(({ place }) => place)
    .filter((place) => !pinned.has(place) && (place > limit || size <= maxPinnedShare));
  return { limit, pins: { added, removed: isComplete ? absent : [] } };
}

/** Whether a running step has lost more than a tenth of its size, through canaries that left or through scale-out. */
export function needsRefill(step: Step, groups: readonly Group[]): boolean {
  const admitted = groups.filter((group) => group.admitted).length;
  return !isForWholeAudience(step) && 10 * admitted < 9 * sizeOf(step, groups.length);
}

function isForWholeAudience({ count, percent }: Step): boolean {
  return count === 0 && (percent === 0 || percent === 100);
}

function sizeOf({ count, percent }: Step, groups: number): number {
  return Math.min(groups, count || Math.ceil((percent * groups) / 100));
}

function shareOfPlaces({ percent }: Step): number {
  return Math.floor((LAST_PLACE / 100) * percent);
}
