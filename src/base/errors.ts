/**
 * Quorate's error type and its stable reasons. Clients branch on `reason` or the gRPC code, never on the message.
 * docs/reference/errors.md explains every reason, and a test keeps the two in sync.
 */

/** The gRPC status codes that Quorate returns, numbered as in the gRPC specification. */
export const Code = {
  CANCELLED: 1,
  UNKNOWN: 2,
  INVALID_ARGUMENT: 3,
  DEADLINE_EXCEEDED: 4,
  NOT_FOUND: 5,
  PERMISSION_DENIED: 7,
  RESOURCE_EXHAUSTED: 8,
  FAILED_PRECONDITION: 9,
  ABORTED: 10,
  OUT_OF_RANGE: 11,
  UNIMPLEMENTED: 12,
  INTERNAL: 13,
  UNAVAILABLE: 14,
  UNAUTHENTICATED: 16,
} as const;
export type Code = (typeof Code)[keyof typeof Code];

/** Maps each error reason to its gRPC status code. */
export const reasons = {
  INVALID_NAME: Code.INVALID_ARGUMENT,
  INVALID_KEY: Code.INVALID_ARGUMENT,
  INVALID_FIELD: Code.INVALID_ARGUMENT,
  INVALID_TTL: Code.INVALID_ARGUMENT,
  INVALID_PAGE_TOKEN: Code.INVALID_ARGUMENT,
  VALUE_TOO_LARGE: Code.INVALID_ARGUMENT,
  TOO_MANY_CHANGES: Code.INVALID_ARGUMENT,
  DUPLICATE_KEY: Code.INVALID_ARGUMENT,
  RESERVED_KEY: Code.INVALID_ARGUMENT,
  REQUEST_TOO_LARGE: Code.INVALID_ARGUMENT,
  REQUEST_ID_REUSED: Code.INVALID_ARGUMENT,
  CONFIG_NOT_FOUND: Code.NOT_FOUND,
  VERSION_NOT_FOUND: Code.NOT_FOUND,
  INSTANCE_NOT_FOUND: Code.NOT_FOUND,
  LEASE_NOT_FOUND: Code.NOT_FOUND,
  MEMBER_NOT_FOUND: Code.NOT_FOUND,
  MEMBER_EXISTS: Code.FAILED_PRECONDITION,
  MEMBER_NOT_READY: Code.FAILED_PRECONDITION,
  QUORUM_AT_RISK: Code.FAILED_PRECONDITION,
  TOO_MANY_MEMBERS: Code.FAILED_PRECONDITION,
  LEVEL_NOT_KNOWN: Code.FAILED_PRECONDITION,
  KEY_NOT_FOUND: Code.INVALID_ARGUMENT,
  LEASE_EXISTS: Code.FAILED_PRECONDITION,
  LEASE_MISMATCH: Code.FAILED_PRECONDITION,
  VERSION_MISMATCH: Code.FAILED_PRECONDITION,
  RELEASE_NOT_FOUND: Code.NOT_FOUND,
  RELEASE_RUNNING: Code.FAILED_PRECONDITION,
  RELEASE_MOVED: Code.FAILED_PRECONDITION,
  TAKEN_BACK: Code.FAILED_PRECONDITION,
  TOO_MANY_RELEASES: Code.FAILED_PRECONDITION,
  PROPOSAL_NOT_FOUND: Code.NOT_FOUND,
  PROPOSAL_OUTDATED: Code.FAILED_PRECONDITION,
  UNDO_BLOCKED: Code.FAILED_PRECONDITION,
  PROPOSAL_ENDED: Code.FAILED_PRECONDITION,
  TOO_MANY_PROPOSALS: Code.FAILED_PRECONDITION,
  REVIEW_NEEDED: Code.FAILED_PRECONDITION,
  CANNOT_APPROVE: Code.FAILED_PRECONDITION,
  STREAM_EXPIRED: Code.FAILED_PRECONDITION,
  TRANSFER_FAILED: Code.FAILED_PRECONDITION,
  STREAM_GAP: Code.ABORTED,
  SCHEMA_INVALID: Code.INVALID_ARGUMENT,
  SCHEMA_NOT_FOUND: Code.NOT_FOUND,
  SCHEMA_MISMATCH: Code.FAILED_PRECONDITION,
  DOCUMENT_MALFORMED: Code.FAILED_PRECONDITION,
  CHECK_TOO_COSTLY: Code.FAILED_PRECONDITION,
  PART_NEEDED: Code.FAILED_PRECONDITION,
  LAYER_CYCLE: Code.FAILED_PRECONDITION,
  LAYERS_INVALID: Code.FAILED_PRECONDITION,
  PUBLICATION_STALE: Code.ABORTED,
  REVISION_COMPACTED: Code.OUT_OF_RANGE,
  REVISION_IN_FUTURE: Code.OUT_OF_RANGE,
  OVERLOADED: Code.RESOURCE_EXHAUSTED,
  ANSWER_TOO_LARGE: Code.RESOURCE_EXHAUSTED,
  NO_SPACE: Code.RESOURCE_EXHAUSTED,
  NO_QUORUM: Code.UNAVAILABLE,
  CHANGE_IN_PROGRESS: Code.UNAVAILABLE,
  OUTCOME_UNKNOWN: Code.UNAVAILABLE,
  MEMBER_STOPPING: Code.UNAVAILABLE,
  MEMBER_STARTING: Code.UNAVAILABLE,
  MEMBER_DIFFERS: Code.UNAVAILABLE,
  LOGIN_REQUIRED: Code.UNAUTHENTICATED,
  LOGIN_FAILED: Code.UNAUTHENTICATED,
  INVALID_TOKEN: Code.UNAUTHENTICATED,
  LOGIN_DELAYED: Code.RESOURCE_EXHAUSTED,
  PERMISSION_DENIED: Code.PERMISSION_DENIED,
  USERS_OFF: Code.FAILED_PRECONDITION,
  ADMIN_NEEDED: Code.FAILED_PRECONDITION,
  USER_NOT_FOUND: Code.NOT_FOUND,
  ROLE_NOT_FOUND: Code.NOT_FOUND,
  TOKEN_NOT_FOUND: Code.NOT_FOUND,
  GRANT_NOT_FOUND: Code.NOT_FOUND,
  ROLE_NOT_GRANTED: Code.NOT_FOUND,
  USER_EXISTS: Code.FAILED_PRECONDITION,
  ROLE_EXISTS: Code.FAILED_PRECONDITION,
  TOKEN_EXISTS: Code.FAILED_PRECONDITION,
  AUDIT_UNREADABLE: Code.FAILED_PRECONDITION,
  NO_MASTER_KEY: Code.FAILED_PRECONDITION,
  MASTER_KEY_MISSING: Code.UNAVAILABLE,
  SECRET_DAMAGED: Code.FAILED_PRECONDITION,
  VERSION_IN_FORCE: Code.FAILED_PRECONDITION,
  AUTH_LIMIT: Code.FAILED_PRECONDITION,
  CANCELLED: Code.CANCELLED,
  // Raised by the client, in this order: timeout, no reachable endpoint, no instance to pick, an RPC that the server
  // does not implement, a reason unknown to this version, and configuration that violates its schema.
  DEADLINE_EXCEEDED: Code.DEADLINE_EXCEEDED,
  UNREACHABLE: Code.UNAVAILABLE,
  NO_INSTANCE: Code.UNAVAILABLE,
  UNIMPLEMENTED: Code.UNIMPLEMENTED,
  UNKNOWN: Code.UNKNOWN,
  CONFIG_INVALID: Code.FAILED_PRECONDITION,
  BUG: Code.INTERNAL,
} as const satisfies Record<string, Code>;
export type Reason = keyof typeof reasons;

