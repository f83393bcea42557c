/** Implements the `etcdserverpb.Cluster` service. */

import { Code, QuorateError } from '../../base/errors.js';
import { type MemberId, type Revision, revision } from '../../base/ids.js';
import { formatAddress, isUnspecified, parseAddress } from '../../base/settings/address.js';
import { need } from '../../core/model/grant.js';
import type { MemberChangeRequest, MemberInfo } from '../../replica/types.js';
import type { Member } from '../../server/call/access.js';
import type { UnaryCall } from '../../server/call/unary-call.js';
import { type Handlers, withPermission } from '../../server/grpc/handlers.js';
import {
  clusterService,
  type MemberAddRequest,
  type MemberAddResponseIn,
  type MemberIn,
  type MemberListRequest,
  type MemberListResponseIn,
  type MemberPromoteRequest,
  type MemberPromoteResponseIn,
  type MemberRemoveRequest,
  type MemberRemoveResponseIn,
  type MemberUpdateRequest,
  type MemberUpdateResponseIn,
  type ResponseHeaderIn,
} from '../../wire/proto/gen/etcd.js';
import { etcdError, otherEtcdError } from './errors.js';
import { etcdHeader } from './header.js';

export function serveEtcdCluster(table: Handlers): void {
  table.unary(clusterService.memberAdd, withPermission(need.members, onMemberAdd));
  table.unary(clusterService.memberRemove, withPermission(need.members, onMemberRemove));
  table.unary(clusterService.memberUpdate, withPermission(need.members, onMemberUpdate));
  table.unary(clusterService.memberList, onMemberList);
  table.unary(clusterService.memberPromote, withPermission(need.members, onMemberPromote));
}

interface MembersResponse {
  header: ResponseHeaderIn;
  members: MemberIn[];
}

interface RequestContext {
  readonly replica: Member;
  readonly isEncrypted: boolean;
}

const NO_REVISION: Revision = revision(0);

function onMemberList({ linearizable }: MemberListRequest, call: UnaryCall<MemberListResponseIn>): void {
  call.require(need.status);
  if (linearizable) call.readAt(undefined, () => call.reply(membersResponse(call)));
  else call.reply(membersResponse(call));
}

/**
 * Adds a member, which has no name or client address until it starts. docs/compatibility/etcd.md explains when it
 * becomes a voter.
 */
function onMemberAdd({ peerURLs, isLearner }: MemberAddRequest, call: UnaryCall<MemberAddResponseIn>): void {
  const { replica } = call;
  const peerAddress = addressOf(peerURLs);
  const added = {
    kind: 'add',
    name: '',
    clientAddress: '',
    peerAddress,
    promote: !isLearner,
    replaces: undefined,
  } as const;
  // The replica treats adding an existing member as a no-op, but etcd rejects it. So check here, after a read barrier.
  call.readAt(undefined, () => {
    requireUnusedAddress(replica, peerAddress, undefined);
    call.settle(
      withEtcdErrors(call.changeMembership(added)).then((id) => {
        const response = membersResponse(call);
        const unlisted = { ...added, id, learner: true };
        const member = response.members.find(({ ID }) => ID === id) ?? memberView(unlisted, call.isEncrypted);
        return { ...response, member };
      }),
    );
  });
}

function onMemberRemove({ ID }: MemberRemoveRequest, call: UnaryCall<MemberRemoveResponseIn>): void {
  change(call, { kind: 'remove', id: memberOf(call.replica, ID).id });
}

function onMemberPromote({ ID }: MemberPromoteRequest, call: UnaryCall<MemberPromoteResponseIn>): void {
  const { id, learner } = memberOf(call.replica, ID);
  if (!learner) throw etcdError('MemberNotLearner');
  change(call, { kind: 'promote', id });
}

function onMemberUpdate({ ID, peerURLs }: MemberUpdateRequest, call: UnaryCall<MemberUpdateResponseIn>): void {
  const { replica } = call;
  call.readAt(undefined, () => {
    const { id } = memberOf(replica, ID);
    const peerAddress = addressOf(peerURLs);
    requireUnusedAddress(replica, peerAddress, id);
    change(call, { kind: 'describe', id, peerAddress });
  });
}

function change(call: UnaryCall<MembersResponse>, wanted: MemberChangeRequest): void {
  call.settle(withEtcdErrors(call.changeMembership(wanted)).then(() => membersResponse(call)));
}

function withEtcdErrors(changed: Promise<MemberId>): Promise<MemberId> {
  return changed.catch((thrown: unknown) => {
    throw thrown instanceof QuorateError && thrown.reason === 'MEMBER_NOT_READY'
      ? etcdError('LearnerNotReady')
      : thrown;
  });
}

function requireUnusedAddress({ members }: Member, address: string, except: MemberId | undefined): void {
  if (members.some(({ id, peerAddress }) => id !== except && peerAddress === address)) throw etcdError('PeerUrlExist');
}

function memberOf(replica: Member, id: string): MemberInfo {
  const member = replica.members.find((each) => String(each.id) === id);
  if (!member) throw etcdError('MemberNotFound');
  return member;
}

/** Builds a member list response, sorted by ID. As in etcd, its header has no revision. */
function membersResponse({ replica, isEncrypted }: RequestContext): MembersResponse {
  const { revision: _none, ...header } = etcdHeader(replica, NO_REVISION);
  return { header, members: [...replica.members].sort(byId).map((member) => memberView(member, isEncrypted)) };
}

function byId(one: { readonly id: MemberId }, other: { readonly id: MemberId }): number {
  return one.id - other.id;
}

/** Formats a member. Clients use its URLs to reach other members, so the scheme matches the caller's own connection. */
function memberView({ id, name, clientAddress, peerAddress, learner }: MemberInfo, isEncrypted: boolean): MemberIn {
  const scheme = isEncrypted ? 'https' : 'http';
  return {
    ID: id,
    name,
    peerURLs: [`${scheme}://${peerAddress}`],
    clientURLs: clientAddress === '' ? [] : [`${scheme}://${clientAddress}`],
    isLearner: learner ?? false,
  };
}

/**
 * Returns the single host:port that the peer URLs specify.
 * @throws QuorateError if a URL is invalid, or if the URLs specify several addresses, because a Quorate member has one
 * peer address
 */
function addressOf(urls: readonly string[]): string {
  const addresses = new Set(urls.map(addressIn));
  const [address] = addresses;
  if (address === undefined) throw etcdError('MemberBadUrls');
  if (addresses.size > 1)
    throw otherEtcdError(
      Code.INVALID_ARGUMENT,
      `etcdserver: the peer URLs specify ${addresses.size} addresses, but a member has only one: ` +
        'use the address at which the other members reach it',
    );
  return address;
}

function addressIn(url: string): string {
  const address = parseAddress(/^https?:\/\/(.+)$/.exec(url)?.[1] ?? '');
  if (address === undefined || isUnspecified(address.host)) throw etcdError('MemberBadUrls');
  return formatAddress(address);
}
