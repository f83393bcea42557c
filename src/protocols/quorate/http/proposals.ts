import { type ProposalResponse, proposalService } from '../../../wire/proto/gen/quorate.js';
import { plainProposal } from '../../../wire/proto/plain-proposal.js';
import { rolloutRequest } from '../../../wire/proto/plain-release.js';
import { onGetProposal, onListProposals } from '../config/proposals/reads.js';
import { onApprove, onPropose, onReject, onResume, onWithdraw } from '../config/proposals/writes.js';
import { changesFrom, documentJson } from './documents.js';
import { authorOf, idFrom, readOf, written } from './fields.js';
import { native, type RouteHandlers } from './router.js';

const proposalJson = ({ proposal }: ProposalResponse) => plainProposal(proposal, documentJson);

export const proposalRoutes = {
  'GET /proposals': native(
    proposalService.list,
    onListProposals,
    (input) => ({ ...input, pageSize: input.limit, read: readOf(input) }),
    (page) => ({
      ...written(page),
      proposals: page.proposals.map((each) => plainProposal(each, documentJson)),
      nextPageToken: page.nextPageToken || undefined,
    }),
  ),
  'POST /proposals': native(
    proposalService.propose,
    onPropose,
    (input, call) => ({
      ...input,
      changes: changesFrom(input),
      rollout: input.rollout && rolloutRequest(input.rollout),
      author: authorOf(input, call),
    }),
    proposalJson,
  ),
  'GET /proposals/{id}': native(
    proposalService.get,
    onGetProposal,
    (input) => ({ ...input, id: idFrom(input), read: readOf(input) }),
    proposalJson,
  ),
  'POST /proposals/{id}/approve': native(
    proposalService.approve,
    onApprove,
    (input) => ({ ...input, id: idFrom(input) }),
    proposalJson,
  ),
  'POST /proposals/{id}/reject': native(
    proposalService.reject,
    onReject,
    (input, call) => ({ ...input, id: idFrom(input), author: authorOf(input, call) }),
    proposalJson,
  ),
  'POST /proposals/{id}/resume': native(
    proposalService.resume,
    onResume,
    (input) => ({ ...input, id: idFrom(input) }),
    proposalJson,
  ),
  'POST /proposals/{id}/withdraw': native(
    proposalService.withdraw,
    onWithdraw,
    (input, call) => ({ ...input, id: idFrom(input), author: authorOf(input, call) }),
    proposalJson,
  ),
} satisfies Partial<RouteHandlers>;
