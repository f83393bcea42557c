/** How far a file of a member's audit has come. The log and the machine have it as JSON. */
export interface AuditHead {
  readonly file: string;
  /** Up to and with the last seal. */
  readonly lines: number;
  readonly bytes: number;
  /** That of the last seal; empty: there is none. */
  readonly hash: string;
  /** Nothing will be added. */
  readonly closed: boolean;
}

export function emptyHead(file: string): AuditHead {
  return { file, lines: 0, bytes: 0, hash: '', closed: false };
}
