/** A rollback without a target means "the last change", which another rollback changes. So only the first one passes. */

import { repeatedRollback } from '../../base/documents/recent-rollback.js';
import { QuorateError } from '../../base/errors.js';
import { asError } from '../../core/machine/failure.js';
import type { DocumentName } from '../../core/model/config-keys.js';
import { execute } from '../call/async-call.js';
import type { Call } from '../call/call.js';
import type { Plan, Write } from './plan.js';

/**
 * Returns the plan with writes that fail if another rollback comes first. Those of documents already do, because they
 * name the version that they replace.
 * @throws QuorateError UNDO_CONFLICT if one has come first already
 */
export function asFirstRollback<Res, Full extends Plan>(call: Call<Res>, name: DocumentName, plan: Full): Full {
  const repeated = repeatedRollback(name, plan.steps);
  if (repeated) throw new QuorateError('UNDO_CONFLICT', repeated);
  const [step, ...others] = plan.steps;
  const id = step?.release;
  if (!id || others.length > 0 || plan.writes.length !== 1) return plan;
  // A publication would skip a release that has been aborted, whereas a move fails.
  const abort: Write = async ({ author, comment }, requestId) => {
    const move = { namespace: name.namespace, id, move: 'BACK', ifStep: 0, limit: 0, author, comment } as const;
    const { result, revision } = await execute(call, { kind: 'releaseMove', ...move }, requestId);
    if (result.kind === 'error') throw asError(result);
    return revision;
  };
  return { ...plan, writes: [abort] };
}
