/**
 * Finds where else the cluster stores a version's value. A rollback, a revert and `config copy` publish it again under the
 * same key, a layer's change repeats a document's own values, and a layer is merged into its dependents.
 */

import { StepMeter, type Steps } from '../../base/async/steps.js';
import { asBuffer } from '../../base/bytes.js';
import { isServed } from '../../core/machine/commands/config-forget.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { type ConfigVersion, type DocumentName, fullName } from '../../core/model/config-keys.js';
import { isUnpublished } from '../../core/model/proposal.js';
import type { ConfigContent } from '../../core/model/publication.js';

export interface VersionName extends DocumentName {
  readonly version: number;
}

/** `version` is 0 for the content of an unpublished proposal. */
export interface Copy extends VersionName {
  /** True if consumers receive it, or a proposal needs it. */
  readonly inUse: boolean;
  /** The open proposal that needs it. */
  readonly proposal?: number | undefined;
}

/** Installing a Raft snapshot replaces the state machine between steps. */
interface Host {
  readonly machine: StateMachine;
}

const idOf = (name: VersionName): string => `${name.version} ${fullName(name)}`;

/** Returns each copy after the version through which it was found. */
export function* findCopies(host: Host, original: ConfigVersion): Steps<Copy[]> {
  const search = new CopySearch(host, original);
  yield* search.findRepeated();
  yield* search.findMerged();
  return yield* search.withUses();
}

class CopySearch {
  /** The original, and the versions that hold its value. */
  private readonly found = new Map<string, VersionName>();
  private readonly meter = new StepMeter();
  /** The original's own values, if they may be the reason for redacting it. */
  private readonly own: Buffer | undefined;

  constructor(
    private readonly host: Host,
    private readonly original: ConfigVersion,
  ) {
    this.add(original);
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
      yield* this.readVersions(name, 0, (each) => this.repeats(each) && this.add(each));
    }
  }

  *findMerged(): Steps<void> {
    const { documents } = this.host.machine;
    let since = Number.POSITIVE_INFINITY;
    for (const { namespace, key, version } of this.found.values())
      since = Math.min(since, documents.revisionOf(namespace, key, version));
    const dependents = new Map<string, VersionName[]>();
    // A former dependent is in no index of layers.
    for (const name of documents.names()) {
      if (this.meter.add(0)) yield;
      if (!documents.mayHaveLayers(name.namespace, name.key)) continue;
      yield* this.readVersions(name, since, ({ source, version }) => {
        const merged = { ...name, version };
        for (const id of source?.layers.map(idOf) ?? [])
          if (!dependents.get(id)?.push(merged)) dependents.set(id, [merged]);
      });
    }
    // The iteration also visits what it adds.
    for (const id of this.found.keys()) for (const each of dependents.get(id) ?? []) this.add(each);
  }

  *withUses(): Steps<Copy[]> {
    const proposed: Copy[] = [];
    const neededBy = new Map<string, number>();
    for (const { id, isOpen } of this.host.machine.proposals.heads()) {
      const { proposals } = this.host.machine;
      const proposal = isOpen ? proposals.get(id) : undefined;
      if (!proposal) continue;
      const mayPublish = proposal.state !== 'OUTDATED' && !proposals.findConflict(proposal);
      for (const [position, { namespace, key, base, version, derived }] of proposal.changes.entries()) {
        // A proposal compares these versions with the stable one, and a revert publishes the base again.
        if (mayPublish && !derived)
          for (const each of [base, version]) neededBy.set(idOf({ namespace, key, version: each }), id);
        const content = isUnpublished(proposal) ? proposals.proposed(proposal, position) : undefined;
        if (typeof content === 'object' && this.isCopy(key, content))
          proposed.push({ namespace, key, version: 0, inUse: true, proposal: id });
      }
      yield;
    }
    const { machine } = this.host;
    const versions = [...this.found].slice(1).map(([id, name]): Copy => {
      const proposal = neededBy.get(id);
      return { ...name, inUse: proposal !== undefined || isServed(machine, name), proposal };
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

  private add({ namespace, key, version }: VersionName): void {
    const name = { namespace, key, version };
    this.found.set(idOf(name), name);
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
