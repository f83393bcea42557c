/**
 * The issues that need attention, most severe first. Used by the overview, the navigation badges and screen readers.
 */

import type { ClusterCondition } from '../../base/conditions/condition.js';
import type { ConditionKind } from '../../base/conditions/table.js';
import type { Cluster } from '../../wire/http/cluster.js';
import type { Proposal } from '../../wire/http/proposals.js';
import { cluster, traffic } from '../data/cluster.js';
import { conditions } from '../data/conditions.js';
import { inProgress } from '../data/in-progress.js';
import { nameOf, type Service, services } from '../data/services.js';
import { session } from '../data/session.js';
import { Store } from '../data/store.js';
import { fullName, proposalHref, releaseHref } from '../documents/names.js';
import { href } from '../frame/router.js';
import {
  catchUpText,
  connectionText,
  faultToleranceText,
  memberName,
  quorumText,
  slowDiskText,
  starvationText,
} from '../members/status-text.js';
import { approvalBlocker, needsApproval } from '../proposals/reviewing.js';
import { incidentOf } from '../services/incident.js';
import { list, number, quoted, sentence } from '../text/words.js';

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

/** The current issues, or undefined until the members, the conditions and the services have loaded. */
export const issues = new Store<readonly (Issue | DescribedIssue)[] | undefined>(undefined);

function update(): void {
  const { data, error } = services.value;
  const known = cluster.value;
  const found = conditions.value;
  if (!known || !(data || error) || !(found.data || found.error)) {
    issues.set(undefined);
    return;
  }
  const all = [
    ...(found.data ?? []).flatMap((each) => ofCondition(each, known)),
    ...(data ?? []).flatMap(ofService),
    ...ofReviews(inProgress.value.proposals),
  ];
  issues.set(all.sort((a, b) => Number(a.tone === 'warn') - Number(b.tone === 'warn')));
}
cluster.subscribe(update);
conditions.subscribe(update);
services.subscribe(update);
inProgress.subscribe(update);
session.state.subscribe(update);

type Placement = Pick<DescribedIssue, 'area' | 'href' | 'action'> & { readonly text?: string };
type Place = (condition: ClusterCondition, known: Cluster) => Placement;

const inMembers = (): Placement => ({ area: 'members', href: '/members', action: 'View members' });
const inServices: Place = ({ subject }) => ({
  area: 'services',
  href: href(['services', ...subject.split('/')]),
  action: 'View service',
});
const inProposal: Place = ({ namespace = '', id = 0, reason = '' }) => ({
  area: 'config',
  href: proposalHref({ namespace, id }),
  action: 'Review',
  text: sentence(reason),
});

/** The page to which each condition leads. `notice` marks the planned ones, which need no attention (PlannedNotices). */
const places: Record<ConditionKind, Place | 'notice' | 'not listed'> = {
  'no-quorum': (_, known) => ({ ...inMembers(), text: quorumText(known) }),
  alarm: ({ reason }) => ({ ...inMembers(), ...alarmPages[reason ?? ''] }),
  'member-down': ofMember,
  'auth-disabled': () => ({ area: 'members', href: '/access', action: 'View access' }),
  'member-not-voting': ofMember,
  'member-behind': ofMember,
  'memory-quota': inMembers,
  upgrade: inMembers,
  'znode-acls': inMembers,
  drill: 'notice',
  'member-certificate': inMembers,
  'client-certificate': inMembers,
  token: () => ({ area: 'members', href: '/access?view=tokens', action: 'View tokens' }),
  freeze: 'notice',
  'release-waiting': ({ namespace = '', id = 0, reason = '' }) => ({
    area: 'releases',
    href: releaseHref({ namespace, id }),
    action: 'Review',
    text: sentence(reason),
  }),
  'release-paused': 'not listed',
  'proposal-blocked': inProposal,
  'proposal-held': inProposal,
  evacuation: 'notice',
  failover: 'not listed',
  'unconfirmed-copies': inServices,
  'region-sync': () => ({ area: 'services', href: '/services', action: 'View services' }),
  'instance-address': inServices,
};

/** The member may be newer than this console. */
const placeByKind = new Map(Object.entries(places));

const alarmPages: Readonly<Record<string, Partial<Placement>>> = {
  webhook: { href: '/webhooks', action: 'View webhooks' },
  evacuation: { area: 'services', href: '/services', action: 'View services' },
};

function ofCondition(condition: ClusterCondition, known: Cluster): DescribedIssue[] {
  const { kind, severity, title, message, remedy } = condition;
  const place = placeByKind.get(kind) ?? inMembers;
  if (typeof place === 'string') return [];
  const text = [message, remedy].filter(Boolean).map(sentence).join(' ');
  // A member keeps its issue when it goes from unreachable to behind.
  const subject = place === ofMember ? condition.subject : subjectOf(condition);
  return [{ subject, tone: severity === 'fault' ? 'bad' : 'warn', title, text, ...place(condition, known) }];
}

/** Screen readers announce it, as in "the cluster needs attention". */
function subjectOf({ kind, subject }: ClusterCondition): string {
  return kind === 'no-quorum' ? 'the cluster' : `${kind.replaceAll('-', ' ')} ${subject}`;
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

/** Adds what only the console measures, such as how fast the member catches up. */
function ofMember({ subject }: ClusterCondition, known: Cluster): Placement {
  const place = { area: 'members', href: href(['members', subject]), action: `View ${subject}` } as const;
  const member = known.members.find((each) => memberName(each) === subject);
  if (!member) return place;
  const text =
    member.state === 'silent'
      ? `${connectionText(member, known)} ${member.learner ? 'It does not vote.' : faultToleranceText(known)}`
      : [
          starvationText(member),
          slowDiskText(member, known),
          catchUpText(member, traffic.value.at(-1)?.gains.get(member.id)),
        ]
          .filter(Boolean)
          .join(' ');
  return text.trim() ? { ...place, text } : place;
}

function ofService(service: Service): Issue[] {
  const tone = incidentOf(service)?.tone;
  return tone ? [{ subject: nameOf(service), area: 'services', tone }] : [];
}
