import type { RequiredPermission } from './grant.js';
import type { Rights } from './rights.js';

/** Filters one response by the caller's permissions, and records whether anything was omitted. */
export class ReadFilter {
  /** The permission that the first omitted item would have required. */
  missing: RequiredPermission | undefined;

  constructor(readonly rights: Rights) {}

  shows(need: RequiredPermission): boolean {
    if (this.rights.allows(need)) return true;
    this.missing ??= need;
    return false;
  }
}
