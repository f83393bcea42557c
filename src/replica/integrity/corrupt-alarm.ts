/** Builds the alarms for members whose data has diverged. */
import type { MemberId } from '../../base/ids.js';
import { rebuildHint, saveFirstHint } from '../../base/text/rebuild-hint.js';
import type { Alarm } from '../monitor/alarms.js';
import type { Difference } from './differences.js';

export function corruptAlarms(known: readonly Difference[], nameOf: (member: MemberId) => string): Alarm[] {
  // Report each diverged member once. If its applied state has diverged, its records on disk differ too, so that
  // finding is dropped.
  const differences = known.filter(
    ({ member, slice }) => !slice || !known.some((other) => other.member === member && !other.slice),
  );
  const undecided = differences.filter(({ side }) => side > 0);
  const sides = undecided.length > 0 ? sidesMessage(undecided, nameOf) : '';
  return differences.map((difference) => ({
    kind: 'corrupt',
    member: difference.member,
    since: difference.foundAt,
    message: difference.side > 0 ? sides : minorityMessage(difference, nameOf(difference.member)),
  }));
}

function minorityMessage(difference: Difference, name: string): string {
  const what = difference.slice
    ? `has data on disk that differs from the majority (detected at ${time(difference)})`
    : `has diverged from the majority since ${positionOf(difference)}`;
  return `${name} ${what}, and rejects requests that depend on its data. ${saveFirstHint}. Then stop ${name}, move its data directory away and restart it; it then catches up from the other members and does not vote until it has recovered; ${rebuildHint}`;
}

function sidesMessage(differences: readonly Difference[], nameOf: (member: MemberId) => string): string {
  const sides = new Map<number, string[]>();
  for (const { member, side } of differences) sides.set(side, [...(sides.get(side) ?? []), nameOf(member)]);
  const names = [...sides.values()].map((side) => side.join(' and ')).join(' versus ');
  const [first] = [...differences].sort((a, b) => a.index - b.index);
  const since = first ? ` since ${positionOf(first)}` : '';
  return `the members' data has diverged${since}, and no group has a majority: ${names}; if a member is down, start it, because it may break the tie; otherwise decide which group is correct, make one of its members the leader (quorate cluster transfer-leader NAME), then for each member of the other groups, one at a time, stop it, move its data directory away and restart it; keep those directories, which may hold the only copy of acknowledged writes; ${rebuildHint}`;
}

function time({ foundAt }: Difference): string {
  return new Date(foundAt).toISOString();
}

/** Describes where in the log the divergence started, and when it was detected. */
function positionOf(difference: Difference): string {
  const { agreedIndex, index, slice } = difference;
  if (slice) return `some time before ${time(difference)} (on disk)`;
  const entry =
    agreedIndex > 0 ? `a log entry between ${agreedIndex + 1} and ${index}` : `log entry ${index} or earlier`;
  return `${entry} (detected at ${time(difference)})`;
}
