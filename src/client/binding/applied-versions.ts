/** Tracks which documents each change of a binding came from, so that a listener's failure is blamed only on those. */
import type { Outcome } from '../callbacks.js';
import type { ConfigDocument } from '../config/document.js';

/** A change whose listener is still running, or has failed. */
interface Change {
  readonly names: readonly string[];
  reason?: string;
}

/** Documents by their full name. */
type Named = ReadonlyMap<string, ConfigDocument>;

/** The documents and referenced secrets behind one value. */
interface Sources {
  readonly documents: Named;
  readonly secrets: Named;
}

export class AppliedVersions {
  /** Stays true after the last secret has gone, because listeners also get the previous value. */
  hasHadSecrets = false;
  private sources: Sources = { documents: new Map(), secrets: new Map() };
  private readonly changes = new Set<Change>();

  /** The reasons by document name. A failure lasts until one of the documents of its change has new content. */
  get failures(): ReadonlyMap<string, string> {
    return new Map(
      [...this.changes].flatMap(({ names, reason }) => (reason ? names.map((name) => [name, reason] as const) : [])),
    );
  }

  /** Records the documents and referenced secrets of a new value. Returns the names of those with new content. */
  update(documents: Iterable<ConfigDocument>, secrets: Iterable<ConfigDocument>): string[] {
    const before = this.sources;
    this.sources = { documents: byName(documents), secrets: byName(secrets) };
    this.hasHadSecrets ||= this.sources.secrets.size > 0 || hasSecret(this.sources.documents);
    const changed = new Set(this.changedSince(before));
    for (const change of this.changes) if (change.names.some((name) => changed.has(name))) this.changes.delete(change);
    return [...changed];
  }

  /** Returns the names of the documents whose content differs from that behind an earlier value. */
  private changedSince(before: Sources): string[] {
    const { documents, secrets } = this.sources;
    return [
      ...changedNames(before.documents, documents),
      // If a secret is added or removed, the change is in the document that references it.
      ...changedNames(before.secrets, secrets).filter((name) => before.secrets.has(name) && secrets.has(name)),
    ];
  }

  /** Follows a listener's call. Resolves with true if it failed while its documents were still applied. */
  async follow(names: readonly string[], outcome: Outcome): Promise<boolean> {
    if (names.length === 0) return false;
    const change: Change = { names };
    this.changes.add(change);
    const failure = await outcome;
    if (failure) change.reason = `an onChange listener failed: ${failure.message}`;
    else this.changes.delete(change);
    return this.changes.has(change);
  }
}

export function hasSecret(documents: ReadonlyMap<string, ConfigDocument>): boolean {
  return [...documents.values()].some(({ secret }) => secret);
}

function byName(documents: Iterable<ConfigDocument>): Named {
  return new Map(Array.from(documents, (document) => [document.name, document]));
}

function changedNames(before: Named, after: Named): string[] {
  return [...new Set([...before.keys(), ...after.keys()])].filter((name) => {
    const [was, is] = [before.get(name), after.get(name)];
    return (
      was !== is && !(was && is && was.contentType === is.contentType && Buffer.compare(was.value, is.value) === 0)
    );
  });
}
