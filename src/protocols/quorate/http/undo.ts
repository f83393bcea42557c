import type { Access } from '../../../server/call/access.js';
import type { CheckRunner } from '../../../server/registry/check-change.js';
import type { Input } from '../../../wire/http/routes.js';
import { undoService } from '../../../wire/proto/gen/quorate.js';
import { plainUndo } from '../../../wire/proto/plain-undo.js';
import { onUndoChange, onUndoDocuments } from '../undo.js';
import { authorOf, idFrom } from './fields.js';
import { native, type RouteHandlers } from './router.js';

export function undoRoutes(checks: CheckRunner) {
  return {
    'POST /undo/{namespace}': native(
      undoService.documents,
      (request, call) => onUndoDocuments(request, call, checks),
      (input, call) => ({ ...input, options: optionsOf(input, call) }),
      plainUndo,
    ),
    'POST /change-log/{id}/undo': native(
      undoService.change,
      (request, call) => onUndoChange(request, call, checks),
      (input, call) => ({
        id: idFrom(input),
        whole: input.whole,
        requestId: input.requestId,
        options: optionsOf(input, call),
      }),
      plainUndo,
    ),
  } satisfies Partial<RouteHandlers>;
}

function optionsOf(input: Omit<Input<'POST /undo/{namespace}'>, 'namespace'>, call: Access) {
  const { dryRun, ifPlan, partial, force, override, comment, commit } = input;
  return { dryRun, ifPlan, partial, force, override, comment, commit, author: authorOf(input, call) };
}
