/** The dry run of a release. */
import { since } from '../../../../base/levels.js';
import { limits } from '../../../../base/limits.js';
import { needsPreparing, prepare } from '../../../../config/prepare.js';
import type { Follower } from '../../../../config/releases/census.js';
import { type Planned, planRelease } from '../../../../config/releases/plan.js';
import { asError } from '../../../../machine/failure.js';
import { need } from '../../../../model/grant.js';
import { insistenceOf, needsOf, type Publication, withKeptTypes } from '../../../../model/publication.js';
import { invalidField } from '../../../../model/validate.js';
import type { PreviewedConsumer } from '../../../../proto/plain-release.js';
import type { PreviewReleaseRequest, PreviewReleaseResponseIn } from '../../../../proto/release.js';
import { headerOf } from '../../../../server/header.js';
import { atLevel, levelNotKnown } from '../../../../server/level.js';
import type { UnaryCall } from '../../../../server/unary-call.js';
import { censusOf } from '../../inquiry/census.js';
import { checkProvenance, wishOf } from '../publish.js';
import { rolloutMessage, rolloutOf } from './rollout.js';

export function onPreviewRelease(
  { release: request, skipChecks }: PreviewReleaseRequest,
  call: UnaryCall<PreviewReleaseResponseIn>,
): void {
  if (!request) throw invalidField('release', 'is missing');
  checkProvenance(request);
  const wish = { ...wishOf(request), ...insistenceOf(request) };
  const rollout = rolloutOf(request.rollout);
  const namespace = wish.changes[0]?.namespace ?? '';
  call.require(...needsOf(wish));
  const plan = (): void =>
    call.after(planRelease(call, censusOf(call.replica), wish.changes, rollout), (planned) => {
      const mayRead = planned.keys.every((key) => call.rights.allows(need.document('read', namespace, key)));
      const header = headerOf(call.replica, call.revision);
      call.reply({ header, rollout: rolloutMessage(rollout), ...previewOf(planned, mayRead) });
    });
  const check = (publication: Publication): void => {
    const rejection = call.machine.checkRelease(publication);
    // A stale release would be prepared again, not rejected.
    if (rejection && rejection.reason !== 'PUBLICATION_STALE') throw asError(rejection);
    plan();
  };
  atLevel(call, since.releaseGuard, () =>
    call.readAt(undefined, (machine) => {
      // The CLI asks before every release, so this must not wait for an upgrade to finish.
      if (machine.level < since.canaryAccuracy) throw levelNotKnown();
      if (skipChecks) plan();
      else if (wish.changes.some((change) => needsPreparing(machine, change))) call.after(prepare(call, wish), check);
      else check(withKeptTypes(wish, machine));
    }),
  );
}

function previewOf({ steps, silent }: Planned, mayRead: boolean): PreviewReleaseResponseIn {
  const listed = (consumers: PreviewedConsumer[], most: number) =>
    mayRead ? consumers.sort((a, b) => (a.name < b.name ? -1 : 1)).slice(0, most) : [];
  const shared = steps.flatMap(({ audience }) => audience.map(previewed)).filter(isShared);
  return {
    steps: steps.map(({ chosen, of, added }) => {
      const consumers = listed(added.map(previewed), limits.previewedConsumers);
      return { chosen, of, consumers, unlisted: added.length - consumers.length };
    }),
    shared: listed([...new Map(shared.map((each) => [each.name, each])).values()], limits.subscribersNamed),
    silent,
  };
}

function isShared({ processes, instances }: PreviewedConsumer): boolean {
  return processes > 1 || instances > 1;
}

function previewed({ name, processes = [], instances = [] }: Follower): PreviewedConsumer {
  const byService = new Map<string, number>();
  for (const { service } of instances) byService.set(service, (byService.get(service) ?? 0) + 1);
  const most = [...byService.values()].reduce((a, b) => Math.max(a, b), 0);
  return { name, processes: processes.length, instances: most };
}
