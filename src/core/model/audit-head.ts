/** The last sealed position in one of a member's audit files. Stored as JSON in the Raft log and the state machine. */
export interface AuditHead {
  readonly file: string;
  /** The number of lines and bytes up to and including the last seal. */
  readonly lines: number;
  readonly bytes: number;
  /** The hash of the last seal, or empty if there is none. */
  readonly hash: string;
  /** True if the file is complete and will not be appended to. */
  readonly closed: boolean;
}

export function emptyHead(file: string): AuditHead {
  return { file, lines: 0, bytes: 0, hash: '', closed: false };
}
