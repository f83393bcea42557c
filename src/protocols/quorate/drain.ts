/** Instance draining, and the acknowledgments by which subscribers report the watch revision they have applied. */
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
import { drainQuery } from '../../server/registry/drain-query.js';
import { instanceCommands } from '../../server/registry/registrar.js';
import type {
  AcknowledgeRequest,
  AcknowledgeResponseIn,
  DrainRequest,
  DrainResponseIn,
} from '../../wire/proto/gen/quorate.js';
import { checkSetter } from './status-setter.js';

/** Progress of a service's subscribers in acknowledging a revision. */
export interface DrainProgress {
  readonly revision: Revision;
  /** True if there are no subscribers or caches left to wait for. */
  readonly done: boolean;
  readonly subscribers: number;
  readonly acknowledged: number;
  readonly missing: string[];
  readonly silent: string[];
  readonly remainingMs: number;
  readonly unconfirmed: string[];
}

export function onDrain(request: DrainRequest, call: UnaryCall<DrainResponseIn>): void {
  drain(request, call, (progress) => drainResponse(call, progress));
}

export function drainResponse(call: Call<DrainResponseIn>, progress: DrainProgress): DrainResponseIn {
  const { revision, subscribers, acknowledged, missing, silent, remainingMs, unconfirmed } = progress;
  return {
    header: headerOf(call.replica, revision),
    subscribers,
    acknowledged,
    missing,
    silentMembers: silent,
    remainingMs,
    unconfirmed,
  };
}

/** Sets the instance's status override to DRAINING, then waits for subscribers to acknowledge the change. */
export function drain<Res>(request: DrainRequest, call: Call<Res>, toResponse: (progress: DrainProgress) => Res): void {
  const { reason, requestId } = request;
  checkInstanceName(request);
  checkLabel(reason, 'reason');
  checkRequestId(requestId);
  const setter = checkSetter(request);
  const waitMs = checkWait(request.waitMs);
  const command = instanceCommands.setStatus(request, 'DRAINING', reason, setter);
  call.executeOrFail(command, requestId, 'setStatus', (_result, revision) =>
    awaitSubscribers(call, drainQuery(call.machine, request, revision, command.atMs), waitMs, toResponse),
  );
}

/** Responds once all subscribers have acknowledged the revision, or when the wait or the caller's deadline expires. */
export function awaitSubscribers<Res>(
  call: Call<Res>,
  query: Parameters<Member['awaitSubscribers']>[0],
  waitMs: number,
  toResponse: (progress: DrainProgress) => Res,
): void {
  const { replica } = call;
  const deadline = call.waitAtMost(waitMs);
  call.wait(
    replica.awaitSubscribers(query, deadline, (error, known) => {
      if (!known) return call.fail(error);
      const unreachable = known.silent.map(
        (id) => replica.members.find((member) => member.id === id)?.name ?? String(id),
      );
      // Unresponsive members do not keep the drain from being done if the wait ended before its deadline. That happens
      // only if they have been unreachable for so long that the drain no longer waits for them.
      const isHeard = unreachable.length === 0 || performance.now() < deadline;
      const { remainingMs = 0, unconfirmed = [] } = known;
      const done = known.acknowledged === known.subscribers && isHeard && remainingMs === 0;
      const names = { missing: [...known.missing], silent: unreachable, unconfirmed: [...unconfirmed] };
      call.reply(toResponse({ ...known, revision: query.revision, done, remainingMs, ...names }));
    }),
  );
}

export function checkWait(waitMs: number): number {
  if (waitMs >= 0 && waitMs <= limits.maxDrainWaitMs) return waitMs === 0 ? limits.drainWaitMs : waitMs;
  const field = 'wait_ms';
  throw new QuorateError('INVALID_FIELD', `${field} must be between 0 and ${limits.maxDrainWaitMs} (got ${waitMs})`, {
    field,
  });
}

export function onAcknowledge(request: AcknowledgeRequest, call: UnaryCall<AcknowledgeResponseIn>): void {
  const { subscriber, leaving } = request;
  checkSubscriber(subscriber);
  call.require(need.some(need.services('read')));
  const revision = checkRevision(request.revision, 'revision');
  const { replica } = call;
  const { subscribers } = replica;
  const relayMs = Math.min(request.relayMs, limits.maxDrainWaitMs);
  const isOwn = call.permissions.isAdmin || !subscribers.belongsToOtherUser(subscriber, call.caller.userName);
  const known =
    isOwn && (leaving ? subscribers.leave(subscriber) : subscribers.acknowledge(subscriber, revision, relayMs));
  call.reply({ header: headerOf(replica, call.revision), known });
}
