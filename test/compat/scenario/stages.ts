/** The scenario has one stage for each release that added records, so that each release writes all that it can store. */
import { type MemberSettings, membersOnFreePorts } from '../mixed-cluster.js';
import { isAtLeast, type Release } from '../releases.js';
import { stage040 } from './added-in-040.js';
import { stage050 } from './added-in-050.js';
import { stage060 } from './added-in-060.js';
import { stage070 } from './added-in-070.js';
import { stage080 } from './added-in-080.js';
import { stage0120 } from './added-in-0120.js';
import { read020, read030 } from './read.js';
import { rest020, rest030 } from './rest.js';
import { type Steps, steps020, steps030 } from './resume.js';
import type { Session } from './session.js';
import { write020, write030 } from './write.js';

/** A stage must work both after the `write` of the earlier stages, and after all their parts. */
export interface Stage {
  readonly since: string;
  /** Creates records. The members need the master key `k1`: see createMasterKey(). */
  write(session: Session): Promise<void>;
  /** Reads them into the session's transcript. */
  read(session: Session): Promise<void>;
  /** Each step throws if a record no longer has its effect. */
  readonly steps: Steps;
  /** Calls the routes and commands that the other parts do not cover. It runs after them, and only in `interface`. */
  rest(session: Session): Promise<void>;
}

const stages: readonly Stage[] = [
  { since: '0.2.0', write: write020, read: read020, steps: steps020, rest: rest020 },
  { since: '0.3.0', write: write030, read: read030, steps: steps030, rest: rest030 },
  stage040,
  stage050,
  stage060,
  stage070,
  stage080,
  stage0120,
];

/** Returns members with the listeners that the release's stages use. */
export function scenarioMembers(release: Release, count: number): Promise<MemberSettings[]> {
  return membersOnFreePorts(count, isAtLeast(release, '0.4.0') ? ['nacos'] : []);
}

export function stagesOf(release: Release): Stage[] {
  return stages.filter(({ since }) => isAtLeast(release, since));
}

export async function writeRecords(session: Session): Promise<void> {
  for (const { write } of stagesOf(session.release)) await write(session);
}

export async function readRecords(session: Session): Promise<void> {
  for (const { read } of stagesOf(session.release)) await read(session);
}

export function resumeSteps(release: Release): Steps {
  const newestFirst = stagesOf(release).toReversed();
  return Object.fromEntries(newestFirst.flatMap(({ steps }) => Object.entries(steps)));
}
