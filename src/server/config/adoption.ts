/** Adoption: which document watches have applied the version that they should have. */
import type { Revision } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { type ConfigVersion, configKey, type DocumentName, fullName } from '../../core/model/config-keys.js';
import { type Consumer, consumerName } from '../../core/model/consumer.js';
import type { Replica } from '../../replica/types.js';
import { hasAcknowledgedRevision } from '../../replica/watch/subscribers.js';
import { isDocumentSubscription, type Subscription, type WatchedDocuments } from '../../replica/watch/subscriptions.js';
import type { ConsumerState, Uptake } from '../../wire/proto/gen/quorate.js';
import { choose } from '../releases/served-version.js';

export interface AdoptionQuery {
  readonly documents: readonly DocumentName[];
  /** A watch counts as up to date once its client has applied this revision. */
  readonly revision: number;
}

export interface WatchState extends ConsumerState {
  readonly subscription: Subscription<WatchedDocuments>;
  /** The revision that the client has applied. */
  readonly revision: number;
}

type Host = Pick<Replica, 'machine' | 'subscribers' | 'memberName'>;

/**
 * Returns the last revision that may have changed which version of a document any reader is served, or 0 if the
 * document never existed.
 */
export function lastServedChange(machine: StateMachine, { namespace, key }: DocumentName): number {
  const movedAt = machine.releases.canaryState(namespace, key)?.release.movedAt;
  return movedAt ?? machine.configHistory(namespace, key, 0, 1)[0]?.revision ?? 0;
}

/** Returns the states of the matching watches on this member. */
export function watchStates({ machine, subscribers, memberName }: Host, query: AdoptionQuery): WatchState[] {
  const { documents } = query;
  const names = new Set(documents.map(fullName));
  const [only] = documents.length === 1 ? documents : [];
  const versionAt = only && versionFinder(machine, only);
  const stateOf = (subscription: Subscription<WatchedDocuments>): WatchState => {
    const { namespace, consumer, reports } = subscription.subject;
    const { position } = subscription;
    const revision = Math.min(reports?.revision ?? position.lastChange, position.lastChange);
    const hasProcessed = hasAcknowledgedRevision(query.revision, position, revision);
    const held = reports?.heldBack.find(({ key }) => names.has(`${namespace}/${key}`));
    const version: HeldVersion | undefined =
      held ?? versionAt?.(hasProcessed ? currentAt(machine, query) : revision, consumer);
    return {
      subscription,
      revision,
      name: consumer ? consumerName(consumer) : subscription.name || subscription.address,
      member: memberName,
      current: hasProcessed && !held,
      version: version?.version ?? 0,
      release: version?.release ?? 0,
      // Report a rejection only once the client has processed the queried revision. Until then, it refers to an earlier
      // version of the document.
      refusal: hasProcessed && held ? shownReason(machine, { namespace, key: held.key }, held.reason) : '',
      tookMs: reports?.tookMs ?? 0,
    };
  };
  return [...subscribers.all]
    .filter(isDocumentSubscription)
    .filter(({ subject }) =>
      documents.some(({ namespace, key }) => namespace === subject.namespace && subject.selects(key)),
    )
    .map(stateOf);
}

/** Hides a consumer's reason for rejecting a secret, because it may quote the value. */
export function shownReason(machine: StateMachine, { namespace, key }: DocumentName, reason: string): string {
  return machine.secrets.has(namespace, key) ? '(secret)' : reason;
}

/**
 * Returns the revision at which to look up the versions that watches should have. It is at least the compacted
 * revision, because the document's last change may have been compacted long ago.
 */
function currentAt(machine: StateMachine, { documents, revision }: AdoptionQuery): number {
  return Math.max(revision, ...documents.map(({ namespace, key }) => machine.compactedIn(configKey(namespace, key))));
}

type HeldVersion = Pick<ConfigVersion, 'version' | 'release'>;
type FindVersion = (consumer: Consumer | undefined) => HeldVersion | undefined;

/** Returns a lookup that reads each revision once, however many watches are at that revision. */
export function versionFinder(machine: StateMachine, { namespace, key }: DocumentName) {
  const known = new Map<number, FindVersion>();
  const read = (revision: Revision): FindVersion => {
    const canaryState = machine.releases.canaryState(namespace, key, revision);
    const [newest] = machine.configHistory(namespace, key, 0, 1);
    // Prefer the newest history entry, because a document's deletion is recorded only in its history.
    const plain = newest && newest.revision <= revision ? newest : machine.config(namespace, key, revision);
    if (!canaryState) return () => plain;
    return (consumer) => (consumer ? choose(canaryState, consumer) : canaryState.base);
  };
  return (revision: number, consumer: Consumer | undefined): HeldVersion | undefined => {
    const compacted = machine.compactedIn(configKey(namespace, key));
    if (revision === 0 || revision < compacted || revision > machine.revision) return undefined;
    const find = known.get(revision) ?? read(revision as Revision);
    known.set(revision, find);
    return find(consumer);
  };
}

export function localAdoption(host: Host, query: AdoptionQuery): Uptake {
  const states = watchStates(host, query).map(
    ({ subscription: _subscription, revision: _revision, ...state }) => state,
  );
  return adoptionOf(states, query);
}

export function adoptionOf(states: ConsumerState[], query: AdoptionQuery): Uptake {
  return {
    total: states.length,
    current: states.filter(({ current }) => current).length,
    refused: states.filter(({ refusal }) => refusal !== '').length,
    versions: query.documents.length > 1 ? [] : byVersion(states.map(({ version }) => ({ version, consumers: 1 }))),
    consumers: mostRelevant(states),
    slowest: slowestOf(states),
    silentMembers: [],
  };
}

export function mergeAdoption(parts: readonly Uptake[], unreachableMembers: string[]): Uptake {
  const sum = (field: 'total' | 'current' | 'refused') => parts.reduce((all, part) => all + part[field], 0);
  return {
    total: sum('total'),
    current: sum('current'),
    refused: sum('refused'),
    versions: byVersion(parts.flatMap(({ versions }) => versions)),
    consumers: mostRelevant(parts.flatMap(({ consumers }) => consumers)),
    slowest: slowestOf(parts.flatMap(({ slowest }) => slowest ?? [])),
    silentMembers: unreachableMembers,
  };
}

function byVersion(counts: Uptake['versions']): Uptake['versions'] {
  const sums = new Map<number, number>();
  for (const { version, consumers } of counts) sums.set(version, (sums.get(version) ?? 0) + consumers);
  return [...sums].map(([version, consumers]) => ({ version, consumers })).sort((a, b) => b.version - a.version);
}

function mostRelevant<State extends ConsumerState>(states: State[]): State[] {
  return states
    .sort((a, b) => rankOf(a) - rankOf(b) || (a.name < b.name ? -1 : 1))
    .slice(0, limits.drainSubscribersListed);
}

function rankOf({ current, refusal, release }: ConsumerState): number {
  if (!current) return refusal === '' ? 1 : 0;
  return release === 0 ? 3 : 2;
}

function slowestOf<State extends ConsumerState>(states: readonly State[]): State | null {
  return states.reduce<State | null>((found, each) => (each.tookMs > (found?.tookMs ?? 0) ? each : found), null);
}
