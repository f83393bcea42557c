/** Derives the events of documents, releases and proposals from the records that one revision has written. */
import { provenanceOf } from '../../../base/documents/provenance.js';
import { type ConfigVersion, HISTORY_ROOT, parseHistoryRecord } from '../../model/config-keys.js';
import { withoutQuote } from '../../model/messages/message.js';
import { type Proposal, parseProposal, proposalIdOf } from '../../model/proposal.js';
import { currentStep, parseRelease, RELEASE_ROOT, type Release } from '../../model/releases/release.js';
import { isSecret } from '../../model/secret.js';
import type { EventOf, WebhookEvent } from '../../model/webhook-event.js';
import type { KeySpace } from '../kv/key-space.js';
import type { KeyChange } from '../types.js';

/** Returns causes before their effects: proposals, then releases, then publications. */
export function configEvents(keys: KeySpace, changes: readonly KeyChange[]): WebhookEvent[] {
  const proposals: WebhookEvent[] = [];
  const releases: WebhookEvent[] = [];
  const versions: ConfigVersion[] = [];
  for (const { current, previous } of changes) {
    const { key, value, deleted, modRevision } = current;
    if (deleted) continue;
    if (key.startsWith(HISTORY_ROOT)) versions.push(parseHistoryRecord(current));
    else if (key.startsWith(RELEASE_ROOT)) {
      const before = previous && parseRelease(keys.read(previous).value);
      releases.push(...releaseEvents(before, parseRelease(value), modRevision));
    } else if (proposalIdOf(key) !== undefined) {
      const before = previous && parseProposal(keys.read(previous).value);
      proposals.push(...proposalEvents(before, parseProposal(value), modRevision));
    }
  }
  // A history record is also written for a canary version, and again when a version is redacted.
  const published = versions.filter(({ release, forgotten }) => release === undefined && !forgotten);
  return [...proposals, ...releases, ...byNamespace(published).map(publicationEvent)];
}

function publicationEvent(versions: Group<ConfigVersion>): WebhookEvent {
  const [{ namespace, revision, author, comment }] = versions;
  const documents = versions.map((each) => {
    const { key, version, deleted } = each;
    return { key, version, deleted, secret: isSecret(each) };
  });
  return {
    type: 'config.published',
    data: { namespace, revision, documents, author, comment, ...provenanceOf(versions[0]) },
  };
}

function releaseEvents(before: Release | undefined, release: Release, revision: number): WebhookEvent[] {
  const type = releaseEventType(before, release);
  const { namespace, id, versions, author, comment, steps, byGuard, movedBy, why } = release;
  const data = {
    namespace,
    revision,
    id,
    documents: versions.map(({ key, version }) => ({ key, version })),
    author,
    comment,
    step: currentStep(release) + 1,
    steps: steps.length,
    automatic: byGuard,
    actor: movedBy,
    reason: byGuard ? withoutQuote(why) : why,
    ...provenanceOf(release),
    ...(release.movedByUser && { actorUser: release.movedByUser }),
  };
  return type ? [{ type, data }] : [];
}

/** Returns undefined if a step has only received more canaries. */
export function releaseEventType(
  before: Release | undefined,
  release: Release,
): EventOf<'release'>['type'] | undefined {
  if (!before) return 'release.started';
  if (currentStep(release) > currentStep(before)) return 'release.advanced';
  if (release.state === before.state || release.state === 'RUNNING') return undefined;
  if (release.state === 'TAKEN_BACK') return release.byGuard ? 'release.rolled_back' : 'release.aborted';
  return release.state === 'WAITING' ? 'release.paused' : 'release.promoted';
}

function proposalEvents(before: Proposal | undefined, proposal: Proposal, revision: number): WebhookEvent[] {
  const { id, author, comment, approvers, terms, state, why, changes } = proposal;
  const types: EventOf<'proposal'>['type'][] = [];
  if (!before) types.push('proposal.created');
  // The list may not grow, because an approval discards those that have lapsed.
  else if (approvers.some((each) => !before.approvers.some(({ id }) => id === each.id)))
    types.push('proposal.approved');
  if (state !== before?.state && state !== 'WAITING')
    types.push(state === 'PUBLISHED' && before?.state === 'TEMPORARY' ? 'proposal.kept' : proposalTypes[state]);
  return byNamespace(changes.filter(({ derived }) => !derived)).flatMap((group) => {
    const data = {
      namespace: group[0].namespace,
      revision,
      id,
      documents: group.map(({ key, deleted }) => ({ key, deleted })),
      author,
      comment,
      approvers: approvers.map(({ user }) => user),
      requiredApprovals: terms.approvals,
      publishAtMs: terms.atMs,
      revertAtMs: terms.untilMs,
      override: terms.override,
      // In the other states, the reason may be a validation error that quotes a document.
      reason: state === 'WITHDRAWN' || state === 'EXPIRED' ? why : '',
    };
    return types.map((type) => ({ type, data }));
  });
}

const proposalTypes = {
  OUTDATED: 'proposal.outdated',
  TEMPORARY: 'proposal.published',
  PUBLISHED: 'proposal.published',
  EXPIRED: 'proposal.reverted',
  WITHDRAWN: 'proposal.withdrawn',
} as const;

type Group<Item> = [Item, ...Item[]];

/** Each namespace gets its own event, so that a webhook learns nothing about the namespaces outside its filter. */
function byNamespace<Item extends { readonly namespace: string }>(items: readonly Item[]): Group<Item>[] {
  const groups = new Map<string, Group<Item>>();
  for (const item of items) if (!groups.get(item.namespace)?.push(item)) groups.set(item.namespace, [item]);
  return [...groups.values()];
}
