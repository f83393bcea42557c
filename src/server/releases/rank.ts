/**
 * Computes a consumer's rank, the hash that orders consumers for canary selection, and whether a release has reached
 * the consumer.
 */
import { hash } from 'node:crypto';
import { type Consumer, consumerName } from '../../core/model/consumer.js';
import {
  afterSuspensions,
  attributesOf,
  type CanaryEnrollment,
  enrollmentOf,
  type Release,
} from '../../core/model/releases/release.js';

/** The number of hex digits of the hash that form a consumer's rank (48 bits). */
const rankDigits = 12;

/**
 * Returns the hash that orders a consumer for canary selection. All members must compute the same value, so changing
 * this requires a new feature level.
 * @param by the attribute to hash instead of the consumer's name; a consumer without that attribute has no rank
 * @param pinned see Release.pinned
 */
export function rankOf(salt: string, consumer: Consumer, by = '', pinned = false): number | undefined {
  if (by === '') return ownRank(salt, consumer);
  const facts = pinned ? attributesOf(consumer) : consumer.labels;
  const name = Object.hasOwn(facts, by) ? facts[by] : undefined;
  return name === undefined ? undefined : rankOfName(salt, name);
}

/** Every analysis round needs each consumer's rank several times. */
const lastRanks = new WeakMap<Consumer, { readonly salt: string; readonly rank: number }>();

function ownRank(salt: string, consumer: Consumer): number {
  const last = lastRanks.get(consumer);
  if (last?.salt === salt) return last.rank;
  const rank = rankOfName(salt, consumerName(consumer));
  lastRanks.set(consumer, { salt, rank });
  return rank;
}

export function rankOfName(salt: string, name: string): number {
  return Number.parseInt(hash('sha256', `${salt}\0${name}`).slice(0, rankDigits), 16);
}

/**
 * Returns whether and when a consumer became a canary of a release. A consumer that already has the release stays in it
 * even if its attributes change, unless it was replaced as a canary.
 */
export function membership(release: Release, consumer: Consumer): CanaryEnrollment {
  const found = enrollmentOf(release, consumer, (by) => rankOf(release.salt, consumer, by, release.pinned));
  const isSettled = release.pinned && (found.enteredAt ?? found.removedAt) !== undefined;
  const selected = !isSettled && consumer.holds.includes(release.id) ? { enteredAt: release.id } : found;
  if (!release.undo || selected.enteredAt === undefined) return selected;
  return afterSuspensions(release.undo, selected.enteredAt, ownRank(release.salt, consumer));
}

/** Returns the revision at which the consumer was selected, whether or not the release has been suspended since. */
export function selectedAt(release: Release, consumer: Consumer): number {
  const found = enrollmentOf(release, consumer, (by) => rankOf(release.salt, consumer, by, release.pinned));
  return found.enteredAt ?? Number.POSITIVE_INFINITY;
}

/**
 * Returns the revision at which the consumer entered the release (also after it has ended), or undefined if it is not a
 * canary.
 */
export function enteredAt(release: Release, consumer: Consumer): number | undefined {
  return membership(release, consumer).enteredAt;
}
