/**
 * The issues that need attention, most severe first. Used by the overview, the navigation badges and screen readers.
 */

import type { Cluster, Member } from '../../wire/http/cluster.js';
import type { Proposal } from '../../wire/http/proposals.js';
import { cluster, traffic } from '../data/cluster.js';
import { type InProgress, inProgress } from '../data/in-progress.js';
import { nameOf, type Service, services } from '../data/services.js';
import { session } from '../data/session.js';
import { Store } from '../data/store.js';
import { fullName, proposalHref, releaseHref } from '../documents/names.js';
import { href } from '../frame/router.js';
import {
  alarmsOf,
  catchUpText,
  connectionText,
  faultToleranceText,
  isUnhealthy,
  memberHeading,
  memberName,
  quorumText,
  quotaWarning,
  slowDiskText,
} from '../members/status-text.js';
import { approvalBlocker, needsApproval } from '../proposals/reviewing.js';
import { incidentOf } from '../services/incident.js';
import { list, number, quoted, sentence, size } from '../text/words.js';

export interface Issue {
  /** The subject of the issue. Stays the same while the issue lasts, so it also serves as a key. */
  readonly subject: string;
  readonly area: 'services' | 'config' | 'releases' | 'members';
  readonly tone: 'bad' | 'warn';
}

/** An issue of the cluster or its configuration. A service's issue gets an incident card instead. */
export interface DescribedIssue extends Issue {
  readonly title: string;
  readonly text: string;
  readonly href: string;
  readonly action: string;
}

/** The current issues, or undefined until both members and services have loaded. */
export const issues = new Store<readonly (Issue | DescribedIssue)[] | undefined>(undefined);

function update(): void {
  const { data, error } = services.value;
  if (!cluster.value || !(data || error)) {
    issues.set(undefined);
    return;
  }
  const all = [
    ...ofCluster(cluster.value),
    ...(data ?? []).flatMap(ofService),
    ...ofConfiguration(inProgress.value),
    ...ofReviews(inProgress.value.proposals),
  ];
  issues.set(all.sort((a, b) => Number(a.tone === 'warn') - Number(b.tone === 'warn')));
}
cluster.subscribe(update);
services.subscribe(update);
inProgress.subscribe(update);
session.state.subscribe(update);

function* ofCluster(known: Cluster): Generator<DescribedIssue> {
  const where = { area: 'members', href: '/members', action: 'View members' } as const;
  if (!known.hasQuorum)
    yield {
      ...where,
      subject: 'the cluster',
      tone: 'bad',
      title: 'The cluster has no quorum',
      text: quorumText(known),
    };
  for (const { key, kind, title, message } of alarmsOf(known)) {
    const link = kind === 'webhook' && { href: '/webhooks', action: 'View webhooks' };
    yield { ...where, ...link, subject: key, tone: 'bad', title, text: sentence(message) };
  }
  for (const member of known.members.filter(isUnhealthy)) yield ofMember(member, known);

  const used = known.members.find(({ name }) => name === known.servedBy)?.report?.dataBytes ?? 0;
  if (
    known.quotaBytes &&
    used >= quotaWarning * known.quotaBytes &&
    !known.alarms.some(({ kind }) => kind === 'nospace')
  )
    yield {
      ...where,
      subject: 'the quota',
      tone: 'warn',
      title: `Data size is ${size(used)} of the ${size(known.quotaBytes)} memory quota`,
      text: 'At the quota, writes that add data are rejected. Delete unneeded data, or give the members more memory.',
    };
}

/** Yields the automatic releases and scheduled proposals that are stuck. */
function* ofConfiguration({ releases, proposals }: InProgress): Generator<DescribedIssue> {
  const kind = { area: 'config', tone: 'warn', action: 'Review' } as const;
  for (const release of releases.filter(({ state, byGuard }) => state === 'WAITING' && byGuard))
    yield {
      ...kind,
      area: 'releases',
      subject: `release ${release.id}`,
      title: `The release of ${fullName(release)} is paused and needs a decision`,
      text: sentence(release.why),
      href: releaseHref(release),
    };
  for (const proposal of proposals.filter(({ state, atMs }) => state === 'OUTDATED' && atMs))
    yield {
      ...kind,
      subject: `proposal ${proposal.id}`,
      title: `Proposal ${proposal.id} is scheduled, but cannot be published`,
      text: sentence(proposal.why),
      href: proposalHref(proposal),
    };
}

/** Yields one issue for each namespace in which proposals wait for this user's approval. */
function* ofReviews(proposals: readonly Proposal[]): Generator<DescribedIssue> {
  const { data: me } = session.state.value;
  const waiting = proposals.filter((each) => me && needsApproval(each) && !approvalBlocker(me, each));
  for (const namespace of new Set(waiting.map((each) => each.namespace))) {
    const own = waiting.filter((each) => each.namespace === namespace);
    const only = own.length === 1 ? own[0] : undefined;
    const documents = list([...new Set(own.flatMap(({ changes }) => changes.map(fullName)))], 3);
    const authors = list([...new Set(own.flatMap((each) => each.authors))], 3);
    yield {
      area: 'config',
      tone: 'warn',
      action: 'Review',
      subject: `a review in ${namespace}`,
      title: `${only ? `Proposal ${only.id} is` : `${number(own.length)} proposals in ${namespace} are`} waiting for your review`,
      text: `Changes to ${documents}${authors && ` by ${authors}`}${quoted(only?.comment ?? '') || '.'}`,
      href: only ? proposalHref(only) : href(['config', namespace], { view: 'proposals' }),
    };
  }
}

function ofMember(member: Member, known: Cluster): DescribedIssue {
  const subject = memberName(member);
  const isUnreachable = member.state === 'silent';
  const lag = `${slowDiskText(member, known)} ${catchUpText(member, traffic.value.at(-1)?.gains.get(member.id))}`;
  return {
    subject,
    area: 'members',
    tone: isUnreachable ? 'bad' : 'warn',
    title: memberHeading(member),
    text: isUnreachable
      ? `${connectionText(member, known)} ${member.learner ? 'It does not vote.' : faultToleranceText(known)}`
      : lag,
    href: href(['members', subject]),
    action: `View ${subject}`,
  };
}

function ofService(service: Service): Issue[] {
  const tone = incidentOf(service)?.tone;
  return tone ? [{ subject: nameOf(service), area: 'services', tone }] : [];
}
