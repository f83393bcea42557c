/**
 * Stores proposals. Memory holds only a small summary (head) of each one, enough to look it up, count it and schedule
 * it.
 */
import { type Key, NO_LEASE, type Principal } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { prefixRange } from '../../../base/ranges.js';
import { type ConfigVersion, type DocumentName, fullName, historyKey } from '../../model/config-keys.js';
import type { KeyVersion } from '../../model/key-version.js';
import type { LayeredSource } from '../../model/layers.js';
import { type Message, message } from '../../model/messages/message.js';
import {
  authorOf,
  contentKey,
  contentRecord,
  isUnpublished,
  nextTimeOf,
  PROPOSAL_ROOT,
  type Proposal,
  type ProposedChange,
  parseContent,
  parseProposal,
  proposalIdOf,
  proposalKey,
} from '../../model/proposal.js';
import type { ConfigChange, ConfigContent } from '../../model/publication.js';
import { storedAt } from '../failure.js';
import type { KeySpace } from '../kv/key-space.js';
import { replaySince } from '../replay-levels.js';
import { configVersion } from './config-view.js';
import type { DocumentVersions } from './document-versions.js';

export interface ProposalHead extends Pick<Proposal, 'namespace' | 'id'> {
  /** True while the proposal can still be approved, withdrawn, published or undone. */
  readonly isOpen: boolean;
  readonly author: Principal;
  readonly nextTimeMs: number;
  readonly changedAt: number;
  /** The revision at which the proposal was published as a temporary change, or 0 if it was not. */
  readonly temporaryAt: number;
}

export class ProposalTable {
  private readonly byId = new Map<number, ProposalHead>();
  private readonly byNamespace = new Map<string, Set<ProposalHead>>();
  private readonly timed = new Set<ProposalHead>();
  private readonly openByAuthor = new Map<Principal, number>();

  constructor(
    private readonly keys: KeySpace,
    private readonly documents: DocumentVersions,
    private readonly level: () => number,
  ) {}

  /** True if layers are merged again when a proposal is published or undone. Changes to layers then do not block it. */
  get remergesLayers(): boolean {
    return this.level() >= replaySince.stableHistory;
  }

  get(id: number): Proposal | undefined {
    const head = this.byId.get(id);
    const record = head && this.read(proposalKey(head));
    return record && parseProposal(record);
  }

  isOpen(id: number): boolean {
    return this.byId.get(id)?.isOpen ?? false;
  }

  openCountOf(author: Principal): number {
    return this.openByAuthor.get(author) ?? 0;
  }

  /** Returns the revision of the proposal's last change. */
  changedAt(id: number): number {
    return this.byId.get(id)?.changedAt ?? 0;
  }

  /**
   * Returns the in-memory summaries of the proposals, newest first.
   * @param namespace empty for all namespaces
   */
  heads(namespace = ''): ProposalHead[] {
    const heads = namespace === '' ? this.byId.values() : (this.byNamespace.get(namespace) ?? []);
    return [...heads].sort((a, b) => b.id - a.id);
  }

  /** Returns the summaries of the open proposals in all namespaces, newest first. */
  openHeads(): ProposalHead[] {
    return this.heads().filter(({ isOpen }) => isOpen);
  }

  get hasTimed(): boolean {
    return this.timed.size > 0;
  }

  /** Returns the proposals that are due at wall-clock time `ms`, earliest first. */
  dueAt(ms: number): ProposalHead[] {
    const due = [...this.timed].filter(({ nextTimeMs }) => nextTimeMs <= ms);
    return due.sort((a, b) => a.nextTimeMs - b.nextTimeMs || a.id - b.id);
  }

  /**
   * Returns the content of a proposed change, read from the history once published. Undefined if no longer retained.
   */
  proposed(proposal: Proposal, position: number): ConfigChange['content'] | undefined {
    const change = proposal.changes[position];
    if (change?.deleted) return 'delete';
    if (change?.version) return this.kept(change, change.version);
    const record = this.read(contentKey(proposal, position));
    return record && parseContent(record);
  }

  /**
   * Returns the content that a change would publish next. For an active temporary change, that is the previous content.
   */
  pending(proposal: Proposal, position: number): ConfigChange['content'] | undefined {
    const change = proposal.changes[position];
    if (proposal.state === 'WAITING') return this.proposed(proposal, position);
    if (proposal.state !== 'TEMPORARY' || !change) return undefined;
    return change.base === 0 ? 'delete' : this.kept(change, change.base);
  }

  /** Returns the active temporary proposal that published the document's stable version, if any. */
  activeTemporary(name: DocumentName): ProposalHead | undefined {
    const version = this.documents.stableVersion(name.namespace, name.key);
    if (this.remergesLayers) return this.temporaryOrigin(name, version, this.timed);
    const changedAt = configVersion(this.keys, name.namespace, name.key, version)?.revision;
    return [...this.timed].find(({ temporaryAt }) => temporaryAt === changedAt);
  }

  /**
   * Returns the temporary proposal that set the own values in this version of the document, ignoring proposals that
   * changed only its layers.
   */
  temporaryOrigin(
    { namespace, key }: DocumentName,
    version: number,
    among: Iterable<ProposalHead> = this.byNamespace.get(namespace) ?? [],
  ): ProposalHead | undefined {
    if (!this.remergesLayers) return undefined;
    const revisions = new Set<number | undefined>(
      this.documents
        .keptVersions(namespace, key)
        .map((each) => this.keys.index.get(historyKey(namespace, key, each))?.createRevision),
    );
    return [...among].find(({ id, temporaryAt }) => {
      const changes = revisions.has(temporaryAt) ? this.get(id)?.changes : undefined;
      const change = changes?.find((each) => !each.derived && each.namespace === namespace && each.key === key);
      return change !== undefined && this.isUnedited(change, change.version, version);
    });
  }

