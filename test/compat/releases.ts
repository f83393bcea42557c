/** The released versions. To add one, see "Adding a release" in README.md beside this file. */
import { present } from '../../src/base/assert.js';

export interface Release {
  readonly version: string;
  readonly commit: string;
  /** The highest feature level that it supports (src/base/levels.ts). */
  readonly level: number;
}

/** Oldest first. */
export const releases: readonly Release[] = [
  { version: '0.1.0', commit: 'c747e0b0b7a98af7eec3ac536ce24d8e3034b408', level: 1 },
  { version: '0.2.0', commit: '0d4a47452424a20324ea1f0db1f3ef98d6af1ba7', level: 9 },
  { version: '0.3.0', commit: 'ac54a0311ab8d90df17d4b78a3092f22f90a221e', level: 14 },
  { version: '0.4.0', commit: '4018d556137d8e145c582aa1e3678b16283ce675', level: 17 },
  { version: '0.5.0', commit: '2c75416194743a222f52d6665b37534d98800b1e', level: 19 },
  { version: '0.6.0', commit: 'a85e0db03c63b689a7fa7899360cca5dde7957a9', level: 20 },
  { version: '0.7.0', commit: '16559780489379d0ae78bc9ae82a443b1f310b88', level: 21 },
  { version: '0.8.0', commit: '7ada26249436918655b8e1c7440e2278a4b4497b', level: 22 },
  { version: '0.9.0', commit: 'd7f7e10b63f7d46fad09232dfd3c01f392f844a3', level: 23 },
  { version: '0.10.0', commit: 'bc8f42e06b207e4c466120009dff09026bee3b9a', level: 23 },
  { version: '0.11.0', commit: 'e57feded99cd9d6b290f9d170fe0bed62e1c81a2', level: 23 },
  { version: '0.12.0', commit: 'bbb4e8c953c6784383028b5c5cc379438f59adb4', level: 24 },
];

/** The only release whose programs and members work beside this version. */
export const lastRelease: Release = present(releases.at(-1), 'the last release');

/** Whether `release` is `version` or a later one. */
export function isAtLeast(release: Release, version: string): boolean {
  return releases.indexOf(release) >= releases.indexOf(releaseOf(version));
}

export function releaseOf(version: string): Release {
  const release = releases.find((each) => each.version === version);
  if (release) return release;
  throw new Error(`${version} is not a release; the releases are ${releases.map((each) => each.version).join(', ')}`);
}
