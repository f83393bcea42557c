/** Describes an event in one line for people. */

import { unreachable } from '../../base/assert.js';
import { byRole } from '../../base/candidate-roles.js';
import { byline } from '../../base/documents/provenance.js';
import type { CandidateData, EventOf, FailoverData, WebhookEvent } from '../../core/model/webhook-event.js';

/** A test delivery, which is not queued. */
export interface TestEvent {
  readonly type: 'webhook.test';
  readonly data: { readonly webhook: string };
}

/** Our own wording, or text that a user may have chosen, which a chat tool must not interpret. */
export type Span = string | { readonly quoted: string };

const namedDocuments = 3;
const namedCandidates = 3;

export function summaryOf(event: WebhookEvent | TestEvent): Span[] {
  switch (event.type) {
    case 'config.published':
      return publicationSummary(event);
    case 'release.started':
    case 'release.advanced':
    case 'release.paused':
    case 'release.promoted':
    case 'release.aborted':
    case 'release.rolled_back':
      return releaseSummary(event);
    case 'proposal.created':
    case 'proposal.approved':
    case 'proposal.published':
    case 'proposal.withdrawn':
    case 'proposal.outdated':
    case 'proposal.reverted':
    case 'proposal.kept':
      return proposalSummary(event);
    case 'service.down':
    case 'service.recovered': {
      const { namespace, service, candidates = [] } = event.data;
      const state = event.type === 'service.down' ? 'has no healthy instance' : 'has a healthy instance again';
      return ['Service ', { quoted: `${namespace}/${service}` }, ` ${state}`, ...candidateSummary(candidates)];
    }
    case 'service.failover':
    case 'service.failback':
      return failoverSummary(event.type, event.data);
    case 'alarm.raised':
    case 'alarm.cleared': {
      const { kind, member, message } = event.data;
      const alarm = ['Alarm ', { quoted: kind }, ' on ', { quoted: member }];
      return event.type === 'alarm.raised' ? [...alarm, ...optional(': ', message)] : [...alarm, ' has cleared'];
    }
    case 'token.expiring': {
      const { user, name, expiresAtMs } = event.data;
      const when = new Date(expiresAtMs).toISOString();
      return ['Token ', { quoted: name }, ' of ', { quoted: user }, ` is in use and expires at ${when}: replace it`];
    }
    case 'webhook.test':
      return ['This is a test of webhook ', { quoted: event.data.webhook }];
    default:
      return unreachable(event);
  }
}

function failoverSummary(type: 'service.failover' | 'service.failback', data: FailoverData): Span[] {
  const [service, region] = [{ quoted: `${data.namespace}/${data.service}` }, { quoted: data.region }];
  if (type === 'service.failover')
    return ['Service ', service, data.usable > 0 ? ' also uses region ' : ' failed over to region ', region];
  return data.usable > 0
    ? ['Service ', service, ' failed back from region ', region]
    : ['Service ', service, ' lost its instances in region ', region, ', and has no healthy local one'];
}

function candidateSummary(candidates: readonly CandidateData[]): Span[] {
  return byRole(candidates)
    .causes.slice(0, namedCandidates)
    .flatMap((each, at) => [
      at === 0 ? '. Possible causes: ' : '; ',
      { quoted: each.summary },
      ...optional(' by ', byline(each)),
    ]);
}

function publicationSummary({ data }: EventOf<'config'>): Span[] {
  const [first, second] = data.documents;
  const deletions = data.documents.filter(({ deleted }) => deleted).length;
  const verb = deletions === 0 ? 'Published' : deletions === data.documents.length ? 'Deleted' : 'Changed';
  const version = first && !second && !first.deleted ? ` version ${first.version}` : '';
  const rollback = data.rollbackTo ? ` (rollback to version ${data.rollbackTo})` : '';
  return [
    `${verb} `,
    ...names(data),
    version,
    rollback,
    ...optional(' by ', byline(data)),
    ...optional(': ', data.comment),
  ];
}

function releaseSummary({ type, data }: EventOf<'release'>): Span[] {
  const verbs = {
    'release.started': `started at step 1 of ${data.steps}`,
    'release.advanced': `advanced to step ${data.step} of ${data.steps}`,
    'release.paused': 'paused',
    'release.promoted': 'promoted',
    'release.aborted': 'aborted',
    'release.rolled_back': 'rolled back',
  };
  return [
    `Release ${data.id} of `,
    ...names(data),
    ` was ${verbs[type]}`,
    ...(data.automatic
      ? [' by canary analysis']
      : optional(' by ', byline({ author: data.actor, user: data.actorUser }))),
    ...optional(': ', type === 'release.started' ? data.comment : data.reason),
  ];
}

function proposalSummary({ type, data }: EventOf<'proposal'>): Span[] {
  const { requiredApprovals: required, approvers, publishAtMs, override } = data;
  const needs = required > 0 && !override ? `, and needs ${required} ${required === 1 ? 'approval' : 'approvals'}` : '';
  const scheduled = publishAtMs > 0 ? ` (scheduled for ${new Date(publishAtMs).toISOString()})` : '';
  const endings: Record<typeof type, Span[]> = {
    'proposal.created': [
      'was created',
      ...optional(' by ', data.author),
      needs + scheduled,
      ...optional(': ', data.comment),
    ],
    'proposal.approved': ['was approved', ...optional(' by ', approvers.at(-1) ?? '')],
    'proposal.published': ['was published', ...optional(' without review: ', override)],
    'proposal.withdrawn': ['was closed', ...optional(': ', data.reason)],
    'proposal.outdated': ['is outdated and cannot be published'],
    'proposal.reverted': ['was reverted', ...optional(': ', data.reason)],
    'proposal.kept': ['has ended, but could not be reverted'],
  };
  return [`Proposal ${data.id} for `, ...names(data), ' ', ...endings[type]];
}

function names(data: { readonly namespace: string; readonly documents: readonly { readonly key: string }[] }): Span[] {
  const { namespace, documents } = data;
  const named = documents.slice(0, namedDocuments).flatMap(({ key }) => [', ', { quoted: `${namespace}/${key}` }]);
  return [...named.slice(1), documents.length > namedDocuments ? ` and ${documents.length - namedDocuments} more` : ''];
}

function optional(lead: string, text: string): Span[] {
  return text.trim() === '' ? [] : [lead, { quoted: text }];
}
