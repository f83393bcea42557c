/** Runs the production instance and document watches on a simulated member. */

import { limits } from '../../src/base/limits.js';
import { watchConfig } from '../../src/protocols/quorate/config/watch.js';
import { watchRegistry } from '../../src/protocols/quorate/watch-registry.js';
import type { MemberReplica } from '../../src/replica/replica.js';
import type { Replica } from '../../src/replica/types.js';
import type { MessageStream, Running } from '../../src/server/call/message-stream.js';
import { progressClock } from '../../src/server/grpc/watch-progress.js';
import {
  WatchConfigRequest,
  type WatchConfigRequestIn,
  WatchRegistryRequest,
  type WatchRegistryRequestIn,
} from '../../src/wire/proto/gen/quorate.js';
import { streamingCall } from '../support/streaming-call.js';
import type { SimMember } from './members.js';
import type { World } from './world.js';

// Disabled because it reads real time. This affects the whole process, so a test that simulates must be isolated.
progressClock.touch = () => {};

/**
 * Opens an instance watch on a running member.
 * @param fail receives any exception that the watch throws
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

/** Like openWatch, for documents. */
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

/** Wraps the replica so that a watch's deadlines use the member's simulated clock instead of real time. */
function inVirtualTime(world: World, member: SimMember, replica: MemberReplica): Replica {
  const readBarrier: Replica['readBarrier'] = (_deadline, done) =>
    replica.readBarrier(member.clock.now() + limits.watchBarrierMs, (error) => {
      world.awaitTurns();
      done(error);
    });
  return Object.create(replica, { readBarrier: { value: readBarrier } });
}
