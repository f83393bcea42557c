/** Formats proposals for output. */
import { describeInstant } from '../../../../base/text/instant.js';
import type { Proposal, ReleaseStep } from '../../../../client/index.js';
import { fullName } from '../../../../core/model/config-keys.js';
import { documentWithValueJson } from '../../../../terminal/output/document-format.js';
import { formatSpan, formatStepSize } from '../../../../terminal/output/release-text.js';
import { counted, escapeControls } from '../../../../terminal/output/table.js';

export function proposalJson(proposal: Proposal): object {
  const changes = proposal.changes.map((change) => ({
    ...change,
    document: change.document && documentWithValueJson(change.document),
  }));
  return { ...proposal, changes };
}

/** Formats everything that an approver needs to know about a proposal, except the diff. */
export function proposalText(proposal: Proposal): string {
  const { id, state, why, atMs, untilMs, rollout } = proposal;
  const facts = {
    documents: documentsText(proposal),
    by: proposal.authors.join(', ') || proposal.author,
    token: proposal.token,
    comment: proposal.comment,
    commit: proposal.commit,
    at: atMs && describeInstant(atMs, Date.now()),
    until: untilMs && describeInstant(untilMs, Date.now()),
    steps: rollout && rolloutText(rollout),
    override: proposal.override,
    approved: proposal.approvers.join(', '),
    approve: state === 'WAITING' && missing(proposal) > 0 && `quorate config approve ${id}`,
    resume: proposal.held && `quorate config resume ${id}`,
    withdraw: proposal.held && `quorate config withdraw ${id}`,
    renew: state === 'OUTDATED' && `quorate config propose --renew ${id}`,
  };
  const lines = Object.entries(facts).flatMap(([name, text]) => (text ? `  ${`${name}:`.padEnd(11)}${text}` : []));
  return [`proposal ${id} ${stateText(proposal)}${why && `: ${why}`}`, ...lines].map(escapeControls).join('\n');
}

export function documentsText({ changes: [first, ...others] }: Proposal): string {
  const name = first ? `${fullName(first)}${first.deleted ? ' (deletion)' : ''}` : '';
  return others.length > 0 ? `${name} and ${others.length} more` : name;
}

function missing({ approvalsNeeded, approvers }: Proposal): number {
  return approvalsNeeded - approvers.length;
}

function stateText(proposal: Proposal): string {
  const { state, changes, rollout, revision, atMs = 0 } = proposal;
  if (proposal.held) return 'is held';
  if (state === 'WAITING' && proposal.why) return 'is postponed';
  if (state === 'WAITING' && missing(proposal) > 0) return `is waiting for ${counted(missing(proposal), 'approval')}`;
  if (state === 'WAITING') return atMs > Date.now() ? 'is waiting for its scheduled time' : 'is due';
  if (state === 'OUTDATED') return 'is outdated';
  if (state === 'EXPIRED') return 'was reverted';
  if (state === 'WITHDRAWN') return 'is closed';
  if (rollout) return `started release ${revision}`;
  return `is published ${changes.length === 1 ? `as version ${changes[0]?.version}` : `in revision ${revision}`}`;
}

function rolloutText({
  steps,
  byHand,
  acceptRefusals,
  conditions = [],
  tolerate,
}: NonNullable<Proposal['rollout']>): string {
  const each = steps.map((step) => `to ${audienceText(step)}${byHand ? '' : ` for ${formatSpan(step.forMs ?? 0)}`}`);
  const requires = conditions.map((condition) => `; requires ${condition}`).join('');
  const accepts = acceptRefusals > 0 ? `; accepts ${counted(acceptRefusals, 'rejection')}` : '';
  const tolerates = tolerate ? `; tolerates ${tolerate.join(' and ')}` : '';
  return `${each.join(', ')}, then promoted${byHand ? '; manual' : accepts}${tolerates}${requires}`;
}

function audienceText(step: ReleaseStep): string {
  const among = [step.services, step.zones, step.versions, step.expressions].flatMap((list) => list ?? []).join(' ');
  return `${formatStepSize(step)}${among && ` among ${among}`}${step.by ? ` by ${step.by}` : ''}`;
}
