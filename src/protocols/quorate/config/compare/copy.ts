/** The Copy RPC. It builds the same commands as Publish, Begin and Propose, from documents of another namespace. */
import { need } from '../../../../core/model/grant.js';
import { forceFlagsOf } from '../../../../core/model/publication.js';
import { NO_RANK } from '../../../../core/model/releases/release.js';
import type { Rollout } from '../../../../core/model/releases/rollout.js';
import { checkConfigKey, checkNotNegative, invalidField } from '../../../../core/model/validate.js';
import { readBarrier, runAsync } from '../../../../server/call/async-call.js';
import { headerOf } from '../../../../server/call/header.js';
import type { UnaryCall } from '../../../../server/call/unary-call.js';
import { type Direction, permissionsToCopy } from '../../../../server/config/compare/copied-content.js';
import { copyRequest } from '../../../../server/config/compare/copy.js';
import { dryRun } from '../../../../server/config/dry-run.js';
import { type ChangeCommand, publish } from '../../../../server/config/publish.js';
import { rolloutOf } from '../../../../validation/rollout.js';
import type { CopyRequest, CopyResponseIn } from '../../../../wire/proto/gen/quorate.js';
import { planRequested } from '../../releases/plan-request.js';
import { releaseMessage, requireRelease } from '../../releases/reads.js';
import { replyToPublisher, requireWait } from '../consumers.js';
import { proposalMessage } from '../proposals/message.js';
import { proposalOf } from '../proposals/reads.js';
import { noTerms, proposalCommand } from '../proposals/writes.js';
import { checkCount, checkDistinct, checkProvenance, labelOf } from '../publish.js';
import { directionOf } from './direction.js';

type CopyCall = UnaryCall<CopyResponseIn>;

export function onCopy(request: CopyRequest, call: CopyCall): void {
  const direction = directionOf(request);
  checkRequest(request);
  const { target, documents, proposal, requestId, waitMs } = request;
  const rollout = request.rollout ? rolloutOf(request.rollout) : undefined;
  const named = documents.map(({ key }) => ({ namespace: target, key }));
  call.require(...documents.flatMap(({ key }) => permissionsToCopy(direction, key)));
  if (proposal?.override) call.require(...documents.map(({ key }) => need.document('override', target, key)));
  requireWait(call, waitMs, named);
  runAsync(call, async () => {
    await readBarrier(call);
    const isRetry = !request.dryRun && call.machine.hasCachedOutcome(requestId, call.caller.principal);
    const command = await (isRetry ? repeatedCommand : copyCommand)(call, request, rollout, direction);
    if (request.dryRun) {
      const { merged = [] } = await dryRun(call, command);
      return call.reply({ header: headerOf(call.replica, call.revision), merged });
    }
    const { revision, versions, changes, merged } = await publish(call, command, requestId);
    const response = {
      header: headerOf(call.replica, revision),
      versions: versions.slice(0, documents.length),
      merged,
      release: rollout && !proposal ? releaseMessage(call, requireRelease(call, target, revision)) : undefined,
      proposal: proposal ? proposalMessage(call, proposalOf(call, revision, 'read'), 'names') : undefined,
    };
    replyToPublisher(call, waitMs, { documents: changes.length > 0 ? changes : named, revision }, response);
  });
}

function checkRequest(request: CopyRequest): void {
  const { target, documents, proposal } = request;
  checkProvenance(request);
  checkCount(documents.length, 'documents');
  if (documents.length === 0) throw invalidField('documents', 'is empty: there is nothing to copy');
  for (const [i, { key, sourceVersion = 0, targetVersion = 0, delete: deletes }] of documents.entries()) {
    checkConfigKey(key, `documents[${i}].key`);
    checkNotNegative(sourceVersion, `documents[${i}].source_version`);
    checkNotNegative(targetVersion, `documents[${i}].target_version`);
    if (deletes && sourceVersion > 0) throw invalidField(`documents[${i}].source_version`, 'must be 0 for a deletion');
  }
  checkDistinct(
    documents.map(({ key }) => ({ namespace: target, key })),
    'documents',
  );
  if (proposal && request.replace)
    throw invalidField('replace', 'cannot be combined with a proposal; abort the release first');
  if (request.waitMs !== 0 && (proposal || request.rollout))
    throw invalidField('wait_ms', 'cannot be combined with a rollout or a proposal');
}

async function copyCommand(
  call: CopyCall,
  request: CopyRequest,
  rollout: Rollout | undefined,
  direction: Direction,
): Promise<ChangeCommand> {
  const { changes, preconditions } = copyRequest(call, direction, request.documents);
  const { author, commit, requestId, again, proposal } = request;
  const provenance = { author, commit, requestId, comment: request.comment || `copied from ${request.source}` };
  if (proposal) {
    const { at, until, approvals, override } = proposal;
    const terms = { at, until, approvals, override, rollout: request.rollout, again, replaces: 0 };
    const proposed = await proposalCommand({ ...provenance, ...terms }, changes, call);
    return { ...proposed, preconditions };
  }
  const publication = { changes, preconditions, ...labelOf(provenance), ...forceFlagsOf(request) };
  if (!rollout) return { kind: 'configPublish', ...publication };
  const { plan } = await planRequested(call, changes, request.rollout);
  return { kind: 'releaseBegin', ...publication, plan };
}

/**
 * Builds a command that only fetches the stored outcome of the first attempt. That attempt changed the target, so the
 * version checks would now fail.
 */
function repeatedCommand(call: CopyCall, request: CopyRequest, rollout: Rollout | undefined): ChangeCommand {
  const empty = { changes: [], preconditions: [], preparedAt: call.revision, ...labelOf(request) };
  if (request.proposal) return { kind: 'propose', ...empty, terms: noTerms, replaces: 0 };
  if (!rollout) return { kind: 'configPublish', ...empty };
  return { kind: 'releaseBegin', ...empty, plan: { ...rollout, salt: '', limit: NO_RANK } };
}
