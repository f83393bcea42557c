import { limits } from '../../base/limits.js';
import type { Replica } from '../../replica/types.js';

/** Those of the silent members that may still have clients. The clients of one that has long been away have moved, and the others count them. */
export function mayHaveClients(
  { members, inquiries }: Pick<Replica, 'members' | 'inquiries'>,
  silent: readonly string[],
): string[] {
  return members.flatMap(({ id, name }) => {
    if (!silent.includes(name)) return [];
    // One that was never reached has been away since this process began.
    const { connection, lostAtMs = performance.timeOrigin } = inquiries.linkTo(id);
    const movedMs = connection === 'refused' ? limits.subscriberReturnMs : limits.memberAwayMs;
    return connection === 'open' || Date.now() - lostAtMs <= movedMs ? [name] : [];
  });
}
