/**
 * Tracks the configurations in the log. The latest one is in effect whether or not it is committed (dissertation §4.1).
 * Earlier ones are kept as long as a log truncation could restore them.
 */
import { assert } from '../../base/assert.js';
import type { Index, MemberId } from '../../base/ids.js';
import { isVoter } from './membership.js';
import type { Entry, Membership, MembershipCodec } from './types.js';

interface ConfigEntry {
  readonly index: Index;
  readonly membership: Membership;
}

export class MembershipLog {
  /** Oldest first and never empty. All but the first are in the log and not known to be committed. */
  private configs: ConfigEntry[];
  private newest: ConfigEntry;
  private requester: string | undefined;

  constructor(
    first: Membership,
    private readonly codec: MembershipCodec,
  ) {
    this.newest = { index: 0 as Index, membership: first };
    this.configs = [this.newest];
  }

  get current(): Membership {
    return this.newest.membership;
  }

  /** The latest configuration that is known to be committed, or the one from the settings. */
  get lastCommitted(): Membership {
    return (this.configs[0] as ConfigEntry).membership;
  }

  /** The log index of the current configuration, or 0 if it came from the settings or a snapshot. */
  get index(): Index {
    return this.newest.index;
  }

  /**
   * Returns true if the member is a voter in the current configuration or in one that a truncation could restore. A
   * removed member may have the only log with its own removal, so it must stay electable until that commits
   * (dissertation §4.2.2).
   */
  mayLead(id: MemberId): boolean {
    return this.configs.some(({ membership }) => isVoter(membership, id));
  }

  /** Encodes a configuration as the data of a log entry. */
  encode(membership: Membership): Uint8Array {
    return this.codec.encode(membership, this.current, this.requester);
  }

  /** Passes the requester to the codec for the configuration that `change` appends. */
  onBehalfOf<T>(requester: string, change: () => T): T {
    this.requester = requester;
    const result = change();
    this.requester = undefined;
    return result;
  }

  /** Called when a membership entry is appended to the log. The configuration takes effect immediately. */
  append(entry: Entry): void {
    assert(entry.index > this.index, 'membership entries must be appended in index order');
    this.newest = { index: entry.index, membership: this.codec.decode(entry.data) };
    this.configs.push(this.newest);
  }

  /** Called when the log is truncated from `index` on. Returns true if that restores an earlier configuration. */
  truncateFrom(index: Index): boolean {
    if (this.newest.index < index) return false;
    while (this.configs.length > 1 && this.newest.index >= index) {
      this.configs.pop();
      this.newest = this.configs[this.configs.length - 1] as ConfigEntry;
    }
    return true;
  }

  /** Discards the configurations that a committed one has superseded. */
  committed(commit: Index): void {
    while (this.configs.length > 1 && (this.configs[1] as ConfigEntry).index <= commit) this.configs.shift();
  }

  /**
   * Called when a snapshot replaces the log. A snapshot from before bootstrap has no voters, so the known ones are
   * kept.
   */
  reset(membership: Membership): void {
    const known = membership.voters.length > 0 ? membership : this.lastCommitted;
    this.newest = { index: 0 as Index, membership: known };
    this.configs = [this.newest];
  }
}
