/**
 * A cluster that is restored under its name has the IDs and certificates of the old one. Only the restore ID in the
 * handshake tells their members apart. It is part of the data, so an empty member takes it from a caller that has data.
 */
import type { Handshake } from './handshake.js';

export interface RestoreState {
  /** The restore ID in this member's data, if any. */
  storedId(): number | undefined;
  /** True while this member has no data and no leader to get it from. */
  isUndecided(): boolean;
}

export class RestoreFence {
  private adoptedId: number | undefined;

  /** @param onChange must end all streams, because they belong to the other era */
  constructor(
    private readonly state: RestoreState | undefined,
    private readonly onChange: () => void,
  ) {}

  get id(): number | undefined {
    return this.state?.storedId() ?? this.adoptedId;
  }

  /** Returns the restore ID that a caller must have. */
  idFor(caller: Handshake): number | undefined {
    return caller.bootstrapped && this.state?.isUndecided() ? caller.restoreId : this.id;
  }

  onAccepted({ restoreId }: Handshake): void {
    if (restoreId === this.id) return;
    this.adoptedId = restoreId;
    this.onChange();
  }
}
