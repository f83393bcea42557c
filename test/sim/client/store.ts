/** The committed state of a model cluster, which is also the truth for the oracle. */

/** A write of one document, instance or key. */
export interface Entry {
  readonly revision: number;
  readonly at: number;
  /** The namespace of a document, or the service of an instance. */
  readonly group: string;
  readonly key: string;
  readonly bytes: number;
}

export interface Lease {
  readonly id: string;
  readonly instance: string;
  readonly ttlMs: number;
  renewedAt: number;
  /** Counts down only while the cluster has a leader. */
  leftMs: number;
}

export class Store {
  readonly leases = new Map<string, Lease>();
  /** The last applied operation of each bulk stream. */
  readonly bulkStreams = new Map<string, number>();
  private readonly log: Entry[] = [];
  private readonly groups = new Map<string, Entry[]>();
  private readonly results = new Map<string, Entry>();

  constructor(private readonly now: () => number) {
    this.write('cluster', 'created', 0);
  }

  get revision(): number {
    return this.log.length;
  }

  /** A repeated request ID gets the first result. */
  write(group: string, key: string, bytes: number, requestId = ''): Entry {
    const known = this.results.get(requestId);
    if (known) return known;
    const entry = { revision: this.log.length + 1, at: this.now(), group, key, bytes };
    this.log.push(entry);
    if (!this.groups.get(group)?.push(entry)) this.groups.set(group, [entry]);
    if (requestId !== '') this.results.set(requestId, entry);
    return entry;
  }

  revisionAt(time: number): number {
    return this.log.findLast(({ at }) => at <= time)?.revision ?? 1;
  }

  entriesOf(group: string): readonly Entry[] {
    return this.groups.get(group) ?? [];
  }

  stateOf(group: string, revision: number): Map<string, Entry> {
    const entries = this.entriesOf(group).filter((entry) => entry.revision <= revision);
    return new Map(entries.map((entry) => [entry.key, entry]));
  }
}
