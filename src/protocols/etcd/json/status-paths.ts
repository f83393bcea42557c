/** etcd-compatible HTTP endpoints for version and health. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { MIN_LEVEL } from '../../../base/levels.js';
import { limits } from '../../../base/limits.js';
import { queryOf } from '../../../net/http/target.js';
import type { Calls } from '../../../server/call/calls.js';
import type { HttpServer } from '../../../server/http/http-server.js';
import { sendJson, sendText } from '../../../server/http/responses.js';
import { etcdTextOf } from '../errors.js';
import { etcdClusterVersion, etcdVersion } from '../version.js';

/** A description of a failed check, or undefined if it passed. */
type Problem = string | undefined;
/** Health checks by name. An asynchronous check is canceled when the response closes. */
type Checks = Readonly<Record<string, (response: ServerResponse) => Problem | Promise<Problem>>>;

const belowMinLevel = `the member is below feature level ${MIN_LEVEL}; with a quorum, run "quorate cluster upgrade"`;

/** @param isServing returns false while this member is starting or stopping, regardless of the cluster's state */
export function serveStatusPaths(side: HttpServer, calls: Calls, isServing: () => boolean): void {
  const versions = { etcdserver: etcdVersion, etcdcluster: etcdClusterVersion, storage: etcdClusterVersion };
  side.route('GET', '/version', (_request, response) => sendJson(response, 200, JSON.stringify(versions)));
  side.route('GET', '/health', (request, response) => onHealth(calls, request, response));
  serveProbes(side, calls, isServing);
}

/** Serves the liveness and readiness probes, `/livez` and `/readyz`. */
export function serveProbes(side: HttpServer, calls: Calls, isServing: () => boolean): void {
  const { replica } = calls;
  const isLearner = () => replica.members.some(({ id, learner }) => id === replica.memberId && learner);
  const ready: Checks = {
    data_corruption: () => corruptionOf(calls),
    serializable_read: () => {
      if (replica.hasSteppedAside()) return 'the member has stepped aside; see its alarms';
      if (calls.stopping || replica.lacksData)
        return replica.bootstrapWait ?? 'the member is empty, recovering or stopping';
      return replica.isBelowMinLevel ? belowMinLevel : undefined;
    },
    linearizable_read: (response) => {
      if (replica.differsFromMajority) return "the member's data has diverged from the majority";
      return isServing() ? confirm(calls, response) : unreadyReason(calls);
    },
    non_learner: () => (isLearner() ? 'the member is a learner' : undefined),
  };
  serveChecks(side, '/livez', { serializable_read: () => undefined }, () => []);
  // Unlike in etcd, a learner serves every request, so it counts as ready.
  serveChecks(side, '/readyz', ready, () => (isLearner() ? ['non_learner'] : []));
}

/**
 * Serves each check at its own path. The root path runs all checks that are neither waived nor listed in `?exclude`.
 */
function serveChecks(side: HttpServer, root: string, checks: Checks, waived: () => readonly string[]): void {
  const all = Object.entries(checks);
  side.route('GET', root, (request, response) => {
    const excluded = [...queryOf(request).getAll('exclude'), ...waived()];
    return runChecks(request, response, Object.fromEntries(all.filter(([name]) => !excluded.includes(name))));
  });
  for (const [name, check] of all)
    side.route('GET', `${root}/${name}`, (request, response) => runChecks(request, response, { [name]: check }));
}

/** Responds with `ok`, or with one line per check if any failed or `?verbose` is set. */
async function runChecks(request: IncomingMessage, response: ServerResponse, checks: Checks): Promise<void> {
  const problems = await Promise.all(Object.values(checks).map((check) => check(response)));
  const lines = Object.keys(checks)
    .map((name, i) => (problems[i] === undefined ? `[+]${name} ok\n` : `[-]${name} failed: ${problems[i]}\n`))
    .join('');
  if (problems.some((problem) => problem !== undefined)) sendText(response, 503, lines);
  else sendText(response, 200, `${queryOf(request).has('verbose') ? lines : ''}ok\n`);
}

async function onHealth(calls: Calls, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const reason = (await healthProblem(calls, queryOf(request), response)) ?? '';
  sendJson(response, reason ? 503 : 200, JSON.stringify({ health: String(!reason), reason }));
}

async function healthProblem(calls: Calls, query: URLSearchParams, response: ServerResponse): Promise<Problem> {
  if (calls.replica.differsFromMajority && !query.getAll('exclude').includes('CORRUPT')) return 'ALARM CORRUPT';
  // With `?serializable=true`, skip the quorum checks. Liveness probes use this option, because restarting a member
  // does not restore quorum.
  if (query.get('serializable') === 'true') return undefined;
  if (calls.replica.hasSteppedAside()) return calls.replica.hasStalledDisk() ? 'ALARM DISKSTALL' : 'ALARM NOSPACE';
  if (calls.replica.status().leader === undefined) return 'RAFT NO LEADER';
  const problem = await confirm(calls, response);
  return problem && `RANGE ERROR:${problem}`;
}

function unreadyReason({ replica, balancer }: Calls): string {
  const { leader, lag } = replica.status();
  if (replica.isBelowMinLevel && !replica.lacksData) return belowMinLevel;
  if (lag?.isDisconnected) return 'the member hears from the leader, but cannot send to it';
  const isTrailing = lag !== undefined || (balancer.isLagging && leader !== undefined);
  if (!isTrailing) return 'the member has no leader, or is starting or stopping';
  return `the member trails the leader, and its state is up to ${Math.ceil(replica.recency.ageMs / 1_000)} s old`;
}

function corruptionOf({ replica: { differsFromMajority, alarms, memberId } }: Calls): Problem {
  if (!differsFromMajority) return undefined;
  return alarms.find(({ kind, member }) => kind === 'corrupt' && member === memberId)?.message;
}

/** Confirms with a read barrier that this member can serve linearizable reads. */
function confirm(calls: Calls, response: ServerResponse): Promise<Problem> {
  return new Promise((resolve) => {
    const deadline = performance.now() + limits.etcdWaitMs;
    const waiting = calls.replica.readBarrier(deadline, (error) => resolve(error && etcdTextOf(error).text));
    response.on('close', () => waiting.cancel());
  });
}
