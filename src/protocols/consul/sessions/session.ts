import * as z from 'zod';
import type { Piece } from '../../../base/async/steps.js';
import { NO_LEASE } from '../../../base/ids.js';
import { denied } from '../../../core/machine/auth/errors.js';
import { NOT_ALLOWED } from '../../../core/machine/commands/lease-keep-alive.js';
import { asError } from '../../../core/machine/failure.js';
import { currentVersion } from '../../../core/machine/kv/range-query.js';
import { lostSince } from '../../../core/model/agent-record.js';
import { maxDurationMs } from '../../../core/model/agent-record-reader.js';
import { need } from '../../../core/model/grant.js';
import { UNLIMITED_TTL_MS } from '../../../core/model/unlimited-ttl.js';
import { parseGoDuration } from '../../../foreign/consul/duration.js';
import { consulError } from '../../../foreign/consul/error.js';
import { decodeError, listOf, struct, text, texts } from '../../../foreign/consul/json-body.js';
import { checkCheckCount, checkRecordSize } from '../../../foreign/consul/record-limits.js';
import { type RecordTxn, transact } from '../../../server/call/record-txn.js';
import { KeyPages } from '../../../server/paging/key-pages.js';
import { findCheck, nodeIn } from '../catalog/registrations.js';
import { ServicePermissions } from '../catalog/service-permissions.js';
import { encodeJson } from '../http/json-text.js';
import type { ConsulRequest } from '../http/request.js';
import { takeOverOwnNode } from '../import/import-takeover.js';
import { sessionKey } from '../names.js';
import { serveBlockingQuery } from '../queries/blocking.js';
import { indexOf } from '../queries/blocking-index.js';
import { filteredQuery } from '../queries/filtered.js';
import type { Endpoints } from '../router.js';
import { requireEnd, requireUse, userOf } from './session-permissions.js';
import {
  allSessions,
  checkSessionId,
  createSession,
  endSession,
  newSessionId,
  parseSession,
  type SessionRecord,
  sessionIn,
} from './sessions.js';

export const sessionEndpoints: Endpoints = {
  'session/create': { PUT: onCreate },
  'session/renew/': { PUT: onRenew },
  'session/destroy/': { PUT: onDestroy },
  'session/info/': { GET: (request) => serveSessions(request, ofId(request)) },
  'session/node/': { GET: onNode },
  'session/list': { GET: (request) => serveSessions(request, () => true) },
};

const createBody = struct({
  Name: text,
  Node: text,
  Checks: texts,
  NodeChecks: texts,
  ServiceChecks: listOf(struct({ ID: text, Namespace: text }), checkCheckCount),
  LockDelay: z.union([z.string(), z.number()], 'expected a duration such as "15s"'),
  Behavior: text,
  TTL: text,
});

const minTtlMs = 10_000;
const maxTtlMs = 86_400_000;
const defaultDelayMs = 15_000;

function onCreate(request: ConsulRequest): void {
  request.call.require(need.session);
  const wanted = request.body.length === 0 ? {} : request.json(createBody);
  const { Name: name = '', TTL: ttl = '' } = wanted;
  const behavior = wanted.Behavior || 'release';
  if (behavior !== 'release' && behavior !== 'delete') throw consulError(500, `Invalid Behavior setting '${behavior}'`);
  const ttlMs = ttlOf(ttl);
  const lockDelayMs = delayOf(wanted.LockDelay);
  const { call } = request;
  const leaseMs = ttlMs === 0 ? UNLIMITED_TTL_MS : 2 * ttlMs;
  const session = {
    id: newSessionId(),
    name,
    user: userOf(call),
    node: wanted.Node ?? request.clientHost.node,
    behavior,
    ttl,
    lockDelayMs,
    nodeChecks: wanted.NodeChecks ?? wanted.Checks ?? ['serfHealth'],
    serviceChecks: wanted.ServiceChecks?.map(({ ID = '', Namespace }) => ({ ID, Namespace })) ?? null,
  } as const;
  checkCheckCount(session.nodeChecks.length);
  checkRecordSize('session', Buffer.byteLength(JSON.stringify(session)), call.limits.consulRecordBytes);
  transact(
    call,
    (txn) => {
      if (session.node === request.clientHost.node) takeOverOwnNode(txn, request.clientHost.node);
      requireHealthyChecks(request, txn, session);
      createSession(txn, session, leaseMs);
    },
    () => request.reply({ ID: session.id }),
  );
}

/**
 * Verifies that a session's node and checks exist and that no check is critical. The caller's own node needs no record.
 */
