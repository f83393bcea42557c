/** The two requests that a joining member may make with the ticket of its join file: ListMembers and AddMember. */
import { QuorateError } from '../../base/errors.js';
import { wallNow } from '../../base/wall-clock.js';
import { isJoinTicket, readJoinTicket } from '../../net/tls/join-ticket.js';
import type { PortTls } from '../../net/tls/port-security.js';
import type { MemberChangeRequest } from '../../replica/types.js';
import { secretIn } from '../../server/auth/authenticator.js';
import type { Access } from '../../server/call/access.js';
import type { AddMemberRequest } from '../../wire/proto/gen/quorate.js';
import { type Admission, admit } from './join-admission.js';

export class JoinTickets {
  constructor(
    private readonly clusterName: string,
    private readonly tls: PortTls | undefined,
  ) {}

  isPresentedBy({ caller }: Access): boolean {
    return isJoinTicket(secretIn(caller.credential ?? ''));
  }

  /** Takes the place of `call.require`. @throws QuorateError PERMISSION_DENIED */
  require(call: Access): Admission {
    const { caller, replica, machine } = call;
    const nowMs = wallNow();
    const ticket = readJoinTicket(secretIn(caller.credential ?? ''), this.tls?.credentials.authorities ?? [], nowMs);
    caller.joinFile = ticket?.label;
    const cluster = { name: this.clusterName, membership: replica.membership, changeLog: machine.changeLog, nowMs };
    const admission = admit(ticket, cluster);
    call.require();
    return admission;
  }

  /**
   * Returns the change that admits the member. For a listed member, that is never an addition: changes are retried, so
   * one that overlapped with the member's removal would bring it back.
   * @throws QuorateError PERMISSION_DENIED, MEMBER_EXISTS
   */
  changeFor(call: Access, request: AddMemberRequest): MemberChangeRequest {
    const { ticket, learner } = this.require(call);
    const { name, clientAddress, peerAddress, stayLearner } = request;
    const isNamed =
      ticket.name === name && ticket.clientAddress === clientAddress && ticket.peerAddress === peerAddress;
    if (!isNamed || (ticket.stayLearner && !stayLearner))
      throw new QuorateError(
        'PERMISSION_DENIED',
        'a join file admits only the name, addresses and role that it was created for: create another with "quorate invite"',
      );
    const member = { name, clientAddress, peerAddress };
    if (learner) return { kind: 'describe', id: learner.id, ...member };
    if (call.replica.membership.records?.some((record) => record.name === name))
      throw new QuorateError('MEMBER_EXISTS', `the cluster already has a member named ${name}`);
    return { kind: 'add', ...member, promote: !stayLearner, replaces: undefined };
  }
}
