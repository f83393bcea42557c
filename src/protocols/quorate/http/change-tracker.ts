/**
 * Tracks which services, documents and namespaces have changed. Their state is looked up only when an event is sent, so
 * tracking adds almost nothing to the cost of a write.
 */

import type { Key, Revision } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { prefixRange } from '../../../base/ranges.js';
import type { KeyChange } from '../../../core/machine/types.js';
import { CONFIG_ROOT } from '../../../core/model/config-keys.js';
import { SCHEMA_ROOT } from '../../../core/model/config-schema.js';
import { NAMESPACE_ROOT } from '../../../core/model/namespace-settings.js';
import { PROPOSAL_ROOT } from '../../../core/model/proposal.js';
import { registrySpan, SERVICE_ROOT } from '../../../core/model/registry-keys.js';
import { RELEASE_ROOT } from '../../../core/model/releases/release.js';
import type { Watcher, WatchHub, WatchSink } from '../../../replica/watch/types.js';
import { servicePathOf } from '../../../server/registry/service-index.js';

/**
 * Collects the names that changed in a set of key ranges. Past a limit it cancels its watch and reports an overflow.
 */
class ChangedNames<Name> implements WatchSink {
  readonly isOwn = true;
  readonly watcher: Watcher;
  isLost = false;
  changes = 0;
  /**
   * Maps each changed name to the revision of one of its changes. If a key of that name was deleted, the revision is at
   * least that of the last deletion.
   */
  private names = new Map<Name, number>();
  /** The first revision recorded in `names`. */
  private since: number | undefined;

  constructor(
    watch: (sink: WatchSink) => Watcher,
    private readonly nameOf: (key: Key) => Name,
    private readonly maxNames: number,
    private readonly onChange: () => void,
  ) {
    this.watcher = watch(this);
  }

  take(): ReadonlyMap<Name, number> {
    const { names } = this;
    this.names = new Map();
    this.since = undefined;
    this.changes = 0;
    return names;
  }

  onChanges(revision: Revision, changes: readonly KeyChange[]): boolean {
    this.since ??= revision;
    for (const { current, previous } of changes) {
      const isRecorded = previous !== undefined && previous.revision >= this.since;
      if (!isRecorded || current.deleted) this.names.set(this.nameOf(current.key), revision);
    }
    this.changes += changes.length;
    if (this.names.size > this.maxNames) this.abandon();
    this.onChange();
    return true;
  }

  onCompacted(): void {
    this.abandon();
    this.onChange();
  }

  private abandon(): void {
    this.isLost = true;
    this.changes = 0;
    this.names.clear();
    this.watcher.cancel();
  }
}

export interface ChangeBatch {
  /** Every change up to this revision is in this batch or an earlier one. */
  readonly revision: number;
  readonly services: ReadonlyMap<string, number>;
  readonly documents: readonly Key[];
  readonly namespaces: readonly string[];
}

const serviceRanges = [registrySpan, prefixRange(SERVICE_ROOT as Key)];
const documentRanges = [prefixRange(CONFIG_ROOT as Key)];
/** Keys in these ranges have the form /quorate/{kind}/{namespace}, optionally followed by more segments. */
const namespaceRanges = [NAMESPACE_ROOT, PROPOSAL_ROOT, RELEASE_ROOT, SCHEMA_ROOT].map((root) =>
  prefixRange(root as Key),
);

/**
 * Uses separate watches for services and documents, so that a burst of changes to one kind does not delay the other.
 */
export class ChangeTracker {
  private readonly services: ChangedNames<string>;
  private readonly documents: ChangedNames<Key>;
  private readonly namespaces: ChangedNames<string>;
  private takenUpTo: number;

  constructor(hub: WatchHub, after: Revision, onChange: () => void) {
    this.takenUpTo = after;
    this.services = new ChangedNames(
      (sink) => hub.watch(serviceRanges, after, sink),
      servicePathOf,
      limits.eventServices,
      onChange,
    );
    this.documents = new ChangedNames(
      (sink) => hub.watch(documentRanges, after, sink),
      (key) => key,
      limits.eventDocuments,
      onChange,
    );
    this.namespaces = new ChangedNames(
      (sink) => hub.watch(namespaceRanges, after, sink),
      (key) => key.split('/', 4)[3] ?? '',
      limits.eventDocuments,
      onChange,
    );
  }

  /** True if changes were lost to an overflow or a compaction. */
  get isLost(): boolean {
    return this.services.isLost || this.documents.isLost || this.namespaces.isLost;
  }

  /** Number of changes since the last `take()`. */
  get changes(): number {
    return this.services.changes + this.documents.changes + this.namespaces.changes;
  }

  /** Every change up to this revision has been recorded. */
  get revision(): number {
    if (this.isLost) return this.takenUpTo;
    return Math.min(
      this.services.watcher.deliveredRevision,
      this.documents.watcher.deliveredRevision,
      this.namespaces.watcher.deliveredRevision,
    );
  }

  /** Service changes have been recorded up to this revision. */
  get servicesRevision(): number {
    return this.services.watcher.deliveredRevision;
  }

  take(): ChangeBatch {
    this.takenUpTo = this.revision;
    return {
      revision: this.takenUpTo,
      services: this.services.take(),
      documents: [...this.documents.take().keys()],
      namespaces: [...this.namespaces.take().keys()],
    };
  }

  close(): void {
    this.services.watcher.cancel();
    this.documents.watcher.cancel();
    this.namespaces.watcher.cancel();
  }
}
