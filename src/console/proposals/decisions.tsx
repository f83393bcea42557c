import { useState } from 'preact/hooks';
import type { Proposal } from '../../wire/http/proposals.js';
import { api } from '../data/api.js';
import { now } from '../data/live.js';
import { useSession } from '../data/session.js';
import { useStore } from '../data/store.js';
import { useKeepTemporary } from '../documents/keep-temporary.js';
import { proposalHref } from '../documents/names.js';
import { useAuthor } from '../documents/permissions.js';
import { keepProposed, proposedDrafts } from '../documents/proposed-drafts.js';
import { navigate } from '../frame/router.js';
import { count, sentence } from '../text/words.js';
import { Button } from '../ui/button.js';
import { TextField } from '../ui/text-field.js';
import { WriteDialog } from '../ui/write-dialog.js';
import { missingApprovals } from './proposal-state.js';
import { approvalBlocker, coversProposal, isReviewer, needsApproval } from './reviewing.js';

interface Props {
  readonly of: Proposal;
  readonly onClose: () => void;
}

export function Decisions({ of }: { of: Proposal }) {
  const session = useSession();
  const [open, setOpen] = useState<'approve' | 'reject' | 'renew' | 'resume' | 'withdraw'>();
  const dialog = { of, onClose: () => setOpen(undefined) };
  const mayWrite = coversProposal(session.may.writeDocuments, of);
  const isWaiting = needsApproval(of);
  const blocker = approvalBlocker(session, of);
  const mayReject = (of.state === 'WAITING' || of.state === 'OUTDATED') && isReviewer(session, of);
  const mayWithdraw = mayWrite || (of.state !== 'TEMPORARY' && coversProposal(session.may.approveDocuments, of));
  const hasEnded = !['WAITING', 'OUTDATED', 'TEMPORARY'].includes(of.state);
  return (
    <>
      <div class="actions field">
        {isWaiting && !blocker && (
          <Button kind="main" writes onClick={() => setOpen('approve')}>
            Approve
          </Button>
        )}
        {of.state === 'OUTDATED' && mayWrite && (
          <Button kind="main" writes onClick={() => setOpen('renew')}>
            Renew proposal
          </Button>
        )}
        {of.held && mayWithdraw && (
          <Button kind="main" writes onClick={() => setOpen('resume')}>
            Resume
          </Button>
        )}
        {mayReject && (
          <Button kind="harm" writes onClick={() => setOpen('reject')}>
            Reject
          </Button>
        )}
        {!hasEnded && !mayReject && mayWithdraw && (
          <Button kind="harm" writes onClick={() => setOpen('withdraw')}>
            Withdraw
          </Button>
        )}
        {isWaiting && <span class="quiet">{blocker}</span>}
      </div>
      {open === 'approve' && <Approve {...dialog} />}
      {open === 'reject' && <Reject {...dialog} />}
      {open === 'renew' && <Renew {...dialog} />}
      {open === 'resume' && <Resume {...dialog} />}
      {open === 'withdraw' && <Withdraw {...dialog} />}
    </>
  );
}

function Approve({ of, onClose }: Props) {
  const left = missingApprovals(of) - 1;
  const onSchedule = (of.atMs ?? 0) > useStore(now) ? 'at the scheduled time' : 'immediately';
  const when = of.held ? 'after the proposal is resumed' : onSchedule;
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

function Reject({ of: { id }, onClose }: Props) {
  const [reason, setReason] = useState('');
  return (
    <WriteDialog
      title={`Reject proposal ${id}?`}
      button="Reject"
      busy="Rejecting…"
      harms
      whether="the proposal was rejected"
      send={(requestId) => api('POST /proposals/{id}/reject', { id: String(id), reason, requestId })}
      onClose={onClose}
    >
      <p>Nothing is published, and the cluster discards the proposed content. The author sees your name and reason.</p>
      <TextField label="Reason" maxLength={256} value={reason} onChange={setReason} />
    </WriteDialog>
  );
}

function Renew({ of: { namespace, id, comment, atMs, untilMs, changes }, onClose }: Props) {
  const author = useAuthor();
  const keys = changes.filter(({ derived }) => !derived).map(({ key }) => key);
  const temporary = useKeepTemporary(namespace, untilMs ? [] : keys);
  const isLate = (atMs || Number.POSITIVE_INFINITY) <= useStore(now);
  const send = async (requestId: string) => {
    // The renewal withdraws this proposal, which may release its drafts before the response arrives.
    const drafts = proposedDrafts(id);
    const created = await api('POST /proposals', { namespace, changes: [], replaces: id, comment, author, requestId });
    keepProposed(created.id, drafts);
    navigate(proposalHref(created));
  };
  return (
    <WriteDialog
      title={`Renew proposal ${id}?`}
      button="Create new proposal"
      busy="Proposing…"
      whether="the proposal was created"
      disabled={temporary.problem}
      send={send}
      onClose={onClose}
    >
      <p>
        The new proposal has the same content, schedule and steps, but no approvals. It overwrites any changes published
        since, without merging.{' '}
        {isLate && 'Its scheduled time has passed, so it is published as soon as it has enough approvals.'}
      </p>
      {temporary.fields}
    </WriteDialog>
  );
}

function Resume({ of, onClose }: Props) {
  const effect = effectOfResuming(of, useStore(now));
  return (
    <WriteDialog
      title={`Resume proposal ${of.id}?`}
      button="Resume"
      busy="Resuming…"
      whether="the proposal was resumed"
      send={(requestId) => api('POST /proposals/{id}/resume', { id: String(of.id), requestId })}
      onClose={onClose}
    >
      <p>Check first that nobody withdrew this change in the history that was lost. {effect}</p>
    </WriteDialog>
  );
}

function effectOfResuming(proposal: Proposal, nowMs: number): string {
  const { atMs = 0, untilMs } = proposal;
  if (atMs > nowMs) return 'It keeps its scheduled time.';
  if (untilMs && untilMs <= nowMs) return 'Its end time has passed, so it becomes outdated and is not published.';
  const when = missingApprovals(proposal) > 0 ? 'as soon as it has enough approvals' : 'immediately';
  return `Its scheduled time has passed, so it is published ${when}.`;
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
