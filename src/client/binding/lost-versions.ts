/** Notices that a cluster has gone back to an earlier state. A consumer may then hold the only copy of a newer one. */
import type { ConfigDocument } from '../config/document.js';
import type { Documents } from './document-tree.js';

export interface Loss {
  /** Names the lost versions. */
  readonly message: string;
  /** The highest revision among them, which names the copy. */
  readonly revision: number;
}

const maxNamed = 5;

export class LostVersions {
  /** The era of the previous snapshot or of the cache, if it is known. */
  era: number | undefined;
  private reported: number | undefined;

  /**
   * Compares a snapshot with the consumer's stable documents. Each loss is returned once.
   * @param era the snapshot's. A missing document was lost only if that has changed, and was deleted otherwise.
   */
  check(stable: Documents | undefined, snapshot: readonly ConfigDocument[], era: number | undefined): Loss | undefined {
    const isFork = this.era !== undefined && era !== this.era;
    this.era = era;
    const byKey = new Map(snapshot.map((document) => [document.key, document]));
    const lost = [...(stable?.values() ?? [])].filter((held) => {
      const now = byKey.get(held.key);
      // A document that was purged and created again has a lower version too, but a higher revision.
      return now ? now.version < held.version && now.revision < held.revision : isFork;
    });
    const revision = lost.reduce((highest, each) => Math.max(highest, each.revision), 0);
    if (lost.length === 0 || revision === this.reported) return undefined;
    this.reported = revision;
    const names = lost.slice(0, maxNamed).map(({ name, version }) => `version ${version} of ${name}`);
    if (lost.length > maxNamed) names.push(`and ${lost.length - maxNamed} more`);
    return { message: `the cluster has lost ${names.join(', ')}, probably in a restore`, revision };
  }
}
