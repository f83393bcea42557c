/** `quorate.v1.UndoService`. */

import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { formatInstant, parsePastInstant } from '../../base/text/instant.js';
import { wallNow } from '../../base/wall-clock.js';
import { checkVersion } from '../../core/machine/config/publishing.js';
import { asError, failure } from '../../core/machine/failure.js';
import { need } from '../../core/model/grant.js';
import { message } from '../../core/model/messages/message.js';
import {
  checkConfigKey,
  checkConfigPrefix,
  checkLabel,
  checkNamespace,
  checkNotNegative,
  checkOverride,
  invalidField,
} from '../../core/model/validate.js';
import { inSteps, readBarrier, runAsync } from '../../server/call/async-call.js';
import { headerOf } from '../../server/call/header.js';
import type { UnaryCall } from '../../server/call/unary-call.js';
import { requireEntry } from '../../server/changes/visibility.js';
import type { Handlers } from '../../server/grpc/handlers.js';
import type { CheckRunner } from '../../server/registry/check-change.js';
import { planEntry } from '../../server/undo/entry.js';
import { asFirstRollback } from '../../server/undo/last-change.js';
import { carryOut, checkConsent, tokenOf } from '../../server/undo/plan.js';
import { planRollback } from '../../server/undo/rollback.js';
import { type Targets, targetsAt, targetsOfLastChange, targetsOfVersion } from '../../server/undo/targets.js';
import type { WholePlan } from '../../server/undo/whole-change.js';
import {
  type UndoChangeRequest,
  type UndoDocumentsRequest,
  type UndoOptions,
  type UndoResponseIn,
  undoService,
} from '../../wire/proto/gen/quorate.js';
import { replyToPublisher, requireWait } from './config/consumers.js';
import { checkProvenance, labelOf } from './config/publish.js';

type UndoCall = UnaryCall<UndoResponseIn>;

interface Undo extends UndoOptions {
  readonly requestId: string;
}

interface Planned extends WholePlan {
  /** The comment to record if the caller gave none. */
  readonly comment: string;
  readonly toMs?: number | undefined;
}

const defaults: UndoOptions = {
  dryRun: false,
  ifPlan: '',
  partial: false,
  force: false,
  override: '',
  author: '',
  comment: '',
  commit: '',
  waitMs: 0,
};

export function serveUndo(table: Handlers, checks: CheckRunner): void {
  table.unary(undoService.change, (request, call) => onUndoChange(request, call, checks));
  table.unary(undoService.documents, (request, call) => onUndoDocuments(request, call, checks));
}

export function onUndoDocuments(request: UndoDocumentsRequest, call: UndoCall, checks: CheckRunner): void {
  const { namespace, key, prefix, to, whole } = request;
  const undo = undoOf(request);
  checkSelection(request);
  const toMs = to === '' ? undefined : parsePastInstant(to, 'to', wallNow());
  const selected = (verb: 'read' | 'write') =>
    key === '' ? need.documents(verb, namespace, prefix) : need.document(verb, namespace, key);
  requireWait(call, undo.waitMs, []);
  call.require(
    selected('read'),
    ...(undo.dryRun ? [] : [key === '' ? need.some(selected('write')) : selected('write')]),
  );
  serve(call, undo, async () => {
    const targets = await targetsOf(call, request, toMs);
    const planned = await planRollback(call, request, targets, { ...undo, whole, checks }, toMs);
    const hasTarget = toMs !== undefined || request.toVersion > 0;
    const plan = hasTarget || undo.dryRun ? planned : asFirstRollback(call, request, planned);
    return { ...plan, comment: toMs === undefined ? '' : `rolled back to ${formatInstant(toMs)}`, toMs };
  });
}

export function onUndoChange(request: UndoChangeRequest, call: UndoCall, checks: CheckRunner): void {
  const { id, whole } = request;
  const undo = undoOf(request);
  checkNotNegative(id, 'id');
  requireWait(call, undo.waitMs, []);
  call.require(need.status);
  serve(call, undo, async () => {
    const plan = await planEntry(call, requireEntry(call, id), { ...undo, whole, checks });
    return { ...plan, comment: `undo of entry ${id}` };
  });
}

