/** The product's own watches of instances and documents, on a member whose time is simulated. */

import { limits } from '../../src/base/limits.js';
import { watchConfig } from '../../src/protocols/quorate/config/watch.js';
import { progressClock } from '../../src/protocols/quorate/watch-progress.js';
import { watchRegistry } from '../../src/protocols/quorate/watch-registry.js';
import type { MemberReplica } from '../../src/replica/replica.js';
import type { Replica } from '../../src/replica/types.js';
import type { MessageStream, Running } from '../../src/server/call/message-stream.js';
import {
  WatchConfigRequest,
  type WatchConfigRequestIn,
  WatchRegistryRequest,
  type WatchRegistryRequestIn,
} from '../../src/wire/proto/gen/quorate.js';
import { streamingCall } from '../support/streaming-call.js';
import type { SimMember } from './members.js';
import type { World } from './world.js';

// It looks at real time.
progressClock.touch = () => {};

/**
 * Opens a watch at a member that runs.
 * @param fail gets what the watch throws
 */
export function openWatch(
  world: World,
  member: SimMember,
  replica: MemberReplica,
  request: WatchRegistryRequestIn,
  stream: MessageStream,
  fail: (thrown: unknown) => void,
): Running {
  const decoded = WatchRegistryRequest.decode(WatchRegistryRequest.encode(request));
  world.awaitTurns();
  return watchRegistry(decoded, streamingCall(inVirtualTime(world, member, replica), stream, fail));
}

/** The same for documents. */
export function openConfigWatch(
  world: World,
  member: SimMember,
  replica: MemberReplica,
  request: WatchConfigRequestIn,
  stream: MessageStream,
  fail: (thrown: unknown) => void,
): Running {
  const decoded = WatchConfigRequest.decode(WatchConfigRequest.encode(request));
  return watchConfig(decoded, streamingCall(inVirtualTime(world, member, replica), stream, fail));
}

/** The replica as a watch reads it; deadlines are by the member's own clock, and not by that of this process. */
function inVirtualTime(world: World, member: SimMember, replica: MemberReplica): Replica {
  const readBarrier: Replica['readBarrier'] = (_deadline, done) =>
    replica.readBarrier(member.clock.now() + limits.watchBarrierMs, (error) => {
      world.awaitTurns();
      done(error);
    });
  return Object.create(replica, { readBarrier: { value: readBarrier } });
}
