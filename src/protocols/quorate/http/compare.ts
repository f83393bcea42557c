import { compareService } from '../../../wire/proto/gen/quorate.js';
import { plainComparison } from '../../../wire/proto/plain-comparison.js';
import { plainProposal } from '../../../wire/proto/plain-proposal.js';
import { plainRelease, rolloutRequest } from '../../../wire/proto/plain-release.js';
import { onCompare } from '../config/compare/compare.js';
import { onCopy } from '../config/compare/copy.js';
import { documentJson } from './documents.js';
import { authorOf, mergedJson, readOf, written } from './fields.js';
import { native, type RouteHandlers } from './router.js';

export const compareRoutes = {
  'GET /compare/{source}/{target}': native(
    compareService.compare,
    onCompare,
    (input) => ({ ...input, patterns: [`${input.prefix ?? ''}*`], pageSize: input.limit, read: readOf(input) }),
    plainComparison,
  ),
  'POST /copy/{source}/{target}': native(
    compareService.copy,
    onCopy,
    (input, call) => ({
      ...input,
      rollout: input.rollout && rolloutRequest(input.rollout),
      author: authorOf(input, call),
    }),
    ({ header, versions, merged, release, proposal }) => ({
      ...written({ header }),
      versions,
      merged: merged.map(mergedJson),
      release: release ? plainRelease(release) : undefined,
      proposal: proposal ? plainProposal(proposal, documentJson) : undefined,
    }),
  ),
} satisfies Partial<RouteHandlers>;
