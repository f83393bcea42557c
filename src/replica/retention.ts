/**
 * Automatic compaction. Samples the revision over time to find the newest revision that is older than the retention
 * period.
 */
import type { ClusterTime, Revision } from '../base/ids.js';

/** Samples per retention period. History outlives the period by at most one sampling interval. */
const samplesPerRetention = 20;

export class RetentionWindow {
  private samples: { at: ClusterTime; revision: Revision }[] = [];
  private readonly spacing: number;

  constructor(private readonly retentionMs: number) {
    this.spacing = retentionMs / samplesPerRetention;
  }

  /** @returns the revision to compact to, if one has become old enough */
  sample(now: ClusterTime, revision: Revision, compacted: Revision): Revision | undefined {
    const last = this.samples.at(-1);
    if (!last || now - last.at >= this.spacing) this.samples.push({ at: now, revision });
    let old: Revision | undefined;
    while (this.samples.length > 0 && now - (this.samples[0] as { at: number }).at >= this.retentionMs)
      old = this.samples.shift()?.revision;
    return old !== undefined && old > compacted ? old : undefined;
  }
}
