/** The undo rules for the kinds of entries that several commands cause. */
import { restoresEarlier, type UndoRule, type UndoRules } from '../commands/command-type.js';

export const undoOfPublication: UndoRules = {
  document: restoresEarlier,
  release: ({ action }) =>
    action === 'aborted' || action === 'rolled_back'
      ? 'an aborted release cannot continue; start a new one'
      : undefined,
};

export const undoOfHistory: UndoRules = { history: () => 'the values are erased, and only a backup has them' };

export const undoOfPolicy: UndoRules = {
  policy: (entry) =>
    'pattern' in entry && entry.before === undefined && entry.after === undefined
      ? 'the earlier schema was not kept below feature level 20; use "quorate config schema put"'
      : undefined,
};

export const undoOfFailover: UndoRules = {
  failover({ action }) {
    if (action === 'evacuated') return 'an evacuation ends with "quorate region return"';
    if (action === 'returned') return 'the other region must be checked first; run "quorate region evacuate"';
    return 'the region sync starts and ends a failover; see "quorate region status"';
  },
};

const ofInstance: UndoRule = (entry) => {
  if (entry.action === 'changed') return 'set the earlier values through the API that changed them';
  if (entry.kind === 'instance') return 'an instance must register again by itself, or with "quorate service register"';
  if (entry.action === 'self_drained') return 'the instance drained itself';
  return entry.automatic && 'the cluster made this change by itself';
};

export const undoOfInstance: UndoRules = {
  deployment: () => 'Quorate does not deploy programs; "quorate service set --split" can move their traffic',
  instance: ofInstance,
  drain: ofInstance,
  override: ofInstance,
};
