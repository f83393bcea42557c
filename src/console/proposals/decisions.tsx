import { useState } from 'preact/hooks';
import type { Proposal } from '../../wire/http/proposals.js';
import { api } from '../data/api.js';
import { now } from '../data/live.js';
import { covers, useSession } from '../data/session.js';
import { useStore } from '../data/store.js';
import { proposalHref } from '../documents/names.js';
import { useAuthor } from '../documents/permissions.js';
import { navigate } from '../frame/router.js';
import { count, sentence } from '../text/words.js';
import { Button } from '../ui/button.js';
import { TextField } from '../ui/text-field.js';
import { WriteDialog } from '../ui/write-dialog.js';
import { missingApprovals } from './proposal-state.js';

interface Props {
  readonly of: Proposal;
  readonly onClose: () => void;
}

export function Decisions({ of }: { of: Proposal }) {
  const { user, may } = useSession();
  const [open, setOpen] = useState<'approve' | 'renew' | 'withdraw'>();
  const dialog = { of, onClose: () => setOpen(undefined) };
  const allow = (names: readonly string[]) =>
    of.changes.every(({ namespace, key, derived }) => derived || covers(names, namespace, key));
  const [mayWrite, mayApprove] = [may.writeDocuments, may.approveDocuments].map(allow);
  const needsApproval = of.state === 'WAITING' && missingApprovals(of) > 0;
  const blocker = mayApprove ? approvalBlocker(of, user) : 'Approving requires the “config approve” permission.';
  const hasEnded = !['WAITING', 'OUTDATED', 'TEMPORARY'].includes(of.state);
  return (
    <>
      <div class="actions field">
        {needsApproval && !blocker && (
          <Button kind="main" writes onClick={() => setOpen('approve')}>
            Approve
          </Button>
        )}
        {of.state === 'OUTDATED' && mayWrite && (
          <Button kind="main" writes onClick={() => setOpen('renew')}>
            Renew proposal
          </Button>
        )}
        {!hasEnded && (mayWrite || mayApprove) && (
          <Button kind="harm" writes onClick={() => setOpen('withdraw')}>
            Withdraw
          </Button>
        )}
        {needsApproval && <span class="quiet">{blocker}</span>}
      </div>
      {open === 'approve' && <Approve {...dialog} />}
      {open === 'renew' && <Renew {...dialog} />}
      {open === 'withdraw' && <Withdraw {...dialog} />}
    </>
  );
}

function approvalBlocker({ authors, approvers }: Proposal, user: string | undefined): string | undefined {
  if (user === undefined) return 'You must be logged in to approve.';
  if (authors.includes(user)) return 'You are an author, so someone else must approve.';
  return approvers.includes(user) ? 'You have approved this proposal.' : undefined;
}

function Approve({ of, onClose }: Props) {
  const left = missingApprovals(of) - 1;
  const when = (of.atMs ?? 0) > useStore(now) ? 'at the scheduled time' : 'immediately';
  return (
    <WriteDialog
      title={`Approve proposal ${of.id}?`}
      button="Approve"
      busy="Approving…"
      whether="the proposal was approved"
      send={(requestId) => api('POST /proposals/{id}/approve', { id: String(of.id), requestId })}
      onClose={onClose}
    >
      <p>
        {left > 0
          ? `The proposal will still need ${count(left, 'more approval')}.`
          : `This is the last required approval: ${of.rollout ? 'the release starts' : 'the change is published'} ${when}.`}
      </p>
    </WriteDialog>
  );
}

function Renew({ of: { namespace, id, comment, atMs }, onClose }: Props) {
  const author = useAuthor();
  const isLate = (atMs || Number.POSITIVE_INFINITY) <= useStore(now);
  const send = async (requestId: string) =>
    navigate(
      proposalHref(await api('POST /proposals', { namespace, changes: [], replaces: id, comment, author, requestId })),
    );
  return (
    <WriteDialog
      title={`Renew proposal ${id}?`}
      button="Create new proposal"
      busy="Proposing…"
      whether="the proposal was created"
      send={send}
      onClose={onClose}
    >
      <p>
        The new proposal has the same content, schedule and steps, but no approvals. It overwrites any changes published
        since, without merging.{' '}
        {isLate && 'Its scheduled time has passed, so it is published as soon as it has enough approvals.'}
      </p>
    </WriteDialog>
  );
}

function Withdraw({ of: { id, state, why }, onClose }: Props) {
  const [reason, setReason] = useState('');
  const fields = { id: String(id), reason, author: useAuthor() };
  const undoing = sentence(why) || 'The previous values are restored immediately.';
  return (
    <WriteDialog
      title={`Withdraw proposal ${id}?`}
      button="Withdraw"
      busy="Withdrawing…"
      harms
      whether="the proposal was withdrawn"
      send={(requestId) => api('POST /proposals/{id}/withdraw', { ...fields, requestId })}
      onClose={onClose}
    >
      <p>{state === 'TEMPORARY' ? undoing : 'Nothing is published, and the proposed content is discarded.'}</p>
      <TextField label="Reason" value={reason} onChange={setReason} />
    </WriteDialog>
  );
}
