/** Where a consumer stands in line for a release, and whether its turn has come. */
import { hash } from 'node:crypto';
import { type Consumer, consumerName } from '../../../core/model/consumer.js';
import { factsOf, type Membership, membershipOf, type Release } from '../../../core/model/release.js';

/** 48 bits. */
const placeDigits = 12;

/**
 * All members must agree on it, so a change here asks for a level.
 * @param by the fact whose value counts instead of the name; a consumer without that fact has no place
 * @param pinned as in Release
 */
export function placeOf(salt: string, consumer: Consumer, by = '', pinned = false): number | undefined {
  let name: string | undefined = consumerName(consumer);
  if (by !== '') {
    const facts = pinned ? factsOf(consumer) : consumer.labels;
    name = Object.hasOwn(facts, by) ? facts[by] : undefined;
  }
  if (name === undefined) return undefined;
  return Number.parseInt(hash('sha256', `${salt}\0${name}`).slice(0, placeDigits), 16);
}

/** A consumer that holds the release stays in it whatever its facts have become, unless it was replaced. */
export function membership(release: Release, consumer: Consumer): Membership {
  const found = membershipOf(release, consumer, (by) => placeOf(release.salt, consumer, by, release.pinned));
  const isSettled = release.pinned && (found.enteredAt ?? found.removedAt) !== undefined;
  if (!isSettled && consumer.holds.includes(release.id)) return { enteredAt: release.id };
  return found;
}

/** The revision from which the consumer is in the release, or was until its end; undefined: it is not. */
export function enteredAt(release: Release, consumer: Consumer): number | undefined {
  return membership(release, consumer).enteredAt;
}
