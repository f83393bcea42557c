/** Implements etcd's Compact RPC. */

import { QuorateError } from '../../base/errors.js';
import { need } from '../../core/model/grant.js';
import type { UnaryCall } from '../../server/call/unary-call.js';
import { whenScrubbed } from '../../server/call/when-scrubbed.js';
import type { CompactionRequest, CompactionResponseIn } from '../../wire/proto/gen/etcd.js';
import { etcdError } from './errors.js';
import { etcdHeader } from './header.js';
import { numberOf, revisionOfInt64 } from './int64.js';

/**
 * Responds once the revision is compacted. With `physical`, it also waits until this member has removed the old
 * versions.
 */
export function onCompact(request: CompactionRequest, call: UnaryCall<CompactionResponseIn>): void {
  call.require(need.admin);
  if (numberOf(request.revision) <= 0) {
    compactNothing(request, call);
    return;
  }
  const revision = revisionOfInt64(request.revision);
  call.executeOrFail({ kind: 'compact', revision }, '', 'compact', (_result, after) => {
    const respond = () => call.reply({ header: etcdHeader(call.replica, after) });
    if (!request.physical) respond();
    else
      whenScrubbed(call, call.waitUntil, (isScrubbing) => {
        if (isScrubbing) throw unfinished();
        respond();
      });
  });
}

/**
 * Handles a Compact request for revision 0 or below without submitting it, because the state machine gives 0 a
 * different meaning. Revision 0 succeeds as long as nothing has been compacted. In etcd it succeeds only once.
 */
function compactNothing(request: CompactionRequest, call: UnaryCall<CompactionResponseIn>): void {
  call.readAt(undefined, (machine) => {
    if (numberOf(request.revision) < 0 || machine.compactedRevision > 0) throw etcdError('Compacted');
    call.reply({ header: etcdHeader(call.replica, machine.revision) });
  });
}

function unfinished(): QuorateError {
  return new QuorateError('NO_QUORUM', 'the compaction did not finish before the deadline');
}
