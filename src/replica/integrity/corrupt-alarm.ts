/** The sentences for members that hold something else than others. */
import type { MemberId } from '../../base/ids.js';
import type { Alarm } from '../monitor/alarms.js';
import type { Difference } from './differences.js';

export function corruptAlarms(known: readonly Difference[], nameOf: (member: MemberId) => string): Alarm[] {
  // Who applies something else has something else on disk, too: that is one matter.
  const differences = known.filter(
    ({ member, slice }) => !slice || !known.some((other) => other.member === member && !other.slice),
  );
  const undecided = differences.filter(({ side }) => side > 0);
  const sides = undecided.length > 0 ? sidesMessage(undecided, nameOf) : '';
  return differences.map((difference) => ({
    kind: 'corrupt',
    member: difference.member,
    since: difference.foundAt,
    message: difference.side > 0 ? sides : oddMessage(difference, nameOf(difference.member)),
  }));
}

function oddMessage(difference: Difference, name: string): string {
  const what = difference.slice
    ? `has something else on its disk than the majority of the members (found at ${time(difference)})`
    : `holds something else than the majority of the members since ${place(difference)}`;
  return `${name} ${what}, and answers nothing that depends on it: stop ${name}, move its data directory away and start it again; it catches up from the others while it does not vote`;
}

function sidesMessage(differences: readonly Difference[], nameOf: (member: MemberId) => string): string {
  const sides = new Map<number, string[]>();
  for (const { member, side } of differences) sides.set(side, [...(sides.get(side) ?? []), nameOf(member)]);
  const names = [...sides.values()].map((side) => side.join(' and ')).join(', and ');
  const [first] = [...differences].sort((a, b) => a.index - b.index);
  const since = first ? ` since ${place(first)}` : '';
  return `members hold different things${since}, and no side is a majority: ${names}; if a member is down, start it, for it may decide; otherwise choose the side that is right, make one of its members the leader (quorate cluster transfer-leader NAME), then stop the members of the other sides one at a time, move the data directory away and start again`;
}

function time({ foundAt }: Difference): string {
  return new Date(foundAt).toISOString();
}

/** Where in the log it began, and when that was found. */
function place(difference: Difference): string {
  const { agreedIndex, index, slice } = difference;
  if (slice) return `some time before ${time(difference)}, on their disks`;
  const entry = agreedIndex > 0 ? `an entry from ${agreedIndex + 1} to ${index}` : `entry ${index} or before`;
  return `${entry} of the log (found at ${time(difference)})`;
}
