/** Previews a canary release without starting it (dry run). */

import { isProvisional } from '../../../../base/errors.js';
import { since } from '../../../../base/levels.js';
import { limits } from '../../../../base/limits.js';
import { asError } from '../../../../core/machine/failure.js';
import { need } from '../../../../core/model/grant.js';
import { forceFlagsOf, requiredPermissions, withKeptTypes } from '../../../../core/model/publication.js';
import { invalidField } from '../../../../core/model/validate.js';
import type { Access } from '../../../../server/call/access.js';
import { readBarrier, runAsync, waitForLevel } from '../../../../server/call/async-call.js';
import { headerOf } from '../../../../server/call/header.js';
import { featureLevelError } from '../../../../server/call/level.js';
import type { UnaryCall } from '../../../../server/call/unary-call.js';
import type { ReleaseConsumer } from '../../../../server/config/canary/consumer-list.js';
import { forEachConsumer, isUnmonitored } from '../../../../server/config/canary/evidence.js';
import { type Planned, planRelease } from '../../../../server/config/canary/plan.js';
import { needsPreparing, prepare } from '../../../../server/config/prepare.js';
import type { PublishRequest } from '../../../../server/config/publish-request.js';
import { clusterConsumers } from '../../../../server/peer-query/cluster-consumers.js';
import type { PreviewReleaseRequest, PreviewReleaseResponseIn } from '../../../../wire/proto/gen/quorate.js';
import type { PreviewedConsumer } from '../../../../wire/proto/plain-release.js';
import { checkProvenance, publishRequestOf } from '../publish.js';
import { rolloutMessage, rolloutOf } from './rollout.js';

export function onPreviewRelease(
  { release: request, skipChecks }: PreviewReleaseRequest,
  call: UnaryCall<PreviewReleaseResponseIn>,
): void {
  if (!request) throw invalidField('release', 'is missing');
  checkProvenance(request);
  const requested = { ...publishRequestOf(request), ...forceFlagsOf(request) };
  const { changes } = requested;
  const rollout = rolloutOf(request.rollout);
  const namespace = changes[0]?.namespace ?? '';
  call.require(...requiredPermissions(requested));
  runAsync(call, async () => {
    await waitForLevel(call, since.canaryAnalysis);
    await readBarrier(call);
    // The CLI requests a preview before every release, so fail immediately instead of waiting for a cluster upgrade.
    if (call.machine.level < since.canaryAccuracy) throw featureLevelError();
    if (!skipChecks) await checkRelease(call, requested);
    const planned = await planRelease(call, clusterConsumers(call.replica), changes, rollout);
    const mayRead = planned.keys.every((key) => call.rights.allows(need.document('read', namespace, key)));
    const unmonitored = rollout.guard ? await countUnmonitored(call, planned) : 0;
    const header = headerOf(call.replica, call.revision);
    call.reply({ header, rollout: rolloutMessage(rollout), ...previewOf(planned, mayRead), unmonitored });
  });
}

async function checkRelease(call: Access, requested: PublishRequest): Promise<void> {
  const publication = requested.changes.some((change) => needsPreparing(call.machine, change))
    ? { ...requested, ...(await prepare(call, requested.changes)) }
    : withKeptTypes(requested, call.machine);
  const rejection = call.machine.checkRelease(publication);
  if (rejection && !isProvisional(rejection.reason)) throw asError(rejection);
}

async function countUnmonitored(call: Access, { steps }: Planned): Promise<number> {
  const names = new Set<string>();
  for (const { audience } of steps)
    await forEachConsumer(audience, (consumer) => {
      if (isUnmonitored(call.machine, consumer)) names.add(consumer.name);
    });
  return names.size;
}

function previewOf({ steps, silent }: Planned, mayRead: boolean): PreviewReleaseResponseIn {
  const listed = (consumers: PreviewedConsumer[], max: number) =>
    mayRead ? consumers.sort((a, b) => (a.name < b.name ? -1 : 1)).slice(0, max) : [];
  const shared = steps.flatMap(({ audience }) => audience.map(previewed)).filter(isShared);
  return {
    steps: steps.map(({ chosen, of, added }) => {
      const consumers = listed(added.map(previewed), limits.previewedConsumers);
      return { chosen, of, consumers, unlisted: added.length - consumers.length };
    }),
    shared: listed([...new Map(shared.map((each) => [each.name, each])).values()], limits.drainSubscribersListed),
    silent,
  };
}

function isShared({ processes, instances }: PreviewedConsumer): boolean {
  return processes > 1 || instances > 1;
}

function previewed({ name, processes = [], instances = [] }: ReleaseConsumer): PreviewedConsumer {
  const byService = new Map<string, number>();
  for (const { service } of instances) byService.set(service, (byService.get(service) ?? 0) + 1);
  const max = [...byService.values()].reduce((a, b) => Math.max(a, b), 0);
  return { name, processes: processes.length, instances: max };
}
