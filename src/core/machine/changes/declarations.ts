/** Answers from the commands' declarations what the timeline omits, and which of its entries can be undone. */
import { type ChangeKind, omissions } from '../../../base/change-kinds.js';
import type { ChangeEntry } from '../../model/change-entry.js';
import { type Declaration, declarations } from '../commands/all.js';
import type { UndoRule } from '../commands/command-type.js';
import { undoOfFailover } from './undo-rules.js';

/** The entries that belong to no particular command. */
export const clusterEvents: Declaration = {
  timeline: { entries: ['outage', 'failover', 'member', 'restore'] },
  undo: {
    ...undoOfFailover,
    outage: () => 'an outage is not a change; "quorate service health" names the changes before it',
    member: () => 'members are added and removed with "quorate cluster"',
    restore: () => 'the later writes are gone, unless another backup has them',
  },
};

const all = { ...declarations, clusterEvents };
const omitted = new Set<string>(Object.values(all).flatMap(({ timeline }) => timeline.omits ?? []));

export const timelineOmissions = Object.entries(omissions).flatMap(([name, text]) => (omitted.has(name) ? text : []));

/** @throws if a command has no rule for one of its kinds, or its rule would change the answer for another command */
export function undoRulesOf(commands: Readonly<Record<string, Declaration>>): Map<ChangeKind, UndoRule> {
  const rules = new Map<ChangeKind, UndoRule>();
  const owners = new Map<ChangeKind, string>();
  for (const [name, { timeline, undo }] of Object.entries(commands))
    for (const kind of timeline.entries ?? []) {
      const rule = undo[kind];
      if (!rule) throw new Error(`${name} causes entries of kind ${kind}, but declares no undo rule for them`);
      if ((rules.get(kind) ?? rule) !== rule)
        throw new Error(
          `${owners.get(kind)} and ${name} declare different undo rules for entries of kind ${kind}; share one in undo-rules.ts, or add a kind`,
        );
      rules.set(kind, rule);
      owners.set(kind, name);
    }
  return rules;
}

const undoRules = undoRulesOf(all);

/** Returns the reason and what to do instead, or undefined if the entry can be undone. */
export function whyNotUndoable(entry: ChangeEntry): string | undefined {
  const rule = undoRules.get(entry.kind);
  return rule ? rule(entry) : 'no command can revert it';
}
