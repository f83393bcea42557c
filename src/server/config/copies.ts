/**
 * Finds where else the cluster stores a version's value. A rollback or a revert publishes it again, a layer's change
 * repeats a document's own values, and a layer is merged into its dependents. The history records these steps, so such
 * copies can be erased. An equal value under the same key may come from `config copy` or be a coincidence, such as `true`.
 */

import { StepMeter, type Steps } from '../../base/async/steps.js';
import { asBuffer } from '../../base/bytes.js';
import type { ValueCopy } from '../../base/documents/value-copy.js';
import { isServed } from '../../core/machine/commands/config-forget.js';
import { differsOnlyByLayers } from '../../core/machine/config/proposal-table.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { type ConfigVersion, type DocumentName, fullName } from '../../core/model/config-keys.js';
import { isUnpublished } from '../../core/model/proposal.js';
import type { ConfigContent } from '../../core/model/publication.js';

export interface VersionName extends DocumentName {
  readonly version: number;
}

/** Installing a Raft snapshot replaces the state machine between steps. */
interface Host {
  readonly machine: StateMachine;
}

const nameOf = ({ namespace, key, version }: VersionName): VersionName => ({ namespace, key, version });
const idOf = (name: VersionName): string => `${name.version} ${fullName(name)}`;

/** Returns each copy after the version through which it was found. */
export function* findCopies(host: Host, original: ConfigVersion): Steps<ValueCopy[]> {
  const search = new CopySearch(host, original);
  yield* search.findRepeated();
  yield* search.findMerged();
  return yield* search.withUses();
}

class CopySearch {
  /** The original, and the versions that the history connects to it. */
  private readonly found = new Map<string, VersionName>();
  /** The versions with the same key and value, whether or not they are connected to it. */
  private readonly equal = new Map<string, VersionName>();
  /** Maps a version to those that it passed the value to or, within its document, got it from. */
  private readonly links = new Map<string, VersionName[]>();
  private readonly meter = new StepMeter();
  /** The original's own values, if they may be the reason for redacting it. */
  private readonly own: Buffer | undefined;

  constructor(
    private readonly host: Host,
    private readonly original: ConfigVersion,
  ) {
    this.found.set(idOf(original), nameOf(original));
    const own = ownValues(original);
    const isLayerRedacted = original.source?.layers.some(
      ({ namespace, key, version }) => host.machine.configVersion(namespace, key, version)?.forgotten,
    );
    this.own = !isLayerRedacted && /[^\s{}]/.test(own.toString()) ? own : undefined;
  }

  /** Documents with another key are left alone: a value such as `true` is no copy of another. */
  *findRepeated(): Steps<void> {
    for (const name of this.host.machine.documents.names()) {
      if (this.meter.add(0)) yield;
      if (name.key !== this.original.key) continue;
      const isSameDocument = name.namespace === this.original.namespace;
      let previous: ConfigVersion | undefined;
      yield* this.readVersions(name, 0, (each) => {
        const before = previous;
        // A later merge starts from the stable version.
        if (each.release === undefined) previous = each;
        if (!this.repeats(each)) return;
        this.equal.set(idOf(each), nameOf(each));
        if (!isSameDocument) return;
        const version = each.rollbackTo ?? (before && differsOnlyByLayers(before, each) ? before.version : 0);
        const parent = this.equal.get(idOf({ ...name, version }));
        if (!parent) return;
        this.link(parent, each);
        this.link(each, parent);
      });
    }
    this.followLinks();
  }

  *findMerged(): Steps<void> {
    const { documents } = this.host.machine;
    let since = Number.POSITIVE_INFINITY;
    for (const { namespace, key, version } of this.found.values())
      since = Math.min(since, documents.revisionOf(namespace, key, version));
    // A former dependent is in no index of layers.
    for (const name of documents.names()) {
      if (this.meter.add(0)) yield;
      if (!documents.mayHaveLayers(name.namespace, name.key)) continue;
      yield* this.readVersions(name, since, (each) => {
        for (const layer of each.source?.layers ?? []) this.link(layer, each);
      });
    }
    this.followLinks();
  }

  *withUses(): Steps<ValueCopy[]> {
    const proposed: ValueCopy[] = [];
    const neededBy = new Map<string, number>();
    for (const { id } of this.host.machine.proposals.openHeads()) {
      const { proposals } = this.host.machine;
      const proposal = proposals.get(id);
      if (!proposal) continue;
      const mayPublish = proposal.state !== 'OUTDATED' && !proposals.findConflict(proposal);
      for (const [position, { namespace, key, base, version, derived }] of proposal.changes.entries()) {
        // A proposal compares these versions with the stable one, and a revert publishes the base again.
        if (mayPublish && !derived)
          for (const each of [base, version]) neededBy.set(idOf({ namespace, key, version: each }), id);
        const content = isUnpublished(proposal) ? proposals.proposed(proposal, position) : undefined;
        if (typeof content === 'object' && this.isCopy(key, content))
          proposed.push({ namespace, key, version: 0, inUse: true, redacted: false, proposal: id });
      }
      yield;
    }
    const { machine } = this.host;
    const versions = [...new Map([...this.found, ...this.equal])].slice(1).map(([id, name]): ValueCopy => {
      const proposal = neededBy.get(id) ?? 0;
      const inUse = proposal !== 0 || isServed(machine, name);
      return { ...name, inUse, redacted: !inUse && this.found.has(id), proposal };
    });
    return [...versions, ...proposed];
  }

  private isCopy(key: string, content: ConfigContent): boolean {
    if (key === this.original.key && this.repeats(content)) return true;
    return content.source?.layers.some((layer) => this.found.has(idOf(layer))) ?? false;
  }

  /** A deletion and a redacted version have no hash. */
  private repeats(content: ConfigContent): boolean {
    if (content.sha256 === '') return false;
    return content.sha256 === this.original.sha256 || this.own?.equals(ownValues(content)) === true;
  }

  private link(from: VersionName, to: VersionName): void {
    const linked = this.links.get(idOf(from));
    if (linked) linked.push(nameOf(to));
    else this.links.set(idOf(from), [nameOf(to)]);
  }

  private followLinks(): void {
    // The iteration also visits what it adds.
    for (const id of this.found.keys()) for (const each of this.links.get(id) ?? []) this.found.set(idOf(each), each);
  }

  /** @param since skips the versions that were created before this revision */
  private *readVersions(
    { namespace, key }: DocumentName,
    since: number,
    use: (version: ConfigVersion) => void,
  ): Steps<void> {
    for (const version of this.host.machine.documents.keptVersions(namespace, key)) {
      const { machine } = this.host;
      const isRecent = machine.documents.revisionOf(namespace, key, version) >= since;
      const found = isRecent ? machine.configVersion(namespace, key, version) : undefined;
      if (found) use(found);
      if (this.meter.add(found ? readBytes + found.value.length : 0)) yield;
    }
  }
}

/** A read from disk costs as much time as processing this much data. */
const readBytes = 4_096;

function ownValues({ source, value }: ConfigContent): Buffer {
  return source ? Buffer.from(source.own) : asBuffer(value);
}
