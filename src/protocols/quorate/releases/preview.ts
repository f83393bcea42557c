/** Previews a canary release without starting it (dry run). */

import { groupBy } from '../../../base/collections/group-by.js';
import { limits } from '../../../base/limits.js';
import { forceFlagsOf, requiredPermissions } from '../../../core/model/publication.js';
import type { Step } from '../../../core/model/releases/release.js';
import { invalidField } from '../../../core/model/validate.js';
import type { Access } from '../../../server/call/access.js';
import { readBarrier, runAsync } from '../../../server/call/async-call.js';
import { headerOf } from '../../../server/call/header.js';
import type { UnaryCall } from '../../../server/call/unary-call.js';
import { dryRun } from '../../../server/config/dry-run.js';
import type { Reader } from '../../../server/config/readers/local-readers.js';
import { unwatchedReaders } from '../../../server/config/readers/unwatched.js';
import { clusterConsumers } from '../../../server/peer-query/cluster-consumers.js';
import type { ReleaseConsumer } from '../../../server/releases/consumer-list.js';
import { mayReadLabels, usesLabels } from '../../../server/releases/label-access.js';
import {
  adviceFor,
  conditionWarnings,
  trafficWarnings,
  unverifiedOf,
} from '../../../server/releases/missing-signals.js';
import type { Planned } from '../../../server/releases/plan.js';
import { rolloutMessage } from '../../../validation/rollout.js';
import type { PreviewReleaseRequest, PreviewReleaseResponseIn } from '../../../wire/proto/gen/quorate.js';
import type { PreviewedConsumer, UnwatchedReaders } from '../../../wire/proto/plain-release.js';
import { checkProvenance, publishRequestOf } from '../config/publish.js';
import { mayReadAll, planRequested } from './plan-request.js';

export function onPreviewRelease(
  { release: request, skipChecks }: PreviewReleaseRequest,
  call: UnaryCall<PreviewReleaseResponseIn>,
): void {
  if (!request) throw invalidField('release', 'is missing');
  checkProvenance(request);
  const requested = { ...publishRequestOf(request), ...forceFlagsOf(request) };
  const { changes } = requested;
  const namespace = changes[0]?.namespace ?? '';
  call.require(...requiredPermissions(requested));
  runAsync(call, async () => {
    await readBarrier(call);
    if (!skipChecks) await dryRun(call, { kind: 'releaseBegin', ...requested });
    // Whether a step selects a consumer would let the caller test guesses of labels that it may not read.
    const visible = clusterConsumers(
      call.replica,
      ({ service }, { step }) => mayReadLabels(call.permissions, service) || !usesLabels(step),
    );
    const planned = await planRequested(call, changes, request.rollout, { consumers: visible });
    const [withheld, unwatched] = await Promise.all([
      countWithheld(call, namespace, planned),
      unwatchedReaders(call, namespace, planned),
    ]);
    const mayRead = mayReadAll(call, namespace, planned);
    const unverified = unverifiedOf(planned);
    const signalAdvice = adviceFor(unverified, mayRead);
    call.reply({
      header: headerOf(call.replica, call.revision),
      rollout: rolloutMessage({ ...planned.plan, steps: planned.steps.map(({ step }) => step) }),
      ...previewOf(planned, mayRead),
      unverified: unverified.length,
      missingSignals: [
        ...signalAdvice,
        ...trafficWarnings(call.machine, namespace, planned, mayRead),
        ...(await conditionWarnings(call.prometheus, planned)),
      ],
      signalAdvice,
      unmonitored: unverified.filter(({ isPassive }) => isPassive).length,
      withheld,
      unwatched: byKind(unwatched, mayRead),
    });
  });
}

/** Counts the consumers that the preview leaves out, whether or not their labels match. */
async function countWithheld(call: Access, namespace: string, { keys, plan }: Planned): Promise<number> {
  if (call.permissions.isAdmin) return 0;
  const hidden = clusterConsumers(call.replica, ({ service }) => !mayReadLabels(call.permissions, service));
  const query = ({ who }: Step) =>
    hidden.candidates({ namespace, keys, salt: plan.salt, step: { who: { ...who, expressions: [] }, by: '' } });
  const found = await Promise.all(plan.steps.filter(usesLabels).map(query));
  return new Set(found.flatMap(({ followers }) => followers.map(({ name }) => name))).size;
}

function byKind(readers: readonly Reader[], mayRead: boolean) {
  return [...groupBy(readers, ({ kind }) => kind)].map(([kind, all]) => ({
    kind,
    count: all.length,
    names: mayRead ? all.slice(0, limits.previewedReaders).map(({ name }) => name) : [],
  })) satisfies UnwatchedReaders[];
}

function previewOf({ steps, silent }: Planned, mayRead: boolean): PreviewReleaseResponseIn {
  const listed = (consumers: PreviewedConsumer[], max: number) =>
    mayRead ? consumers.sort((a, b) => (a.name < b.name ? -1 : 1)).slice(0, max) : [];
  const shared = steps.flatMap(({ audience }) => audience.filter(isShared).map(previewed));
  return {
    steps: steps.map(({ chosen, of, added }) => {
      const consumers = listed(added.map(previewed), limits.previewedConsumers);
      return { chosen, of, consumers, unlisted: added.length - consumers.length };
    }),
    shared: listed([...new Map(shared.map((each) => [each.name, each])).values()], limits.drainSubscribersListed),
    silent,
  };
}

/** The workers of one instance are meant to share its name. */
function isShared(consumer: ReleaseConsumer): boolean {
  const { processes, instances } = previewed(consumer);
  return (processes > 1 && !consumer.instance) || instances > 1;
}

function previewed({ name, processes = [], instances = [] }: ReleaseConsumer): PreviewedConsumer {
  const byService = new Map<string, number>();
  for (const { service } of instances) byService.set(service, (byService.get(service) ?? 0) + 1);
  const max = [...byService.values()].reduce((a, b) => Math.max(a, b), 0);
  return { name, processes: processes.length, instances: max };
}
