/** Which services, documents and namespaces have changed. What they are now is looked up when it is told, so a change costs a write next to nothing. */

import type { Key, Revision } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { prefixRange } from '../../../base/ranges.js';
import type { Change } from '../../../core/machine/types.js';
import { CONFIG_ROOT } from '../../../core/model/config-keys.js';
import { SCHEMA_ROOT } from '../../../core/model/config-schema.js';
import { NAMESPACE_ROOT } from '../../../core/model/namespace-settings.js';
import { PROPOSAL_ROOT } from '../../../core/model/proposal.js';
import { registrySpan, SERVICE_ROOT } from '../../../core/model/registry-keys.js';
import { RELEASE_ROOT } from '../../../core/model/release.js';
import type { Watcher, WatchHub, WatchSink } from '../../../replica/watch/types.js';
import { servicePathOf } from './catalog.js';

/** The names that changed in some ranges. With too many it gives up, and costs nothing more. */
class Names<Name> implements WatchSink {
  readonly isOwn = true;
  readonly watcher: Watcher;
  isLost = false;
  changes = 0;
  /** With the revision of a change: of a key's last deletion, or a later one. */
  private names = new Map<Name, number>();
  /** The first revision that is in them. */
  private since: number | undefined;

  constructor(
    watch: (sink: WatchSink) => Watcher,
    private readonly nameOf: (key: Key) => Name,
    private readonly most: number,
    private readonly onNews: () => void,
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

  onChanges(revision: Revision, changes: readonly Change[]): boolean {
    this.since ??= revision;
    for (const { current, previous } of changes) {
      const isNoted = previous !== undefined && previous.revision >= this.since;
      if (!isNoted || current.deleted) this.names.set(this.nameOf(current.key), revision);
    }
    this.changes += changes.length;
    if (this.names.size > this.most) this.giveUp();
    this.onNews();
    return true;
  }

  onCompacted(): void {
    this.giveUp();
    this.onNews();
  }

  private giveUp(): void {
    this.isLost = true;
    this.changes = 0;
    this.names.clear();
    this.watcher.cancel();
  }
}

export interface Taken {
  /** Every change up to here is in it, or was taken before. */
  readonly revision: number;
  readonly services: ReadonlyMap<string, number>;
  readonly documents: readonly Key[];
  readonly namespaces: readonly string[];
}

const serviceRanges = [registrySpan, prefixRange(SERVICE_ROOT as Key)];
const documentRanges = [prefixRange(CONFIG_ROOT as Key)];
/** Their keys are /quorate/{kind}/{namespace}, and what is below. */
const namespaceRanges = [NAMESPACE_ROOT, PROPOSAL_ROOT, RELEASE_ROOT, SCHEMA_ROOT].map((root) =>
  prefixRange(root as Key),
);

/** Services and documents are kept apart, so that a flood of the one does not hold up the other. */
export class Touched {
  private readonly services: Names<string>;
  private readonly documents: Names<Key>;
  private readonly namespaces: Names<string>;
  private takenUpTo: number;

  constructor(hub: WatchHub, after: Revision, onNews: () => void) {
    this.takenUpTo = after;
    this.services = new Names(
      (sink) => hub.watch(serviceRanges, after, sink),
      servicePathOf,
      limits.eventServices,
      onNews,
    );
    this.documents = new Names(
      (sink) => hub.watch(documentRanges, after, sink),
      (key) => key,
      limits.eventDocuments,
      onNews,
    );
    this.namespaces = new Names(
      (sink) => hub.watch(namespaceRanges, after, sink),
      (key) => key.split('/', 4)[3] ?? '',
      limits.eventDocuments,
      onNews,
    );
  }

  /** Some changes are not known. */
  get isLost(): boolean {
    return this.services.isLost || this.documents.isLost || this.namespaces.isLost;
  }

  /** How many wait to be taken. */
  get changes(): number {
    return this.services.changes + this.documents.changes + this.namespaces.changes;
  }

  /** It knows of every change up to here. */
  get revision(): number {
    if (this.isLost) return this.takenUpTo;
    return Math.min(
      this.services.watcher.deliveredRevision,
      this.documents.watcher.deliveredRevision,
      this.namespaces.watcher.deliveredRevision,
    );
  }

  /** No service that it names has changed later, as far as it has heard. */
  get servicesRevision(): number {
    return this.services.watcher.deliveredRevision;
  }

  take(): Taken {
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
