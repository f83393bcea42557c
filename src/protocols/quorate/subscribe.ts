/** Registers watches as subscribers, so that operators can list them and drains can wait for them. */

import type { Revision } from '../../base/ids.js';
import { checkSubscriber } from '../../core/model/validate.js';
import type { WatchSubject } from '../../replica/watch/subscriptions.js';
import type { Running } from '../../server/call/message-stream.js';
import type { StreamingCall } from '../../server/call/streaming-call.js';
import { concerns } from '../../server/releases/served-version.js';
import type { WatchStream } from './watch-stream.js';

/**
 * Starts a watch and registers its subscriber.
 * @param name the subscriber's name, or empty if the client sent none
 */
export function subscribe<Item, Content>(
  call: StreamingCall,
  name: string,
  subject: WatchSubject,
  watch: WatchStream<Item, Content>,
  after: Revision | undefined,
): Running {
  if (name !== '') checkSubscriber(name);
  const { subscribers } = call.replica;
  const unlist = subscribers.all.add({
    subject,
    name,
    user: call.caller.userName,
    address: call.caller.origin.address,
    sinceMs: Date.now(),
    position: watch,
  });
  const isAwaited = name !== '' && subject.kind === 'services';
  const end = isAwaited ? subscribers.add(name, subject, watch, call.caller.userName) : undefined;
  watch.start(after);
  return {
    checkPermissions: () => watch.checkPermissions(),
    cancel: () => {
      unlist(mattersToRelease(call, subject) ? call.revision : undefined);
      end?.();
      watch.cancel();
    },
  };
}

/**
 * Canary analysis must learn about a consumer that disconnects during a release, since the release may have crashed it.
 */
function mattersToRelease(call: StreamingCall, subject: WatchSubject): boolean {
  if (subject.kind !== 'documents' || !subject.consumer) return false;
  return call.machine.releases.open(subject.namespace).some((release) => concerns(release, subject));
}
