import { useState } from 'preact/hooks';
import type { Release } from '../../wire/http/releases.js';
import { api } from '../data/api.js';
import { covers, useSession } from '../data/session.js';
import { Comment } from '../documents/comment.js';
import { useAuthor } from '../documents/permissions.js';
import { usePoliciesOf } from '../rules/use-rules.js';
import { Button } from '../ui/button.js';
import { TextField } from '../ui/text-field.js';
import { WriteDialog } from '../ui/write-dialog.js';
import { documentsOf, isOpen } from './release-state.js';
import { audienceOf } from './steps.js';

const moves = {
  NEXT: { button: 'Advance', effect: nextEffect },
  FINISH: {
    button: 'Promote',
    effect: () =>
      'All consumers receive the new version immediately. Canary analysis stops, and only a rollback can undo the change.',
  },
  HOLD: {
    button: 'Pause',
    effect: () =>
      'The canaries keep the new version until someone resumes or advances the release. Canary analysis can still roll it back.',
  },
  RESUME: {
    button: 'Resume',
    effect: () => 'The current step starts over, and all its canaries have the new version.',
  },
  BACK: {
    button: 'Abort',
    effect: () => 'The canaries return to the stable version immediately, and the release ends.',
  },
};
type Move = keyof typeof moves;

function nextEffect({ steps, step }: Release): string {
  if (step === steps.length) return 'The release is promoted, once each service has had a canary.';
  return `The next step rolls out to ${audienceOf(steps[step] ?? {})}.`;
}

export function Moves({ of }: { of: Release }) {
  const { writeDocuments } = useSession().may;
  // The confirmation dialog keeps a copy of the release as the user saw it, because the release may advance
  // automatically while the dialog is open.
  const [asked, setAsked] = useState<{ move: Move; release: Release }>();
  const mayMove = isOpen(of) && of.versions.some(({ key }) => covers(writeDocuments, of.namespace, key));
  const button = (move: Move) => (
    <Button kind={move === 'BACK' ? 'harm' : undefined} writes onClick={() => setAsked({ move, release: of })}>
      {moves[move].button}
    </Button>
  );
  return (
    <>
      {mayMove && (
        <>
          {(of.suspended || (of.state === 'WAITING' && !of.awaitsApproval)) && button('RESUME')}
          {!of.suspended && (of.step < of.steps.length || of.awaitsApproval) && button('NEXT')}
          {button('FINISH')}
          {of.state === 'RUNNING' && !of.byHand && button('HOLD')}
          {button('BACK')}
        </>
      )}
      {asked && <MoveDialog {...asked} onClose={() => setAsked(undefined)} />}
    </>
  );
}

function MoveDialog({ move, release, onClose }: { move: Move; release: Release; onClose: () => void }) {
  const [comment, setComment] = useState('');
  const { namespace, id, step } = release;
  const [override, setOverride] = useState('');
  const policies = usePoliciesOf(
    namespace,
    release.versions.map(({ key }) => key),
  );
  const isExpected = release.awaitsApproval && release.judgement?.verdict === 'GOOD';
  const isBypass =
    ((move === 'NEXT' && !isExpected) || move === 'FINISH') && policies.some(({ requireSignal }) => requireSignal);
  const { button, effect } = moves[move];
  const fields = {
    namespace,
    id: String(id),
    move,
    ifStep: move === 'NEXT' ? step : undefined,
    comment,
    override: override || undefined,
    author: useAuthor(),
  };
  return (
    <WriteDialog
      title={`${button} release ${id} of ${documentsOf(release)}?`}
      button={button}
      busy="Sending…"
      harms={move === 'BACK'}
      whether="the release was updated"
      send={(requestId) => api('POST /releases/{namespace}/{id}/move', { ...fields, requestId })}
      onClose={onClose}
    >
      <p class="breaks">{effect(release)}</p>
      {isBypass && (
        <TextField
          label="Reason for bypassing the release policy"
          value={override}
          onChange={setOverride}
          hint="For emergencies. Recorded in the audit log."
        />
      )}
      <Comment value={comment} onChange={setComment} />
    </WriteDialog>
  );
}
