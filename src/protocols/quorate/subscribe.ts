/** Watches as those of subscribers: listed for people, and waited for by drains. */

import { QuorateError } from '../../base/errors.js';
import type { Revision } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { allNames, need } from '../../model/grant.js';
import { checkConfigKey, checkLabel, checkNotNegative, checkSubscriber } from '../../model/validate.js';
import type { HoldBackRequest, HoldBackResponseIn } from '../../proto/quorate.js';
import { headerOf } from '../../server/header.js';
import type { Running } from '../../server/message-stream.js';
import type { StreamingCall } from '../../server/streaming-call.js';
import type { UnaryCall } from '../../server/unary-call.js';
import type { HeldBack, Subject } from '../../watch/subscriptions.js';
import type { WatchStream } from './watch-stream.js';

/** Starts a watch. @param name empty: it gave none */
export function subscribe<Item, Content>(
  call: StreamingCall,
  name: string,
  subject: Subject,
  watch: WatchStream<Item, Content>,
  after: Revision | undefined,
): Running {
  if (name !== '') checkSubscriber(name);
  const { subscribers } = call.replica;
  const unlist = subscribers.all.add({
    subject,
    name,
    user: call.userName,
    address: call.origin.address,
    sinceMs: Date.now(),
    position: watch,
  });
  const isAwaited = name !== '' && subject.kind === 'services';
  const end = isAwaited ? subscribers.add(name, subject, watch, call.userName) : undefined;
  watch.start(after);
  return {
    cancel: () => {
      unlist();
      end?.();
      watch.cancel();
    },
  };
}

export function onHoldBack({ subscriber, heldBack }: HoldBackRequest, call: UnaryCall<HoldBackResponseIn>): void {
  checkSubscriber(subscriber);
  checkHeldBack(heldBack);
  call.require(need.some({ kind: 'config', verb: 'read', ...allNames }));
  call.replica.subscribers.all.holdBack(subscriber, heldBack, call.userName);
  call.reply({ header: headerOf(call.replica, call.revision) });
}

/** @throws QuorateError INVALID_FIELD, INVALID_KEY */
export function checkHeldBack(documents: readonly HeldBack[]): void {
  const field = 'held_back';
  if (documents.length > limits.heldBackDocuments)
    throw new QuorateError('INVALID_FIELD', `${field} must have at most ${limits.heldBackDocuments} entries`, {
      field,
    });
  for (const { key, version, reason } of documents) {
    checkConfigKey(key, `${field}.key`);
    checkNotNegative(version, `${field}.version`);
    checkLabel(reason, `${field}.reason`);
  }
}
