/** `quorate.v1.ReleaseService`. */
import { QuorateError } from '../../../base/errors.js';
import type { ReleaseMoveCommand } from '../../../core/machine/commands/release-move.js';
import { need } from '../../../core/model/grant.js';
import { forceFlagsOf, requiredPermissions } from '../../../core/model/publication.js';
import { currentStep, NO_RANK } from '../../../core/model/releases/release.js';
import { checkLabel, checkNamespace, checkNotNegative } from '../../../core/model/validate.js';
import { readBarrier, runAsync } from '../../../server/call/async-call.js';
import { headerOf } from '../../../server/call/header.js';
import type { UnaryCall } from '../../../server/call/unary-call.js';
import { publish } from '../../../server/config/publish.js';
import type { Handlers } from '../../../server/grpc/handlers.js';
import { clusterConsumers } from '../../../server/peer-query/cluster-consumers.js';
import { selectNext } from '../../../server/releases/plan.js';
import {
  type BeginReleaseRequest,
  type BeginReleaseResponseIn,
  type MoveReleaseRequest,
  type MoveReleaseResponseIn,
  releaseService,
} from '../../../wire/proto/gen/quorate.js';
import { releaseMoves } from '../../../wire/proto/plain-release.js';
import { checkProvenance, labelOf, publishRequestOf } from '../config/publish.js';
import { planRequested } from './plan-request.js';
import { onDeletePolicy, onFreeze, onListFreezes, onListPolicies, onPutPolicy, onUnfreeze } from './policies.js';
import { onPreviewRelease } from './preview.js';
import { onGetRelease, onListReleases, releaseMessage, requireRelease } from './reads.js';

export function serveReleases(table: Handlers): void {
  table.unary(releaseService.begin, onBeginRelease);
  table.unary(releaseService.preview, onPreviewRelease);
  table.unary(releaseService.move, onMoveRelease);
  table.unary(releaseService.get, onGetRelease);
  table.unary(releaseService.list, onListReleases);
  table.unary(releaseService.putPolicy, onPutPolicy);
  table.unary(releaseService.deletePolicy, onDeletePolicy);
  table.unary(releaseService.listPolicies, onListPolicies);
  table.unary(releaseService.freeze, onFreeze);
  table.unary(releaseService.unfreeze, onUnfreeze);
  table.unary(releaseService.listFreezes, onListFreezes);
}

export function onBeginRelease(request: BeginReleaseRequest, call: UnaryCall<BeginReleaseResponseIn>): void {
  checkProvenance(request);
  const requested = { ...publishRequestOf(request), ...forceFlagsOf(request) };
  call.require(...requiredPermissions(requested));
  runAsync(call, async () => {
    await readBarrier(call);
    // A retry gets the original response, even if the consumers have changed since.
    const skipsPolicy = call.machine.hasCachedOutcome(request.requestId, call.caller.principal);
    const { plan, chosen, of, silent } = await planRequested(call, requested.changes, request.rollout, { skipsPolicy });
    const command = { kind: 'releaseBegin', ...requested, ...labelOf(request), plan } as const;
    const { revision: id } = await publish(call, command, request.requestId);
    const release = requireRelease(call, requested.changes[0]?.namespace ?? '', id);
    call.reply({ header: headerOf(call.replica, id), release: releaseMessage(call, release), chosen, of, silent });
  });
}

export function onMoveRelease(request: MoveReleaseRequest, call: UnaryCall<MoveReleaseResponseIn>): void {
  const command = moveOf(request);
  const { namespace, id } = command;
  call.require(need.some(need.documents('write', namespace, '')));
  const submit = (complete: ReleaseMoveCommand): void =>
    call.executeAndReply(complete, request.requestId, 'configPublish', (_result, header) => ({
      header,
      release: releaseMessage(call, requireRelease(call, namespace, id)),
    }));
  call.readAt(undefined, () => {
    const release = requireRelease(call, namespace, id);
    // Make the command conditional on the release's current step. The canaries are selected for one specific step, and
    // canary analysis may advance the release before the command is applied.
    const ifStep = command.ifStep || currentStep(release) + 1;
    if (command.move !== 'NEXT') submit(command);
    else
      call.after(selectNext(call, clusterConsumers(call.replica), release), (selection) =>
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
  checkLabel(request.override, 'override');
  const override = request.override.trim() || undefined;
  const move = releaseMoves[request.move - 1];
  if (!move)
    throw new QuorateError('INVALID_FIELD', `move must be one of ${releaseMoves.join(', ')}`, { field: 'move' });
  return {
    kind: 'releaseMove',
    namespace,
    id,
    move,
    ifStep,
    limit: NO_RANK,
    author,
    comment: comment || (override ?? ''),
    override,
  };
}
