/**
 * Members of two versions run side by side during an upgrade, and all of them, including learners, must derive the same
 * state from the same log. The state therefore has a feature level: a number that a log entry raises once every member
 * supports the new value (src/replica/membership/upgrade.ts). It never decreases. Until it is raised, all members
 * behave like the last release, and a downgrade to that is safe.
 *
 * Released levels never change: test/replica/levels replays a log from each of them.
 */

/** The level of a new cluster's empty state, and the default wherever no level is sent or stored. */
export const FIRST_LEVEL = 1;

/** The level of the last release. No member serves below it, or accepts a peer that does not support it. */
export const MIN_LEVEL = 24;

/**
 * The feature level that introduced each change in replicated behavior since the last release. When the minimum level
 * rises, the entries that the state machine checks move to src/core/machine/replay-levels.ts, and other checks go.
 *
 * Check `machine.level >= since.…` wherever this version differs from the last release:
 * - when `apply` handles an entry differently, even to fix the result of an existing command;
 * - when a limit that the state machine enforces changes (see `boundsAt` in src/core/machine/bounds.ts);
 * - before proposing a new command, writing a new record type, or sending a new message to another member.
 *
 * Add each difference with the next level, so that clusters running a commit between two releases also upgrade safely.
 */
export const since = {} as const satisfies Record<string, number>;

/** The highest feature level that this version supports. */
export const KNOWN_LEVEL = Math.max(MIN_LEVEL, ...Object.values<number>(since));
