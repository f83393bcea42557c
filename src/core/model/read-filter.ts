import type { Need } from './grant.js';
import type { Rights } from './rights.js';

/** Decides what goes into one answer, and remembers that something did not. */
export class ReadFilter {
  /** What the first thing that was left out would have needed. */
  lacked: Need | undefined;

  constructor(readonly rights: Rights) {}

  shows(need: Need): boolean {
    if (this.rights.allows(need)) return true;
    this.lacked ??= need;
    return false;
  }
}
