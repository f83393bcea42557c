/** Whose a session is. Its id is no secret: whoever reads a locked key sees it. */
import type { Key, Principal } from '../../base/ids.js';
import { lockRoot } from '../../core/model/consul-keys.js';
import { type Need, need } from '../../core/model/grant.js';
import type { HttpCall } from '../../server/http/http-call.js';
import { heldBy, type SessionRecord } from './sessions.js';

/** Undefined: the caller has no name. */
export function userOf({ machine, caller }: HttpCall): Principal | undefined {
  return machine.auth.holderOf(caller.principal)?.user.id;
}

/** To renew it or to lock with it. One that was made without a name is theirs who may write all that it holds. */
export function requireUse(call: HttpCall, session: SessionRecord): void {
  call.require(need.session);
  const { rights } = call;
  if (session.user !== undefined) {
    if (session.user !== userOf(call)) call.require(need.admin);
  } else if (!rights.isAdmin && !toWriteHeld(call, session).every((each) => rights.allows(each)))
    call.require(need.leasedKeys);
}

/** Its keys are released or deleted with it. */
export function requireEnd(call: HttpCall, session: SessionRecord): void {
  requireUse(call, session);
  call.require(...toWriteHeld(call, session));
}

function toWriteHeld({ machine }: HttpCall, session: SessionRecord): readonly Need[] {
  const locks = heldBy(machine, session).filter((key) => key.startsWith(lockRoot));
  return locks.map((lock) => need.keys('write', lock.slice(lockRoot.length) as Key));
}
