/** Where a consumer stands in line for a release, and whether its turn has come. */
import { hash } from 'node:crypto';
import { type Consumer, consumerName } from '../../model/consumer.js';
import { chosenSince, type Release } from '../../model/release.js';

/** 48 bits. */
const placeDigits = 12;

/**
 * All members must agree on it, so a change here asks for a level.
 * @param by the label whose value counts instead of the name; who lacks it has no place
 */
export function placeOf(salt: string, consumer: Consumer, by = ''): number | undefined {
  if (by !== '' && !Object.hasOwn(consumer.labels, by)) return undefined;
  const name = by === '' ? consumerName(consumer) : consumer.labels[by];
  return Number.parseInt(hash('sha256', `${salt}\0${name}`).slice(0, placeDigits), 16);
}

/** The revision from which the consumer is in the release, or was until its end; undefined: never. */
export function enteredAt(release: Release, consumer: Consumer): number | undefined {
  if (consumer.holds.includes(release.id)) return release.id;
  return chosenSince(release, consumer, (by) => placeOf(release.salt, consumer, by));
}