function requireHealthyChecks(
  request: ConsulRequest,
  txn: RecordTxn,
  { node, nodeChecks, serviceChecks }: Pick<SessionRecord, 'node' | 'nodeChecks' | 'serviceChecks'>,
): void {
  const record = nodeIn(txn, node);
  if (!record && node !== request.clientHost.node) throw consulError(500, 'Missing node registration');
  for (const id of [...(nodeChecks ?? []), ...(serviceChecks ?? []).map(({ ID }) => ID)]) {
    if (id === 'serfHealth' && record && lostSince(record) !== undefined)
      throw consulError(500, `Check '${id}' is in critical state`);
    // Otherwise `serfHealth` passes, unless the node is external. It also passes for the calling host, which is
    // evidently alive, even if its node was registered through the catalog.
    if (id === 'serfHealth' && (!record?.external || node === request.clientHost.node)) continue;
    new ServicePermissions(request, txn).readCheck(node, id);
    const check = findCheck(txn, node, id)?.check;
    if (!check) throw consulError(500, `Missing check '${id}' registration`);
    if (check.status === 'critical') throw consulError(500, `Check '${id}' is in critical state`);
  }
}

/** Parses a session TTL into milliseconds. Returns 0 if the session has no TTL. */
function ttlOf(ttl: string): number {
  const ms = parseGoDuration(ttl || '0');
  if (ms === undefined) throw decodeError(`TTL: time: invalid duration ${JSON.stringify(ttl)}`);
  if (ms === 0) return 0;
  if (ms >= minTtlMs && ms <= maxTtlMs) return ms;
  throw consulError(500, `Invalid Session TTL '${Math.round(ms * 1e6)}', must be between [10s=24h0m0s]`);
}

/** Parses a lock delay. As in Consul, a number means nanoseconds, or seconds if it is below 1,000. */
function delayOf(value: string | number | undefined): number {
  if (value === undefined) return defaultDelayMs;
  const ms = typeof value === 'string' ? parseGoDuration(value) : value < 1_000 ? value * 1_000 : value / 1e6;
  if (ms === undefined || ms < 0 || ms > maxDurationMs)
    throw decodeError(`LockDelay: invalid duration ${JSON.stringify(value)}`);
  return ms;
}

function idIn({ name }: ConsulRequest): string {
  if (name === '') throw consulError(400, 'Missing session');
  return checkSessionId(name);
}

function onRenew(request: ConsulRequest): void {
  request.call.require(need.session);
  const id = idIn(request);
  const missing = () => consulError(404, `Session id '${id}' not found`);
  const { call } = request;
  call.readAt(undefined, (machine) => {
    const version = currentVersion(machine, sessionKey(id));
    if (!version) throw missing();
    const session = parseSession(version);
    requireUse(call, session);
    const ids = session.delayLease === NO_LEASE ? [session.lease] : [session.lease, session.delayLease];
    call.executeOrFail({ kind: 'leaseKeepAlive', ids }, '', 'leaseKeepAlive', ({ ttlsMs: [left = 0] }) => {
      if (left === NOT_ALLOWED) throw asError(denied(call.machine, call.caller.principal, need.leasedKeys));
      if (left === 0) throw missing();
      request.replyText(`[${sessionJson(session, version.createRevision)}]`);
    });
  });
}

function onDestroy(request: ConsulRequest): void {
  request.call.require(need.session);
  const id = idIn(request);
  const { call } = request;
  call.readAt(undefined, (machine) => {
    const version = currentVersion(machine, sessionKey(id));
    if (!version) return request.reply(true);
    transact(
      call,
      (txn) => {
        const session = sessionIn(txn, id);
        if (!session) return;
        requireEnd(call, session);
        endSession(txn, session);
      },
      () => request.reply(true),
    );
  });
}

function onNode(request: ConsulRequest): void {
  const name = request.nameOf('node');
  serveSessions(request, ({ node }) => node === name);
}

function ofId(request: ConsulRequest): (session: SessionRecord) => boolean {
  const wanted = idIn(request);
  return ({ id }) => id === wanted;
}

function serveSessions(request: ConsulRequest, matches: (session: SessionRecord) => boolean): void {
  const query = filteredQuery(request, need.session, { body: '[]' }, (machine, found) => {
    const { call } = request;
    const index = indexOf(machine, allSessions);
    const pages = new KeyPages([allSessions], machine.revision, { keysOnly: false, pageKeys: 100, pageBytes: 1 << 20 });
    function* pieces(): Generator<Piece> {
      let count = 0;
      while (!pages.done) {
        for (const version of pages.next(call.machine)) {
          const session = parseSession(version);
          if (matches(session)) yield `${count++ === 0 ? '[' : ','}${sessionJson(session, version.createRevision)}`;
        }
        if (!pages.done) yield;
      }
      yield count === 0 ? '[]' : ']';
    }
    call.inSteps(encodeJson(request, pieces()), (body) => found({ index, body, isJson: true }));
  });
  serveBlockingQuery(request, [allSessions], query);
}

function sessionJson(session: SessionRecord, createIndex: number): string {
  const { id, name, node, lockDelayMs, behavior, ttl, nodeChecks, serviceChecks } = session;
  return JSON.stringify({
    ID: id,
    Name: name,
    Node: node,
    LockDelay: Math.round(lockDelayMs * 1e6),
    Behavior: behavior,
    TTL: ttl,
    NodeChecks: nodeChecks,
    ServiceChecks: serviceChecks,
    CreateIndex: createIndex,
    ModifyIndex: createIndex,
  });
}
