import { limits } from '../../../base/limits.js';
import { need } from '../../../core/model/grant.js';
import { isBakeOnly } from '../../../core/model/releases/release.js';
import { checkAtMost, invalidField } from '../../../core/model/validate.js';
import { runAsync, waitUntilReadable } from '../../../server/call/async-call.js';
import type { UnaryCall } from '../../../server/call/unary-call.js';
import { PeerQuerier } from '../../../server/peer-query/peer-querier.js';
import { mayHaveClients } from '../../../server/peer-query/unresponsive-members.js';
import { listCandidates } from '../../../server/releases/candidate-list.js';
import { mayReadLabels } from '../../../server/releases/label-access.js';
import { keysWithDependents } from '../../../server/releases/plan.js';
import type { ReleaseCandidates } from '../../../wire/http/releases.js';
import type { Input } from '../../../wire/http/routes.js';
import { requireDocument } from './documents.js';

/** Lists the consumers that a release of the documents could select. */
export function onListCandidates(
  { namespace, keys: asked, q = '' }: Input<'POST /releases/{namespace}/candidates'>,
  call: UnaryCall<ReleaseCandidates>,
): void {
  if (asked.length === 0) throw invalidField('keys', 'must name at least one document');
  checkAtMost('keys', asked.length, 'entries', limits.changesPerPublish);
  for (const key of asked) requireDocument(call, { namespace, key });
  runAsync(call, async () => {
    await waitUntilReadable(call);
    const documents = asked.map((key) => ({ namespace, key }));
    const keys = keysWithDependents(call.machine, namespace, documents).filter((key) =>
      call.permissions.allows(need.document('read', namespace, key)),
    );
    const querier = new PeerQuerier(call.replica, 'identities');
    const { responses, unreachable } = await querier.queryEach(() => ({ namespace, keys }));
    const parts = [...responses.values()].map((part) => ({
      ...part,
      rows: part.rows.filter(({ consumer }) => !consumer || !isBakeOnly(consumer)),
    }));
    const list = await listCandidates(parts, q, (service) => mayReadLabels(call.permissions, service));
    call.reply({ ...list, silent: mayHaveClients(call.replica, unreachable) });
  });
}