function undoOf({ options, requestId }: Pick<UndoDocumentsRequest, 'options' | 'requestId'>): Undo {
  const { dryRun, ifPlan, partial, force, override, author, comment, commit, waitMs } = options ?? defaults;
  const undo = { dryRun, ifPlan, partial, force, override, author, comment, commit, waitMs, requestId };
  checkProvenance(undo);
  checkOverride(override);
  checkLabel(undo.ifPlan, 'if_plan');
  return undo;
}

function checkSelection({ namespace, key, prefix, to, toVersion, ifVersion }: UndoDocumentsRequest): void {
  checkNamespace(namespace);
  if (key !== '') checkConfigKey(key);
  if (prefix !== '') checkConfigPrefix(prefix, 'prefix');
  checkNotNegative(toVersion, 'to_version');
  checkNotNegative(ifVersion ?? 0, 'if_version');
  if (key !== '' && prefix !== '') throw invalidField('prefix', 'cannot be combined with a key');
  if (to !== '' && toVersion > 0) throw invalidField('to_version', 'cannot be combined with a time');
  if (key !== '') return;
  if (to === '') throw invalidField('to', 'is missing: a prefix or a namespace is rolled back to a time');
  if (ifVersion !== undefined) throw invalidField('if_version', 'applies only to a single document');
}

async function targetsOf(call: UndoCall, request: UndoDocumentsRequest, toMs: number | undefined): Promise<Targets> {
  const { namespace, key, toVersion, ifVersion } = request;
  const mismatch = ifVersion === undefined ? undefined : checkVersion(call.machine, namespace, key, ifVersion);
  if (mismatch) throw asError(mismatch);
  if (toVersion > 0) return targetsOfVersion(call.machine, request, toVersion);
  if (toMs === undefined) return targetsOfLastChange(call.machine, request);
  return inSteps(call, targetsAt(call, request, toMs));
}

function serve(call: UndoCall, undo: Undo, makePlan: () => Promise<Planned>): void {
  runAsync(call, async () => {
    for (let attempt = 1; ; attempt++)
      try {
        return await attemptUndo(call, undo, makePlan);
      } catch (error) {
        // Something that the plan had read changed before the first write.
        const isStale = error instanceof QuorateError && error.reason === 'PUBLICATION_STALE';
        if (!isStale || attempt >= limits.prepareAttempts) throw error;
      }
  });
}

async function attemptUndo(call: UndoCall, undo: Undo, makePlan: () => Promise<Planned>): Promise<void> {
  await readBarrier(call);
  // A retry must not be planned again, because it would undo the first attempt. That may also finish in the meantime.
  if (repliedToRetry(call, undo)) return;
  const plan = await makePlan();
  if (repliedToRetry(call, undo)) return;
  if (!undo.dryRun) checkConsent(call, plan, undo);
  const label = labelOf({ ...undo, comment: undo.comment || plan.comment });
  if (plan.writes.length > 1) call.caller.groupWrites();
  const revision = undo.dryRun ? undefined : await carryOut(plan, label, undo.requestId);
  const response = {
    header: headerOf(call.replica, revision ?? call.revision),
    applied: revision !== undefined,
    steps: plan.steps.map((step) => ({
      ...step,
      warnings: [...step.warnings],
      mergedText: undo.dryRun ? step.mergedText : undefined,
    })),
    warnings: [...plan.warnings],
    revisions: plan.writes.length,
    token: tokenOf(plan),
    toMs: plan.toMs,
    left: plan.left,
    moreLeft: plan.moreLeft,
    restOfChange: plan.restOfChange,
  };
  const documents = plan.steps
    .filter(({ kind, blocked }) => (kind === 'document' || kind === 'release') && blocked === undefined)
    .map(({ namespace, name }) => ({ namespace, key: name }));
  if (revision === undefined || documents.length === 0) call.reply(response);
  else replyToPublisher(call, undo.waitMs, { documents, revision }, response);
}

function repliedToRetry(call: UndoCall, { dryRun, requestId }: Undo): boolean {
  const known = dryRun || requestId === '' ? undefined : call.machine.cachedRequest(requestId, call.caller.principal);
  if (!known) return false;
  const { result, revision } = known.outcome;
  if (known.fingerprint !== call.caller.fingerprint)
    throw asError(failure('REQUEST_ID_REUSED', message('requestIdReused', requestId), { requestId }));
  if (result.kind === 'error') throw asError(result);
  call.reply({ header: headerOf(call.replica, revision), applied: true });
  return true;
}
