/** Answers from the commands' declarations what the timeline omits, and which of its entries can be undone. */
import { omissions } from '../../../base/change-kinds.js';
import type { ChangeEntry } from '../../model/change-entry.js';
import { type Declaration, declarations } from '../commands/all.js';

/** The entries that belong to no particular command. */
export const clusterEvents: readonly Declaration[] = [
  {
    timeline: { entries: ['outage'] },
    undo: () => 'an outage is not a change; "quorate service health" names the changes before it',
  },
  {
    timeline: { entries: ['failover'] },
    undo: () => 'the region sync starts and ends a failover; see "quorate region status"',
  },
  { timeline: { entries: ['member'] }, undo: () => 'members are added and removed with "quorate cluster"' },
  { timeline: { entries: ['restore'] }, undo: () => 'the later writes are gone, unless another backup has them' },
];

const all = [...Object.values(declarations), ...clusterEvents];
const omitted = new Set<string>(all.flatMap(({ timeline }) => timeline.omits ?? []));

export const notCovered = Object.entries(omissions).flatMap(([name, text]) => (omitted.has(name) ? text : []));

/** Returns the reason and what to do instead, or undefined if the entry can be undone. */
export function whyNotUndoable(entry: ChangeEntry): string | undefined {
  const causes = all.filter(({ timeline }) => timeline.entries?.includes(entry.kind));
  if (causes.length === 0) return 'no command can revert it';
  return causes.map(({ undo }) => undo(entry)).find((reason) => reason !== undefined);
}
