/** `quorate.v1.ReleaseService`. */
import { QuorateError } from '../../../../base/errors.js';
import { since } from '../../../../base/levels.js';
import { submitPublication } from '../../../../config/pipeline.js';
import { type Planned, planRelease, selectStep } from '../../../../config/releases/plan.js';
import type { ReleaseMoveCommand } from '../../../../machine/commands/release-move.js';
import { need } from '../../../../model/grant.js';
import { insistenceOf, needsOf } from '../../../../model/publication.js';
import { currentStep, NO_PLACE } from '../../../../model/release.js';
import { checkNamespace, checkNotNegative } from '../../../../model/validate.js';
import {
  type BeginReleaseRequest,
  type BeginReleaseResponseIn,
  type MoveReleaseRequest,
  type MoveReleaseResponseIn,
  releaseMoves,
  releaseService,
} from '../../../../proto/release.js';
import type { Handlers } from '../../../../server/handlers.js';
import { headerOf } from '../../../../server/header.js';
import { atLevel } from '../../../../server/level.js';
import type { UnaryCall } from '../../../../server/unary-call.js';
import { censusOf } from '../../inquiry/census.js';
import { checkProvenance, labelOf, wishOf } from '../publish.js';
import { onPreviewRelease } from './preview.js';
import { keptRelease, onGetRelease, onListReleases, releaseMessage } from './reads.js';
import { rolloutOf } from './rollout.js';

export function serveReleases(table: Handlers): void {
  table.unary(releaseService.begin, onBeginRelease);
  table.unary(releaseService.preview, onPreviewRelease);
  table.unary(releaseService.move, onMoveRelease);
  table.unary(releaseService.get, onGetRelease);
  table.unary(releaseService.list, onListReleases);
}

export function onBeginRelease(request: BeginReleaseRequest, call: UnaryCall<BeginReleaseResponseIn>): void {
  checkProvenance(request);
  const wish = { ...wishOf(request), ...insistenceOf(request) };
  const rollout = rolloutOf(request.rollout);
  call.require(...needsOf(wish));
  const begin = ({ plan, chosen, of, silent }: Planned): void =>
    submitPublication(call, {
      wish,
      requestId: request.requestId,
      kind: 'configPublish',
      command: (publication) => ({ kind: 'releaseBegin', ...publication, ...labelOf(request), plan }),
      done(_result, id) {
        const release = keptRelease(call, wish.changes[0]?.namespace ?? '', id);
        call.reply({ header: headerOf(call.replica, id), release: releaseMessage(call, release), chosen, of, silent });
      },
    });
  atLevel(call, since.releaseGuard, () =>
    call.readAt(undefined, () => call.after(planRelease(call, censusOf(call.replica), wish.changes, rollout), begin)),
  );
}

export function onMoveRelease(request: MoveReleaseRequest, call: UnaryCall<MoveReleaseResponseIn>): void {
  const command = moveOf(request);
  const { namespace, id } = command;
  call.require(need.some(need.documents('write', namespace, '')));
  const submit = (whole: ReleaseMoveCommand): void =>
    call.submit(whole, request.requestId, 'configPublish', (_result, header) => ({
      header,
      release: releaseMessage(call, keptRelease(call, namespace, id)),
    }));
  // Where there is a release, the cluster has the level.
  call.readAt(undefined, () => {
    const release = keptRelease(call, namespace, id);
    // A selection is that of one step: the guard may take that step first.
    const ifStep = command.ifStep || currentStep(release) + 1;
    if (command.move !== 'NEXT') submit(command);
    else
      call.after(selectStep(call, censusOf(call.replica), release, ifStep), (selection) =>
        submit({ ...command, ifStep, ...selection }),
      );
  });
}

function moveOf(request: MoveReleaseRequest): ReleaseMoveCommand {
  const { namespace, id, ifStep, author, comment } = request;
  checkProvenance(request);
  checkNamespace(namespace);
  checkNotNegative(id, 'id');
  checkNotNegative(ifStep, 'if_step');
  const move = releaseMoves[request.move - 1];
  if (!move)
    throw new QuorateError('INVALID_FIELD', `move must be one of ${releaseMoves.join(', ')}`, { field: 'move' });
  return { kind: 'releaseMove', namespace, id, move, ifStep, limit: NO_PLACE, author, comment };
}
