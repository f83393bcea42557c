/** Adoption of a document: receives consumer reports, and serves callers that query or wait for adoption. */

import { setTimeout as sleep } from 'node:timers/promises';
import { QuorateError } from '../../../base/errors.js';
import { limits } from '../../../base/limits.js';
import type { DocumentName } from '../../../core/model/config-keys.js';
import { checkInstances } from '../../../core/model/consumer.js';
import { allNames, type Need, need } from '../../../core/model/grant.js';
import {
  checkAtMost,
  checkConfigKey,
  checkLabel,
  checkLimit,
  checkNamespace,
  checkNotNegative,
  checkSubscriber,
} from '../../../core/model/validate.js';
import type { Access, Member } from '../../../server/call/access.js';
import type { Call } from '../../../server/call/call.js';
import { headerOf } from '../../../server/call/header.js';
import type { UnaryCall } from '../../../server/call/unary-call.js';
import { joinedUptake, lastMove, type UptakeQuery } from '../../../server/config/uptake.js';
import { Inquirer } from '../../../server/inquiry/inquirer.js';
import { mayHaveClients } from '../../../server/inquiry/silence.js';
import type {
  ConsumersRequest,
  ConsumersResponseIn,
  ReportRequest,
  ReportResponseIn,
  Uptake,
} from '../../../wire/proto/gen/quorate.js';

const readsSome = need.some({ kind: 'config', verb: 'read', ...allNames });

export function onReport(request: ReportRequest, call: UnaryCall<ReportResponseIn>): void {
  checkReport(request);
  call.require(readsSome);
  const known = call.replica.subscribers.all.report(request, call.caller.userName);
  call.reply({ header: headerOf(call.replica, call.revision), known });
}

function checkReport({ subscriber, revision, heldBack, calls, errors, instances }: ReportRequest): void {
  checkSubscriber(subscriber);
  checkNotNegative(revision, 'revision');
  checkLimit(errors, 'errors', 0, calls);
  checkInstances(instances);
  checkAtMost('held_back', heldBack.length, 'entries', limits.heldBackDocuments);
  for (const { key, version, reason } of heldBack) {
    const field = 'held_back.reason';
    checkConfigKey(key, 'held_back.key');
    checkNotNegative(version, 'held_back.version');
    checkLabel(reason, field);
    if (reason === '') throw new QuorateError('INVALID_FIELD', `${field} must not be empty`, { field });
  }
}

export function onConsumers(request: ConsumersRequest, call: UnaryCall<ConsumersResponseIn>): void {
  readUptake(request, call, (uptake) => ({ header: headerOf(call.replica, call.revision), uptake }));
}

export function readUptake<Answer>(
  { namespace, key, waitMs }: ConsumersRequest,
  call: Call<Answer>,
  answer: (uptake: Uptake) => Answer,
): void {
  checkNamespace(namespace);
  checkConfigKey(key);
  checkWait(waitMs);
  call.require(need.document('read', namespace, key));
  call.readAt(undefined, (machine) => {
    const query = { documents: [{ namespace, key }], revision: lastMove(machine, { namespace, key }) };
    awaitUptake(call, query, waitMs, answer);
  });
}

/** Call before publishing. Waiting for adoption reveals a document's consumers, so it requires read permission. */
export function requireWait(call: Access, waitMs: number, documents: readonly DocumentName[]): void {
  if (waitMs === 0) return;
  checkWait(waitMs);
  call.require(...documents.map(readNeed));
}

/** Call after publishing. Responds immediately, or with the adoption status if the caller asked to wait for it. */
export function replyToPublisher<Response extends object>(
  call: UnaryCall<Response>,
  waitMs: number,
  { documents, revision }: UptakeQuery,
  response: Response,
): void {
  if (waitMs === 0) {
    call.reply(response);
    return;
  }
  // Publishing a layer also republishes its dependents, which the caller may not be permitted to read.
  const readable = documents.filter((document) => !call.caller.denialOf([readNeed(document)]));
  const query = { documents: readable.map(({ namespace, key }) => ({ namespace, key })), revision };
  awaitUptake(call, query, waitMs, (uptake) => ({ ...response, uptake }));
}

function readNeed({ namespace, key }: DocumentName): Need {
  return need.document('read', namespace, key);
}

function checkWait(waitMs: number): void {
  checkLimit(waitMs, 'wait_ms', 0, limits.maxUptakeWaitMs);
}

/** Responds once every consumer has adopted or rejected the version, or when the wait times out. */
function awaitUptake<Answer>(
  call: Call<Answer>,
  query: UptakeQuery,
  waitMs: number,
  answer: (uptake: Uptake) => Answer,
): void {
  const { replica } = call;
  const inquirer = new Inquirer(replica, 'uptake');
  // Leave time before the caller's deadline for a final query round in which a member does not respond.
  const deadline = call.waitAtMost(waitMs + limits.inquiryMs) - limits.inquiryMs;
  const ask = (): void =>
    call.after(
      inquirer.askEach(() => query),
      ({ answers, silent }) => {
        const uptake = joinedUptake([...answers.values()], mayHaveClients(replica, silent));
        const leftMs = deadline - performance.now();
        if (leftMs <= 0 || isSettled(uptake, replica)) call.reply(answer(uptake));
        else call.after(sleep(Math.min(leftMs, limits.uptakePollMs)), ask);
      },
    );
  call.endsAtStop = true;
  ask();
}

function isSettled({ total, current, refused, silentMembers }: Uptake, { inquiries }: Member): boolean {
  if (current + refused < total) return false;
  return silentMembers.length === 0 || !inquiries.reachOthers;
}
