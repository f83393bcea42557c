import { moveNumbers, plainRelease, rolloutRequest } from '../../../proto/plain-release.js';
import { releaseService } from '../../../proto/release.js';
import { onBeginRelease, onMoveRelease } from '../release.js';
import { onGetRelease, onListReleases } from '../release-reads.js';
import { changesFrom } from './documents.js';
import { authorOf, idFrom, readOf, written } from './fields.js';
import { native, type RouteHandlers } from './router.js';

export const releaseRoutes = {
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
    (input, call) => ({
      ...input,
      changes: changesFrom(input),
      rollout: rolloutRequest(input),
      author: authorOf(input, call),
    }),
    ({ release, chosen, of, silent }) => ({ release: plainRelease(release), chosen, of, silent }),
  ),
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
} satisfies Partial<RouteHandlers>;