  /** Returns the keys of the namespace's documents that a proposal has yet to publish or undo. */
  pendingKeys(namespace: string): Set<string> {
    const proposals = this.heads(namespace).flatMap(({ id, isOpen }) => (isOpen && this.get(id)) || []);
    const pending = proposals.filter(({ state }) => state !== 'OUTDATED');
    return new Set(pending.flatMap(({ changes }) => changes.flatMap(({ key, derived }) => (derived ? [] : key))));
  }

  /**
   * Returns a message if one of the proposal's documents has been changed by someone else, or undefined if none has.
   */
  findConflict({ changes }: Proposal): Message | undefined {
    for (const change of changes) {
      if (change.derived && this.remergesLayers) continue;
      const expected = change.version || change.base;
      const actual = this.documents.stableVersion(change.namespace, change.key);
      if (!this.isUnedited(change, expected, actual))
        return message('proposalConflict', fullName(change), actual, expected);
    }
    return undefined;
  }

  /** Writes the proposal in the open revision. */
  write(proposal: Proposal): void {
    const { keys } = this;
    const record: Proposal = { ...proposal, why: storedAt(this.level(), proposal.why) };
    this.load(keys.put(proposalKey(proposal), Buffer.from(JSON.stringify(record)), NO_LEASE));
    if (isUnpublished(proposal)) return;
    // Try every possible content key, because the proposal may have had more changes before its layers were merged
    // again.
    for (let position = 0; position < limits.changesPerPublish; position++)
      keys.deleteIfLive(contentKey(proposal, position));
    this.prune(proposal.namespace);
  }

  /** Deletes all proposals of a namespace in the open revision, whatever their state. */
  removeAll(namespace: string): void {
    const { key: from, end } = prefixRange(`${PROPOSAL_ROOT}${namespace}/` as Key);
    const records: Key[] = [];
    this.keys.index.scan(from, end, (key) => records.push(key) > 0);
    for (const key of records) this.keys.deleteIfLive(key);
    for (const { id } of this.heads(namespace)) this.forget(id);
  }

  writeContent(proposal: Proposal, position: number, content: ConfigContent): void {
    this.keys.put(contentKey(proposal, position), contentRecord(content), NO_LEASE);
  }

  /** Derives the index from a stored record. A snapshot passes every key version, in revision order. */
  load(version: KeyVersion): void {
    const id = proposalIdOf(version.key);
    if (id === undefined) return;
    if (version.deleted) this.forget(id);
    else this.track(parseProposal(version.value), version.modRevision);
  }

  /** Returns true if only the document's layers changed between the two versions. */
  private isUnedited({ namespace, key }: DocumentName, from: number, to: number): boolean {
    if (from === to) return true;
    if (!this.remergesLayers || to < from) return false;
    const [before, after] = [from, to].map((version) => configVersion(this.keys, namespace, key, version));
    return before !== undefined && after !== undefined && differsOnlyByLayers(before, after);
  }

  private prune(namespace: string): void {
    const ended = this.heads(namespace).filter(({ isOpen }) => !isOpen);
    for (const head of ended.sort((a, b) => b.changedAt - a.changedAt).slice(limits.endedProposals)) {
      this.keys.deleteIfLive(proposalKey(head));
      this.forget(head.id);
    }
  }

  private track(proposal: Proposal, changedAt: number): void {
    const { namespace, id, state } = proposal;
    const isOpen = isUnpublished(proposal) || state === 'TEMPORARY';
    const temporaryAt = proposal.terms.untilMs ? proposal.publishedAt : 0;
    const head = {
      namespace,
      id,
      isOpen,
      author: authorOf(proposal),
      nextTimeMs: nextTimeOf(proposal),
      changedAt,
      temporaryAt,
    };
    this.forget(id);
    this.byId.set(id, head);
    this.count(head, 1);
    this.byNamespace.set(namespace, (this.byNamespace.get(namespace) ?? new Set<ProposalHead>()).add(head));
    if (Number.isFinite(head.nextTimeMs)) this.timed.add(head);
  }

  private forget(id: number): void {
    const head = this.byId.get(id);
    if (!head) return;
    this.byId.delete(id);
    const others = this.byNamespace.get(head.namespace);
    if (others?.delete(head) && others.size === 0) this.byNamespace.delete(head.namespace);
    this.timed.delete(head);
    this.count(head, -1);
  }

  private count({ author, isOpen }: ProposalHead, sign: 1 | -1): void {
    const count = this.openCountOf(author) + (isOpen ? sign : 0);
    if (count === 0) this.openByAuthor.delete(author);
    else this.openByAuthor.set(author, count);
  }

  private kept({ namespace, key }: ProposedChange, version: number): ConfigChange['content'] | undefined {
    const found = configVersion(this.keys, namespace, key, version);
    if (!found || found.forgotten) return undefined;
    const { value, contentType, sha256, source } = found;
    return found.deleted ? 'delete' : { value, contentType, sha256, source };
  }

  private read(key: Key): Uint8Array | undefined {
    const entry = this.keys.index.get(key);
    return entry?.live ? this.keys.newest(entry).value : undefined;
  }
}

/** Versions with identical layers do not count: someone deliberately republished the same own values. */
export function differsOnlyByLayers({ source: before }: ConfigVersion, { source: after }: ConfigVersion): boolean {
  if (!before || !after) return false;
  const withoutVersions = (source: LayeredSource) => JSON.stringify({ ...source, layers: source.layers.map(fullName) });
  if (withoutVersions(before) !== withoutVersions(after)) return false;
  return before.layers.some(({ version }, i) => version !== after.layers[i]?.version);
}