/** Whether the reason is an authentication or authorization failure. */
export function isDenial(reason: Reason): boolean {
  return reasons[reason] === Code.UNAUTHENTICATED || reason === 'PERMISSION_DENIED' || reason === 'LOGIN_DELAYED';
}

/**
 * Whether the receiving member rebuilds and resubmits the command after this error. Such an outcome is neither
 * deduplicated nor audited.
 */
export function isProvisional(reason: Reason): boolean {
  return reason === 'PUBLICATION_STALE';
}

/**
 * An expected error that is returned to the caller of a rejected or failed request. Nothing was changed unless the
 * message says otherwise.
 */
export class QuorateError extends Error {
  override readonly name = 'QuorateError';
  readonly code: Code;

  /**
   * @param reason the stable identifier that programs branch on
   * @param message a human-readable description of the problem, including the offending value
   * @param metadata machine-readable details, such as the version that was found
   */
  constructor(
    readonly reason: Reason,
    message: string,
    readonly metadata: Readonly<Record<string, string>> = {},
  ) {
    super(message);
    this.code = reasons[reason];
  }
}

/** An environment failure (disk, port, settings). The process prints the message and exits with `exitCode`. */
export class FatalError extends Error {
  override readonly name = 'FatalError';
  constructor(
    message: string,
    readonly exitCode: ExitCode,
    options?: { cause?: unknown },
  ) {
    super(message, options);
  }
}

/** Exit codes of the member process; listed in docs/reference/errors.md. */
export const ExitCode = {
  OK: 0,
  BUG: 70,
  SETTINGS: 78,
  PORT: 69,
  DATA: 65,
  DISK: 74,
} as const;
export type ExitCode = (typeof ExitCode)[keyof typeof ExitCode];
