/** The membership RPCs of `quorate.v1.ClusterService`. */
import { QuorateError } from '../../base/errors.js';
import type { MemberId } from '../../base/ids.js';
import { need } from '../../core/model/grant.js';
import { checkMemberAddress, checkMemberName, shown } from '../../core/model/validate.js';
import type { MemberChangeRequest, MemberInfo } from '../../replica/types.js';
import type { Member } from '../../server/call/access.js';
import { headerOf } from '../../server/call/header.js';
import type { UnaryCall } from '../../server/call/unary-call.js';
import { type Handlers, withPermission } from '../../server/grpc/handlers.js';
import {
  type AddMemberRequest,
  type AddMemberResponseIn,
  clusterService,
  type MemberIn,
  type PromoteMemberRequest,
  type PromoteMemberResponseIn,
  type RemoveMemberRequest,
  type RemoveMemberResponseIn,
  type ReplaceMemberRequest,
  type ReplaceMemberResponseIn,
  type SetReadReplicaRequest,
  type SetReadReplicaResponseIn,
} from '../../wire/proto/gen/quorate.js';
import type { JoinTickets } from './join-tickets.js';

export function serveMembers(table: Handlers, tickets: JoinTickets): void {
  table.unary(clusterService.addMember, (request, call) => {
    if (tickets.isPresentedBy(call)) onJoin(request, call, tickets);
    else call.ifAllowed(need.members, () => onAddMember(request, call));
  });
  table.unary(clusterService.promoteMember, withPermission(need.members, onPromoteMember));
  table.unary(clusterService.setReadReplica, withPermission(need.members, onSetReadReplica));
  table.unary(clusterService.removeMember, withPermission(need.members, onRemoveMember));
  table.unary(clusterService.replaceMember, withPermission(need.members, onReplaceMember));
}

function onAddMember(request: AddMemberRequest, call: UnaryCall<AddMemberResponseIn>): void {
  call.settle(add(call, request, undefined));
}

function onJoin(request: AddMemberRequest, call: UnaryCall<AddMemberResponseIn>, tickets: JoinTickets): void {
  tickets.changeFor(call, request);
  // Decide again after the barrier, because this member may not have known of a removal.
  call.readAt(undefined, () => call.settle(add(call, request, undefined, tickets.changeFor(call, request))));
}

function onReplaceMember(request: ReplaceMemberRequest, call: UnaryCall<ReplaceMemberResponseIn>): void {
  const { successor } = request;
  if (!successor) throw new QuorateError('INVALID_FIELD', 'successor is missing', { field: 'successor' });
  const leaving = request.id === 0 ? memberOf(call.replica, request.name, false).id : (request.id as MemberId);
  call.settle(add(call, successor, leaving));
}

/** @param admitting the change to make instead of a plain addition */
async function add(
  call: UnaryCall<AddMemberResponseIn>,
  request: AddMemberRequest,
  replaces: MemberId | undefined,
  admitting?: MemberChangeRequest,
): Promise<AddMemberResponseIn> {
  const { name, clientAddress, peerAddress, stayLearner } = request;
  checkMemberName(name);
  checkMemberAddress(clientAddress, 'client_address');
  checkMemberAddress(peerAddress, 'peer_address');
  if (clientAddress === peerAddress)
    throw new QuorateError('INVALID_FIELD', 'peer_address must differ from client_address', { field: 'peer_address' });
  const { replica } = call;
  const promote = !stayLearner || replaces !== undefined;
  const asked = { name, clientAddress, peerAddress };
  const id = await call.changeMembership(admitting ?? { kind: 'add', ...asked, promote, replaces });
  // Fall back to the requested values if the new member is no longer listed. Since it was added, it may have been
  // promoted or removed again.
  const added = replica.members.find((member) => member.id === id) ?? { id, ...asked, learner: true };
  return { header: headerOf(replica, call.revision), member: memberView(added) };
}

function onPromoteMember({ name }: PromoteMemberRequest, call: UnaryCall<PromoteMemberResponseIn>): void {
  const { replica } = call;
  const { id } = memberOf(replica, name, true);
  call.settle(
    call.changeMembership({ kind: 'promote', id }).then(() => ({ header: headerOf(replica, call.revision) })),
  );
}

function onSetReadReplica({ name, enabled }: SetReadReplicaRequest, call: UnaryCall<SetReadReplicaResponseIn>): void {
  const { replica } = call;
  const { id, learner } = memberOf(replica, name, true);
  if (enabled && !learner)
    throw new QuorateError(
      'INVALID_FIELD',
      `member ${shown(name)} is a voter, which already serves clients; only a learner can be a read replica`,
      { field: 'name' },
    );
  const changed = call.changeMembership({ kind: 'setReadReplica', id, enabled });
  call.settle(changed.then(() => ({ header: headerOf(replica, call.revision) })));
}

function onRemoveMember(request: RemoveMemberRequest, call: UnaryCall<RemoveMemberResponseIn>): void {
  const { replica } = call;
  const id = request.id === 0 ? memberOf(replica, request.name, false).id : (request.id as MemberId);
  call.settle(call.changeMembership({ kind: 'remove', id }).then(() => ({ header: headerOf(replica, call.revision) })));
}

/** Finds a member by name. During a replacement two members can share a name; `learner` selects between them. */
function memberOf(replica: Member, name: string, learner: boolean): MemberInfo {
  // A member that has never started has an empty name, which must not match an empty name in the request.
  const found = name === '' ? [] : replica.members.filter((member) => member.name === name);
  const member = found.find((each) => (each.learner ?? false) === learner) ?? found[0];
  if (!member) throw new QuorateError('MEMBER_NOT_FOUND', `member ${shown(name)} not found`, { member: name });
  return member;
}

export function memberView({ id, name, clientAddress, peerAddress, learner, readReplica }: MemberInfo): MemberIn {
  return { id, name, clientAddress, peerAddress, learner: learner ?? false, readReplica };
}
