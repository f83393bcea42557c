/** Adoption of a document: receives consumer reports, and serves callers that query or wait for adoption. */

import { setTimeout as sleep } from 'node:timers/promises';
import { within } from '../../../base/async/timers.js';
import { QuorateError } from '../../../base/errors.js';
import { limits } from '../../../base/limits.js';
import type { DocumentName } from '../../../core/model/config-keys.js';
import { checkCounts, checkInstances } from '../../../core/model/consumer.js';
import { allNames, need, type RequiredPermission } from '../../../core/model/grant.js';
import {
  checkAtMost,
  checkConfigKey,
  checkLabel,
  checkLimit,
  checkNamespace,
  checkNotNegative,
  checkSubscriber,
} from '../../../core/model/validate.js';
import type { ProcessExit } from '../../../replica/watch/reports.js';
import type { Access } from '../../../server/call/access.js';
import type { Call } from '../../../server/call/call.js';
import { headerOf } from '../../../server/call/header.js';
import type { UnaryCall } from '../../../server/call/unary-call.js';
import { type AdoptionQuery, adoptionOf, lastServedChange, mergeAdoption } from '../../../server/config/adoption.js';
import { listedStates } from '../../../server/config/polling/latest-polls.js';
import { AdoptionChanges } from '../../../server/peer-query/adoption-changes.js';
import { PeerQuerier } from '../../../server/peer-query/peer-querier.js';
import { mayHaveClients } from '../../../server/peer-query/unresponsive-members.js';
import { ExitCause } from '../../../wire/proto/gen/quorate/v1/ExitCause.js';
import type {
  ConsumersRequest,
  ConsumersResponseIn,
  ReportRequest,
  ReportResponseIn,
  Uptake,
} from '../../../wire/proto/gen/quorate.js';

const anyConfigRead = need.some({ kind: 'config', verb: 'read', ...allNames });
const exitCauses: Partial<Record<number, ProcessExit['cause']>> = {
  [ExitCause.EXIT_ORDERLY]: 'orderly',
  [ExitCause.EXIT_CRASH]: 'crash',
  [ExitCause.EXIT_UNKNOWN]: 'unknown',
};

export function onReport(request: ReportRequest, call: UnaryCall<ReportResponseIn>): void {
  checkReport(request);
  const outcomes = request.outcomes ?? undefined;
  checkCounts({ calls: request.calls, errors: request.errors, outcomes });
  call.require(anyConfigRead);
  const cause = exitCauses[request.exitCause];
  const exit = cause && { cause, reason: request.exitReason || 'no reason given' };
  const report = { ...request, outcomes, exit };
  const known = call.replica.subscribers.all.report(request.subscriber, call.caller.userName, report);
  call.reply({ header: headerOf(call.replica, call.revision), known });
}

function checkReport({ subscriber, revision, heldBack, instances, exitReason }: ReportRequest): void {
  checkSubscriber(subscriber);
  checkLabel(exitReason, 'exit_reason');
  checkNotNegative(revision, 'revision');
  checkInstances(instances);
  checkAtMost('held_back', heldBack.length, 'entries', limits.rejectedDocuments);
  for (const { key, version, reason } of heldBack) {
    const field = 'held_back.reason';
    checkConfigKey(key, 'held_back.key');
    checkNotNegative(version, 'held_back.version');
    checkLabel(reason, field);
    if (reason === '') throw new QuorateError('INVALID_FIELD', `${field} must not be empty`, { field });
  }
}

export function onConsumers(request: ConsumersRequest, call: UnaryCall<ConsumersResponseIn>): void {
  readAdoption(request, call, (adoption) => ({ header: headerOf(call.replica, call.revision), uptake: adoption }));
}

export function readAdoption<Res>(
  { namespace, key, waitMs }: ConsumersRequest,
  call: Call<Res>,
  toResponse: (adoption: Uptake) => Res,
): void {
  checkNamespace(namespace);
  checkConfigKey(key);
  checkWait(waitMs);
  call.require(need.document('read', namespace, key));
  call.readAt(undefined, (machine) => {
    const query = { documents: [{ namespace, key }], revision: lastServedChange(machine, { namespace, key }) };
    awaitAdoption(call, query, waitMs, toResponse);
  });
}

/** Call before publishing. Waiting for adoption reveals a document's consumers, so it requires read permission. */
export function requireWait(call: Access, waitMs: number, documents: readonly DocumentName[]): void {
  if (waitMs === 0) return;
  checkWait(waitMs);
  call.require(...documents.map(readPermission));
}

/** Call after publishing. Responds immediately, or with the adoption status if the caller asked to wait for it. */
export function replyToPublisher<Response extends object>(
  call: UnaryCall<Response>,
  waitMs: number,
  { documents, revision }: AdoptionQuery,
  response: Response,
): void {
  if (waitMs === 0) {
    call.reply(response);
    return;
  }
  // Publishing a layer also republishes its dependents, which the caller may not be permitted to read.
  const readable = documents.filter((document) => !call.caller.denialOf([readPermission(document)]));
  const query = { documents: readable.map(({ namespace, key }) => ({ namespace, key })), revision };
  awaitAdoption(call, query, waitMs, (adoption) => ({ ...response, uptake: adoption }));
}

function readPermission({ namespace, key }: DocumentName): RequiredPermission {
  return need.document('read', namespace, key);
}

function checkWait(waitMs: number): void {
  checkLimit(waitMs, 'wait_ms', 0, limits.maxAdoptionWaitMs);
}

/** Responds once every consumer has adopted or rejected the version, or when the wait times out. */
function awaitAdoption<Res>(
  call: Call<Res>,
  query: AdoptionQuery,
  waitMs: number,
  toResponse: (adoption: Uptake) => Res,
): void {
  const { replica } = call;
  const querier = new PeerQuerier(replica, 'uptake');
  const changes = new AdoptionChanges(replica, query.revision);
  // Stop polling early enough that the last query to the other members can time out before the caller's deadline.
  const deadline = call.waitAtMost(waitMs + limits.peerQueryMs) - limits.peerQueryMs;
  const poll = (): void =>
    call.after(
      querier.queryEach(() => query),
      ({ responses, unreachable }) => {
        const parts = [...responses.values()];
        const polling = adoptionOf(listedStates(parts.flatMap(({ pollers }) => pollers ?? [])), query);
        const adoption = mergeAdoption([...parts, polling], mayHaveClients(replica, unreachable));
        const remainingMs = deadline - performance.now();
        if (remainingMs <= 0 || isSettled(adoption)) return call.reply(toResponse(adoption));
        // A member that is silent cannot report that it is back.
        const change = adoption.silentMembers.length === 0 ? changes.next(responses) : undefined;
        const paced = Promise.all([change, sleep(limits.adoptionPollMs)]);
        call.after(within(paced, Math.min(remainingMs, limits.adoptionHoldMs), { ref: false }), poll);
      },
    );
  call.endsAtStop = true;
  poll();
}

function isSettled({ total, current, refused, silentMembers }: Uptake): boolean {
  return current + refused >= total && silentMembers.length === 0;
}
