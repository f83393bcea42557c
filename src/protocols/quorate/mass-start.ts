/** Detects a mass start, during which a socket write per new instance and watcher would dominate the member's work. */
import type { Revision } from '../../base/ids.js';
import { limits } from '../../base/limits.js';

/** A mass start sends at least this many new instances, in this many messages, within one window. */
const minRevisions = 20;
const minMessages = 1_000;
const windowMs = 1_000;

export class MassStart {
  private windowEndsAt = 0;
  private revisions = 0;
  private messages = 0;
  private newest = 0;
  private activeUntil = 0;

  /** Counts a message that only adds instances, and returns how long it may be held back. */
  holdMs(revision: Revision, now: number): number {
    if (now >= this.windowEndsAt) {
      this.windowEndsAt = now + windowMs;
      this.revisions = 0;
      this.messages = 0;
      this.newest = 0;
    }
    this.messages++;
    if (revision > this.newest) {
      this.newest = revision;
      this.revisions++;
    }
    if (this.revisions >= minRevisions && this.messages >= minMessages) this.activeUntil = now + windowMs;
    return now < this.activeUntil ? limits.massStartHoldMs : 0;
  }
}

/** Shared by all watch streams in the process. */
export const massStart = new MassStart();
