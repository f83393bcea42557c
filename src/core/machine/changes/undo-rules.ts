/** The undo rules that several commands share. */
import type { UndoRule } from '../commands/command-type.js';

export const undoOfPublication: UndoRule = ({ kind, action }) =>
  kind === 'release' && (action === 'aborted' || action === 'rolled_back')
    ? 'an aborted release cannot continue; start a new one'
    : undefined;

export const undoOfInstance: UndoRule = (entry) => {
  if (entry.kind === 'deployment')
    return 'Quorate does not deploy programs; "quorate service set --split" can move their traffic';
  if (entry.action === 'changed') return 'set the earlier values through the API that changed them';
  if (entry.kind === 'instance') return 'an instance must register again by itself, or with "quorate service register"';
  if (entry.action === 'self_drained') return 'the instance drained itself';
  return entry.automatic && 'the cluster made this change by itself';
};
