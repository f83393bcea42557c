/** `quorate.v1.ProposalService`. */

import type { Handlers } from '../../../../server/grpc/handlers.js';
import { proposalService } from '../../../../wire/proto/gen/quorate.js';
import { onGetProposal, onListProposals } from './reads.js';
import { onApprove, onPropose, onReject, onResume, onWithdraw } from './writes.js';

export function serveProposals(table: Handlers): void {
  table.unary(proposalService.propose, onPropose);
  table.unary(proposalService.approve, onApprove);
  table.unary(proposalService.withdraw, onWithdraw);
  table.unary(proposalService.reject, onReject);
  table.unary(proposalService.resume, onResume);
  table.unary(proposalService.get, onGetProposal);
  table.unary(proposalService.list, onListProposals);
}
