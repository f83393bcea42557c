/** The records of proposals. Of each, memory has what it takes to find, count and schedule it. */
import { type Key, NO_LEASE } from '../../../base/ids.js';
import { since } from '../../../base/levels.js';
import { limits } from '../../../base/limits.js';
import { type ConfigVersion, type DocumentName, fullName, historyKey } from '../../model/config-keys.js';
import type { KeyVersion } from '../../model/key-version.js';
import type { Source } from '../../model/layers.js';
import {
  contentKey,
  contentRecord,
  isUnpublished,
  nextTimeOf,
  type Proposal,
  type ProposedChange,
  parseContent,
  parseProposal,
  proposalIdOf,
  proposalKey,
} from '../../model/proposal.js';
import type { ConfigChange, ConfigContent } from '../../model/publication.js';
import type { KeySpace } from '../kv/key-space.js';
import { configVersion } from './config-view.js';
import type { DocumentVersions } from './document-versions.js';

export interface ProposalHead extends Pick<Proposal, 'namespace' | 'id'> {
  /** Somebody, or time, has yet to act on it. */
  readonly isOpen: boolean;
  readonly nextTimeMs: number;
  readonly changedAt: number;
  /** The revision that published it for a limited time; 0: none did. */
  readonly temporaryAt: number;
}

export class ProposalTable {
  private readonly byId = new Map<number, ProposalHead>();
  private readonly byNamespace = new Map<string, Set<ProposalHead>>();
  private readonly timed = new Set<ProposalHead>();

  constructor(
    private readonly keys: KeySpace,
    private readonly documents: DocumentVersions,
    private readonly level: () => number,
  ) {}

  /** Layers are merged again when a proposal is published or undone, so changes to other documents are no obstacle. */
  get mergesAgain(): boolean {
    return this.level() >= since.stableHistory;
  }

  get(id: number): Proposal | undefined {
    const head = this.byId.get(id);
    const record = head && this.read(proposalKey(head));
    return record && parseProposal(record);
  }

  isOpen(id: number): boolean {
    return this.byId.get(id)?.isOpen ?? false;
  }

  /** The last revision that wrote its record. */
  changedAt(id: number): number {
    return this.byId.get(id)?.changedAt ?? 0;
  }

  /** The newest first. @param namespace empty: of all */
  heads(namespace = ''): ProposalHead[] {
    const heads = namespace === '' ? this.byId.values() : (this.byNamespace.get(namespace) ?? []);
    return [...heads].sort((a, b) => b.id - a.id);
  }

  get hasTimed(): boolean {
    return this.timed.size > 0;
  }

  /** Those whose time has come by then, the earliest first. */
  dueAt(ms: number): ProposalHead[] {
    const due = [...this.timed].filter(({ nextTimeMs }) => nextTimeMs <= ms);
    return due.sort((a, b) => a.nextTimeMs - b.nextTimeMs || a.id - b.id);
  }

  /** What a change proposes, which history has once it is published. Undefined: that is not kept. */
  proposed(proposal: Proposal, position: number): ConfigChange['content'] | undefined {
    const change = proposal.changes[position];
    if (change?.deleted) return 'delete';
    if (change?.version) return this.kept(change, change.version);
    const record = this.read(contentKey(proposal, position));
    return record && parseContent(record);
  }

  /** What a change would publish next: of a temporary one, what was there before. */
  pending(proposal: Proposal, position: number): ConfigChange['content'] | undefined {
    const change = proposal.changes[position];
    if (proposal.state === 'WAITING') return this.proposed(proposal, position);
    if (proposal.state !== 'TEMPORARY' || !change) return undefined;
    return change.base === 0 ? 'delete' : this.kept(change, change.base);
  }

  /** The proposal that has published the version for all, and has yet to undo it. */
  limiting(name: DocumentName): ProposalHead | undefined {
    const version = this.documents.versionForAll(name.namespace, name.key);
    if (this.mergesAgain) return this.temporaryOrigin(name, version, this.timed);
    const changedAt = configVersion(this.keys, name.namespace, name.key, version)?.revision;
    return [...this.timed].find(({ temporaryAt }) => temporaryAt === changedAt);
  }

