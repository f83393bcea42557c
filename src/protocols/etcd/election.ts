import { Code } from '../../base/errors.js';
import { keyBytes, keyOf, revision as revisionOf } from '../../base/ids.js';
import { need, type RequiredPermission } from '../../core/model/grant.js';
import { catchingUpError } from '../../replica/membership/recovery-watch.js';
import type { Member } from '../../server/call/access.js';
import type { Handlers } from '../../server/grpc/handlers.js';
import {
  type CampaignRequest,
  type CampaignResponseIn,
  electionService,
  type LeaderKey,
  type LeaderRequest,
  type LeaderResponseIn,
  type ProclaimRequest,
  type ProclaimResponseIn,
  type ResignRequest,
  type ResignResponseIn,
} from '../../wire/proto/gen/etcd.js';
import { Observer } from './election-observer.js';
import { otherEtcdError } from './errors.js';
import { int64OfLease, numberOf } from './int64.js';
import { keyValueOf } from './key-value.js';
import {
  type Claim,
  checkSize,
  claimKey,
  claimPrefix,
  firstOf,
  foundIn,
  inSteps,
  needsToClaim,
  needsToSee,
  putOf,
  rangeOf,
  requireAsClient,
  type Steps,
} from './lock-steps.js';
import { LeaderMonitor } from './watch-leader.js';

/**
 * Implements the `v3electionpb.Election` service. The owner of the oldest key under a name is the leader, and the key's
 * value is its proclamation.
 */
export function serveElection(table: Handlers, replica: Member): void {
  const leaders = new LeaderMonitor(replica);
  table.unary(electionService.campaign, inSteps(needsToClaim, campaign));
  table.unary(electionService.proclaim, inSteps(needsToLead, proclaim));
  table.unary(electionService.leader, inSteps(needsToSee, leader));
  table.unary(electionService.resign, inSteps(needsToLead, resign));
  table.serverStream(electionService.observe, ({ name }, call) => {
    requireAsClient(call, needsToSee({ name }));
    if (call.replica.isBehind) throw catchingUpError();
    call.countAsWatch();
    const observer = new Observer(call, claimPrefix(name), leaders.watch(call));
    observer.start();
    return observer;
  });
}

async function campaign(steps: Steps, request: CampaignRequest): Promise<CampaignResponseIn> {
  const { name, value } = request;
  const prefix = claimPrefix(name);
  const lease = await steps.lease(request.lease);
  const int64 = int64OfLease(lease);
  const key = claimKey(prefix, int64);
  checkSize(key, value);
  const absent: Claim = { key, createRevision: revisionOf(0) };
  const { result, revision } = await steps.txn(absent, [putOf(key, value, lease)], [rangeOf(key)]);
  const own = result.succeeded ? undefined : foundIn(result, 0);
  const claim: Claim = { key, createRevision: own?.createRevision ?? revision };
  try {
    if (own && !sameBytes(own.value, value)) {
      const { result: proclaimed } = await steps.txn(claim, [putOf(key, value, lease)]);
      if (!proclaimed.succeeded) throw notLeader();
    }
    await steps.waitForTurn(prefix, claim);
  } catch (thrown) {
    await steps.release(claim);
    throw thrown;
  }
  // Unlike etcd, do not report success if the caller's own key has been deleted in the meantime.
  const [mine] = steps.find({ ...rangeOf(key), keysOnly: true });
  if (mine?.createRevision !== claim.createRevision) throw notLeader();
  const leaderKey = { name, key: keyBytes(key), rev: claim.createRevision, lease: int64 };
  return { header: steps.headerAt(revision), leader: leaderKey };
}

async function proclaim(steps: Steps, request: ProclaimRequest): Promise<ProclaimResponseIn> {
  const { leader: leaderKey, value } = request;
  if (!leaderKey) throw missingLeader();
  const lease = await steps.lease(leaderKey.lease);
  const claim = claimOf(leaderKey);
  checkSize(claim.key, value);
  const { result, revision } = await steps.txn(claim, [putOf(claim.key, value, lease)]);
  if (!result.succeeded) throw notLeader();
  return { header: steps.headerAt(revision) };
}

async function resign(steps: Steps, { leader: leaderKey }: ResignRequest): Promise<ResignResponseIn> {
  if (!leaderKey) throw missingLeader();
  const claim = claimOf(leaderKey);
  checkSize(claim.key, Buffer.alloc(0));
  const { revision } = await steps.txn(claim, [{ kind: 'deleteRange', key: claim.key, end: undefined, prevKv: false }]);
  return { header: steps.headerAt(revision) };
}

async function leader(steps: Steps, { name }: LeaderRequest): Promise<LeaderResponseIn> {
  await steps.upToDate();
  const [first] = steps.find(firstOf(claimPrefix(name), 'ascend'));
  if (!first) throw otherEtcdError(Code.UNKNOWN, 'election: no leader');
  return { header: steps.header, kv: keyValueOf(first) };
}

function needsToLead({ leader: leaderKey }: ResignRequest): RequiredPermission[] {
  return [leaderKey ? need.keys('readwrite', keyOf(leaderKey.key)) : need.status];
}

function claimOf({ key, rev }: LeaderKey): Claim {
  return { key: keyOf(key), createRevision: revisionOf(numberOf(rev)) };
}

function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  return Buffer.compare(a, b) === 0;
}

function notLeader(): Error {
  return otherEtcdError(Code.UNKNOWN, 'election: not leader');
}

function missingLeader(): Error {
  return otherEtcdError(Code.UNKNOWN, '"leader" field must be provided');
}
