/** Follows the advice to restart a member with an empty data directory, which is not enough for one that joined. */
export const rebuildHint =
  'a member that joined the cluster must also be replaced (docs/operations/backup-and-repair.md#rebuild-a-member)';

/** A member that differs from the majority may be the only one that is right. */
export const saveFirstHint =
  'If another member was rolled back, such as to a VM snapshot, this data is the only copy of acknowledged writes, so save it first: copy the data directory before you rebuild the member (docs/operations/backup-and-repair.md#members-have-diverged)';