  /** The temporary proposal that named the document and gave this version its own content. */
  temporaryOrigin(
    { namespace, key }: DocumentName,
    version: number,
    among: Iterable<ProposalHead> = this.byNamespace.get(namespace) ?? [],
  ): ProposalHead | undefined {
    if (!this.mergesAgain) return undefined;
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

  /** The keys of a namespace's documents that a proposal has yet to publish or undo. */
  pendingKeys(namespace: string): Set<string> {
    const proposals = this.heads(namespace).flatMap(({ id, isOpen }) => (isOpen && this.get(id)) || []);
    const pending = proposals.filter(({ state }) => state !== 'OUTDATED');
    return new Set(pending.flatMap(({ changes }) => changes.flatMap(({ key, derived }) => (derived ? [] : key))));
  }

  /** Says which document somebody else has published since; undefined: none. */
  overtaken({ changes }: Proposal): string | undefined {
    for (const change of changes) {
      if (change.derived && this.mergesAgain) continue;
      const expected = change.version || change.base;
      const actual = this.documents.versionForAll(change.namespace, change.key);
      if (!this.isUnedited(change, expected, actual))
        return `${fullName(change)} has version ${actual} now, the proposal was made for ${expected || 'a new document'}`;
    }
    return undefined;
  }

  /** Into the revision that is being made, like the following. */
  write(proposal: Proposal): void {
    const { keys } = this;
    keys.put(proposalKey(proposal), Buffer.from(JSON.stringify(proposal)), NO_LEASE);
    this.note(proposal, keys.revision + 1);
    if (isUnpublished(proposal)) return;
    // It may have had more changes before its layers were merged again.
    for (let position = 0; position < limits.changesPerPublish; position++)
      keys.deleteIfLive(contentKey(proposal, position));
    this.prune(proposal.namespace);
  }

  writeContent(proposal: Proposal, position: number, content: ConfigContent): void {
    this.keys.put(contentKey(proposal, position), contentRecord(content), NO_LEASE);
  }

  /** Sees every version of an image, in revision order. */
  load(version: KeyVersion): void {
    const id = proposalIdOf(version.key);
    if (id === undefined) return;
    if (version.deleted) this.forget(id);
    else this.note(parseProposal(version.value), version.modRevision);
  }

  /** Whether nothing but the document's layers changed between two versions. */
  private isUnedited({ namespace, key }: DocumentName, from: number, to: number): boolean {
    if (from === to) return true;
    if (!this.mergesAgain || to < from) return false;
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

  private note(proposal: Proposal, changedAt: number): void {
    const { namespace, id, state } = proposal;
    const isOpen = isUnpublished(proposal) || state === 'TEMPORARY';
    const temporaryAt = proposal.terms.untilMs ? proposal.publishedAt : 0;
    const head = { namespace, id, isOpen, nextTimeMs: nextTimeOf(proposal), changedAt, temporaryAt };
    this.forget(id);
    this.byId.set(id, head);
    this.byNamespace.set(namespace, (this.byNamespace.get(namespace) ?? new Set<ProposalHead>()).add(head));
    if (Number.isFinite(head.nextTimeMs)) this.timed.add(head);
  }

  private forget(id: number): void {
    const head = this.byId.get(id);
    if (!head) return;
    this.byId.delete(id);
    this.byNamespace.get(head.namespace)?.delete(head);
    this.timed.delete(head);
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

/** False if no layer has moved either: then someone has published the same overrides again on purpose. */
function differsOnlyByLayers({ source: before }: ConfigVersion, { source: after }: ConfigVersion): boolean {
  if (!before || !after) return false;
  const withoutVersions = (source: Source) => JSON.stringify({ ...source, layers: source.layers.map(fullName) });
  if (withoutVersions(before) !== withoutVersions(after)) return false;
  return before.layers.some(({ version }, i) => version !== after.layers[i]?.version);
}
