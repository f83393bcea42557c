/** Drains of instances, and what subscribers say about how far they act by their watches. */
import { QuorateError } from '../../base/errors.js';
import type { Revision } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { need } from '../../core/model/grant.js';
import {
  checkInstanceName,
  checkLabel,
  checkRequestId,
  checkRevision,
  checkSubscriber,
} from '../../core/model/validate.js';
import type { Member } from '../../server/call/access.js';
import type { Call } from '../../server/call/call.js';
import { headerOf } from '../../server/call/header.js';
import type { UnaryCall } from '../../server/call/unary-call.js';
import type {
  AcknowledgeRequest,
  AcknowledgeResponseIn,
  DrainRequest,
  DrainResponseIn,
} from '../../wire/proto/gen/quorate.js';
import { checkSetter } from './status-setter.js';

/** How far the subscribers of a service are with a revision. */
export interface DrainProgress {
  readonly revision: Revision;
  /** Nobody has to be waited for any more. */
  readonly done: boolean;
  readonly subscribers: number;
  readonly acknowledged: number;
  readonly missing: string[];
  readonly silent: string[];
}

export function onDrain(request: DrainRequest, call: UnaryCall<DrainResponseIn>): void {
  drain(request, call, ({ revision, subscribers, acknowledged, missing, silent }) => ({
    header: headerOf(call.replica, revision),
    subscribers,
    acknowledged,
    missing,
    silentMembers: silent,
  }));
}

/** Marks the instance DRAINING, then waits for the subscribers. */
export function drain<Answer>(
  request: DrainRequest,
  call: Call<Answer>,
  answer: (progress: DrainProgress) => Answer,
): void {
  const { namespace, service, id, reason, requestId } = request;
  checkInstanceName(request);
  checkLabel(reason, 'reason');
  checkRequestId(requestId);
  const setter = checkSetter(request);
  const waitMs = checkWait(request.waitMs);
  call.apply(
    {
      kind: 'setStatus',
      namespace,
      service,
      instance: id,
      status: 'DRAINING',
      reason,
      atMs: Date.now(),
      ...setter,
    },
    requestId,
    'setStatus',
    (_result, revision) => awaitSubscribers(call, { namespace, service, revision }, waitMs, answer),
  );
}

/** Answers when all have acknowledged the revision, the time is up, or the caller's is. */
export function awaitSubscribers<Answer>(
  call: Call<Answer>,
  query: Parameters<Member['awaitSubscribers']>[0],
  waitMs: number,
  answer: (progress: DrainProgress) => Answer,
): void {
  const { replica } = call;
  const deadline = call.waitAtMost(waitMs);
  call.wait(
    replica.awaitSubscribers(query, deadline, (error, known) => {
      if (!known) return call.fail(error);
      const silent = known.silent.map((id) => replica.members.find((member) => member.id === id)?.name ?? String(id));
      // A member that has been away for long stays silent and is not waited for: then the answer comes early.
      const done = known.acknowledged === known.subscribers && (silent.length === 0 || performance.now() < deadline);
      call.reply(answer({ ...known, revision: query.revision, done, missing: [...known.missing], silent }));
    }),
  );
}

function checkWait(waitMs: number): number {
  if (waitMs >= 0 && waitMs <= limits.maxDrainWaitMs) return waitMs === 0 ? limits.drainWaitMs : waitMs;
  const field = 'wait_ms';
  throw new QuorateError('INVALID_FIELD', `${field} ${waitMs} must be 0 to ${limits.maxDrainWaitMs}`, { field });
}

export function onAcknowledge(request: AcknowledgeRequest, call: UnaryCall<AcknowledgeResponseIn>): void {
  const { subscriber, leaving } = request;
  checkSubscriber(subscriber);
  call.require(need.some(need.services('read')));
  const revision = checkRevision(request.revision, 'revision');
  const { replica } = call;
  const { subscribers } = replica;
  const isOwn = call.rights.isAdmin || !subscribers.isOfAnother(subscriber, call.caller.userName);
  const known = isOwn && (leaving ? subscribers.leave(subscriber) : subscribers.acknowledge(subscriber, revision));
  call.reply({ header: headerOf(replica, call.revision), known });
}
