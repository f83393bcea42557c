import { expect, it } from 'vitest';
import { changeKinds } from '../../../../src/base/change-kinds.js';
import { clusterEvents, undoRulesOf } from '../../../../src/core/machine/changes/declarations.js';
import { undoOfPublication } from '../../../../src/core/machine/changes/undo-rules.js';
import { type Declaration, declarations } from '../../../../src/core/machine/commands/all.js';

const withCommand = (undo: Declaration['undo']) =>
  undoRulesOf({ ...declarations, clusterEvents, touch: { timeline: { entries: ['document'] }, undo } });

it('has an undo rule for every kind of entry', () => {
  expect([...withCommand(undoOfPublication).keys()].sort()).toEqual([...changeKinds].sort());
});

it("rejects a command whose undo rule would apply to other commands' entries", () => {
  expect(() => withCommand({ document: () => 'it only touches the document' })).toThrow(
    /^\w+ and touch declare different undo rules for entries of kind document/,
  );
});

it('rejects a command without a rule for one of its kinds', () => {
  expect(() => withCommand({})).toThrow('touch causes entries of kind document, but declares no undo rule');
});
