import { namesBelow, need } from '../../../core/model/grant.js';
import { currentStep, isSuspended, type Release } from '../../../core/model/releases/release.js';
import type { Access } from '../../../server/call/access.js';
import type { OpenRelease } from '../../../wire/http/releases.js';
import type { Input } from '../../../wire/http/routes.js';
import { type PoliciesResponse, releaseService } from '../../../wire/proto/gen/quorate.js';
import {
  moveNumbers,
  plainFreeze,
  plainPolicies,
  plainPreview,
  plainRelease,
  rolloutRequest,
} from '../../../wire/proto/plain-release.js';
import {
  onDeletePolicy,
  onFreeze,
  onListFreezes,
  onListPolicies,
  onPutPolicy,
  onUnfreeze,
} from '../releases/policies.js';
import { onPreviewRelease } from '../releases/preview.js';
import { onGetRelease, onListReleases, readable, visibleExplanation } from '../releases/reads.js';
import { onBeginRelease, onMoveRelease } from '../releases/releases.js';
import { changesFrom } from './documents.js';
import { authorOf, idFrom, readOf, written } from './fields.js';
import { onListCandidates } from './release-candidates.js';
import { json, native, type RouteHandlers } from './router.js';

export const releaseRoutes = {
  'GET /releases': json((input, call) => {
    call.require(need.some({ kind: 'config', verb: 'read', ...namesBelow('') }));
    call.read(readOf(input), ({ revision, releases }) =>
      call.reply({
        revision,
        releases: releases
          .open()
          .flatMap((each) => summaryOf(call, each) ?? [])
          .reverse(),
      }),
    );
  }),
  'GET /releases/{namespace}': native(
    releaseService.list,
    onListReleases,
    (input) => ({ ...input, read: readOf(input) }),
    (page) => ({
      ...written(page),
      releases: page.releases.map(plainRelease),
      nextBeforeId: page.nextBeforeId || undefined,
    }),
  ),
  'POST /releases/{namespace}': native(
    releaseService.begin,
    onBeginRelease,
    beginRequest,
    ({ release, chosen, of, silent }) => ({ release: plainRelease(release), chosen, of, silent }),
  ),
  'POST /releases/{namespace}/preview': native(
    releaseService.preview,
    onPreviewRelease,
    (input, call) => ({ release: beginRequest(input, call), skipChecks: input.skipChecks }),
    plainPreview,
  ),
  'POST /releases/{namespace}/candidates': json(onListCandidates),
  'GET /releases/{namespace}/{id}': native(
    releaseService.get,
    onGetRelease,
    (input) => ({ ...input, id: idFrom(input), read: readOf(input) }),
    ({ release }) => plainRelease(release),
  ),
  'POST /releases/{namespace}/{id}/move': native(
    releaseService.move,
    onMoveRelease,
    (input, call) => ({ ...input, id: idFrom(input), move: moveNumbers[input.move], author: authorOf(input, call) }),
    ({ release }) => plainRelease(release),
  ),
  'GET /policies/{namespace}': native(
    releaseService.listPolicies,
    onListPolicies,
    (input) => ({ ...input, read: readOf(input) }),
    policiesJson,
  ),
  'PUT /policies/{namespace}/{pattern...}': native(
    releaseService.putPolicy,
    onPutPolicy,
    ({ namespace, requestId, steps, conditions, tolerate, ...policy }) => ({
      namespace,
      requestId,
      policy: { ...rolloutRequest({ steps, conditions, tolerate }), ...policy },
    }),
    policiesJson,
  ),
  'DELETE /policies/{namespace}/{pattern...}': native(
    releaseService.deletePolicy,
    onDeletePolicy,
    (input) => input,
    policiesJson,
  ),
  'GET /freezes': native(
    releaseService.listFreezes,
    onListFreezes,
    (input) => ({ read: readOf(input) }),
    (response) => ({ ...written(response), freezes: response.freezes.map(plainFreeze) }),
  ),
  'PUT /freezes/{namespace}': native(
    releaseService.freeze,
    onFreeze,
    (input, call) => ({ ...input, author: authorOf(input, call) }),
    policiesJson,
  ),
  'DELETE /freezes/{namespace}': native(releaseService.unfreeze, onUnfreeze, (input) => input, policiesJson),
} satisfies Partial<RouteHandlers>;

function policiesJson(response: PoliciesResponse) {
  return { policies: plainPolicies(response), freeze: response.freeze ? plainFreeze(response.freeze) : undefined };
}

function beginRequest(input: Input<'POST /releases/{namespace}'>, call: Access) {
  return { ...input, changes: changesFrom(input), rollout: rolloutRequest(input), author: authorOf(input, call) };
}

/** Returns undefined if the caller cannot read any of the release's documents. */
function summaryOf(call: Access, release: Release): OpenRelease | undefined {
  const { namespace, id, state, author, movedAtMs, byGuard } = release;
  const reason = byGuard ? visibleExplanation(call, release, release.why) : release.why;
  const { 0: first, length: documents } = readable(call, release);
  const step = currentStep(release) + 1;
  return (
    first && {
      namespace,
      id,
      state,
      step,
      author,
      user: release.user,
      movedAtMs,
      byGuard,
      suspended: isSuspended(release) || undefined,
      awaitsApproval: release.awaitsApproval,
      why: reason,
      key: first.key,
      documents,
    }
  );
}
