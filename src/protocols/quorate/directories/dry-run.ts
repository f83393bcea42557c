import { need } from '../../../core/model/grant.js';
import { permissionsFor } from '../../../core/model/proposal.js';
import { forceFlagsOf } from '../../../core/model/publication.js';
import { readBarrier, runAsync } from '../../../server/call/async-call.js';
import { headerOf } from '../../../server/call/header.js';
import type { UnaryCall } from '../../../server/call/unary-call.js';
import { dryRun } from '../../../server/config/dry-run.js';
import type { PublishRequest } from '../../../server/config/publish-request.js';
import { checkQueries } from '../../../server/releases/metrics/check.js';
import { checkConditions } from '../../../validation/rollout.js';
import type { DirectoryDryRunRequest, UpdateDirectoryResponseIn } from '../../../wire/proto/gen/quorate.js';
import { noTerms } from '../config/proposals/writes.js';
import { publishRequestOf } from '../config/publish.js';
import { planRequested } from '../releases/plan-request.js';

type DryRunCall = UnaryCall<UpdateDirectoryResponseIn>;

export function onDryRun(request: DirectoryDryRunRequest, call: DryRunCall): void {
  const { changes, conditions, override } = request;
  checkConditions(conditions);
  const requested = conditions.length > 0 ? undefined : publishRequestOf({ changes, preconditions: [] });
  call.require(...(requested ? permissionsFor(override ? 'override' : 'write', requested) : [need.admin]));
  runAsync(call, async () => {
    await readBarrier(call);
    await (requested ? checkChanges(call, requested, request) : checkQueries(call.prometheus, conditions));
    call.reply({ header: headerOf(call.replica, call.revision) });
  });
}

async function checkChanges(call: DryRunCall, requested: PublishRequest, request: DirectoryDryRunRequest) {
  const { release, propose, override } = request;
  const command = { ...requested, ...forceFlagsOf(request), author: '', comment: '', publishedAtMs: Date.now() };
  const plan = release ? (await planRequested(call, requested.changes, null)).plan : undefined;
  const options = { skipsSchemas: request.skipSchemas };
  if (propose) {
    const terms = { ...noTerms, override, plan };
    await dryRun(call, { kind: 'propose', ...command, terms, replaces: 0 }, options);
  } else if (release) await dryRun(call, { kind: 'releaseBegin', ...command }, options);
  else await dryRun(call, { kind: 'configPublish', ...command }, options);
}
