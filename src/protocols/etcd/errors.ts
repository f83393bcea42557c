/** etcd API errors. Codes and messages match etcd's exactly, because its clients match on them. */
import { QuorateError, type Reason, reasons } from '../../base/errors.js';
import type { CallStatus } from '../../net/grpc/status.js';
import type { Failure } from '../../server/call/status.js';

/** A gRPC code that only the etcd API returns. */
const DATA_LOSS = 15;

interface EtcdStatus {
  readonly code: number;
  readonly text: string;
  /** The equivalent Quorate error reason. */
  readonly reason: Reason;
}

function status(code: number, reason: Reason, text: string): EtcdStatus {
  return { code, reason, text: `etcdserver: ${text}` };
}

/** etcd's errors, keyed by the names in its API documentation. */
const etcdErrors = {
  EmptyKey: status(3, 'INVALID_KEY', 'key is not provided'),
  KeyNotFound: status(3, 'KEY_NOT_FOUND', 'key not found'),
  ValueProvided: status(3, 'INVALID_FIELD', 'value is provided'),
  LeaseProvided: status(3, 'INVALID_FIELD', 'lease is provided'),
  TooManyOps: status(3, 'TOO_MANY_CHANGES', 'too many operations in txn request'),
  DuplicateKey: status(3, 'DUPLICATE_KEY', 'duplicate key given in txn request'),
  InvalidClientApiVersion: status(3, 'INVALID_FIELD', 'invalid client api version'),
  InvalidSortOption: status(3, 'INVALID_FIELD', 'invalid sort option'),
  Compacted: status(11, 'REVISION_COMPACTED', 'mvcc: required revision has been compacted'),
  FutureRev: status(11, 'REVISION_IN_FUTURE', 'mvcc: required revision is a future revision'),
  NoSpace: status(8, 'NO_SPACE', 'mvcc: database space exceeded'),
  LeaseNotFound: status(5, 'LEASE_NOT_FOUND', 'requested lease not found'),
  LeaseExist: status(9, 'LEASE_EXISTS', 'lease already exists'),
  LeaseTtlTooLarge: status(11, 'INVALID_TTL', 'too large lease TTL'),
  WatchCanceled: status(1, 'CANCELLED', 'watch canceled'),
  MemberExist: status(9, 'MEMBER_EXISTS', 'member ID already exist'),
  PeerUrlExist: status(9, 'MEMBER_EXISTS', 'Peer URLs already exists'),
  MemberNotEnoughStarted: status(9, 'QUORUM_AT_RISK', 're-configuration failed due to not enough started members'),
  MemberBadUrls: status(3, 'INVALID_FIELD', 'given member URLs are invalid'),
  MemberNotFound: status(5, 'MEMBER_NOT_FOUND', 'member not found'),
  MemberNotLearner: status(9, 'MEMBER_NOT_READY', 'can only promote a learner member'),
  LearnerNotReady: status(9, 'MEMBER_NOT_READY', 'can only promote a learner member which is in sync with leader'),
  TooManyLearners: status(9, 'TOO_MANY_MEMBERS', 'too many learner members in cluster'),
  RequestTooLarge: status(3, 'REQUEST_TOO_LARGE', 'request is too large'),
  TooManyRequests: status(8, 'OVERLOADED', 'too many requests'),
  RootUserNotExist: status(9, 'ADMIN_NEEDED', 'root user does not exist'),
  RootRoleNotExist: status(9, 'ADMIN_NEEDED', 'root user does not have root role'),
  UserAlreadyExist: status(9, 'USER_EXISTS', 'user name already exists'),
  UserEmpty: status(3, 'INVALID_FIELD', 'user name is empty'),
  UserNotFound: status(9, 'USER_NOT_FOUND', 'user name not found'),
  RoleAlreadyExist: status(9, 'ROLE_EXISTS', 'role name already exists'),
  RoleNotFound: status(9, 'ROLE_NOT_FOUND', 'role name not found'),
  RoleEmpty: status(3, 'INVALID_FIELD', 'role name is empty'),
  AuthFailed: status(3, 'LOGIN_FAILED', 'authentication failed, invalid user ID or password'),
  PermissionDenied: status(7, 'PERMISSION_DENIED', 'permission denied'),
  RoleNotGranted: status(9, 'ROLE_NOT_GRANTED', 'role is not granted to the user'),
  PermissionNotGranted: status(9, 'GRANT_NOT_FOUND', 'permission is not granted to the role'),
  AuthNotEnabled: status(9, 'USERS_OFF', 'authentication is not enabled'),
  InvalidAuthToken: status(16, 'INVALID_TOKEN', 'invalid auth token'),
  InvalidAuthMgmt: status(3, 'INVALID_FIELD', 'invalid auth management'),
  PermissionNotGiven: status(3, 'INVALID_FIELD', 'permission not given'),
  NoLeader: status(14, 'NO_QUORUM', 'no leader'),
  NotLeader: status(9, 'TRANSFER_FAILED', 'not leader'),
  LeaderChanged: status(14, 'OUTCOME_UNKNOWN', 'leader changed'),
  NotCapable: status(9, 'UNIMPLEMENTED', 'not capable'),
  Stopped: status(14, 'MEMBER_STOPPING', 'server stopped'),
  Timeout: status(14, 'NO_QUORUM', 'request timed out'),
  TimeoutDueToLeaderFail: status(14, 'OUTCOME_UNKNOWN', 'request timed out, possibly due to previous leader failure'),
  TimeoutDueToConnectionLost: status(14, 'OUTCOME_UNKNOWN', 'request timed out, possibly due to connection lost'),
  Unhealthy: status(14, 'NO_QUORUM', 'unhealthy cluster'),
  Corrupt: status(DATA_LOSS, 'BUG', 'corrupt cluster'),
  NotSupportedForLearner: status(9, 'MEMBER_NOT_READY', 'rpc not supported for learner'),
  BadLeaderTransferee: status(9, 'TRANSFER_FAILED', 'bad leader transferee'),
} as const satisfies Record<string, EtcdStatus>;

export type EtcdErrorName = keyof typeof etcdErrors;

/** Maps Quorate reasons to etcd errors. Unlisted reasons keep their own code and message. */
const namesOfReasons: Partial<Record<Reason, EtcdErrorName>> = {
  KEY_NOT_FOUND: 'KeyNotFound',
  TOO_MANY_CHANGES: 'TooManyOps',
  DUPLICATE_KEY: 'DuplicateKey',
  REVISION_COMPACTED: 'Compacted',
  REVISION_IN_FUTURE: 'FutureRev',
  LEASE_NOT_FOUND: 'LeaseNotFound',
  LEASE_EXISTS: 'LeaseExist',
  MEMBER_NOT_FOUND: 'MemberNotFound',
  MEMBER_EXISTS: 'PeerUrlExist',
  QUORUM_AT_RISK: 'Unhealthy',
  TOO_MANY_MEMBERS: 'TooManyLearners',
  REQUEST_TOO_LARGE: 'RequestTooLarge',
  OVERLOADED: 'TooManyRequests',
  NO_SPACE: 'NoSpace',
  NO_QUORUM: 'Timeout',
  CHANGE_IN_PROGRESS: 'Timeout',
  OUTCOME_UNKNOWN: 'TimeoutDueToConnectionLost',
  MEMBER_STOPPING: 'Stopped',
  MEMBER_STARTING: 'NoLeader',
  LOGIN_REQUIRED: 'UserEmpty',
  ADMIN_NEEDED: 'InvalidAuthMgmt',
  USER_EXISTS: 'UserAlreadyExist',
  USER_NOT_FOUND: 'UserNotFound',
  ROLE_EXISTS: 'RoleAlreadyExist',
  ROLE_NOT_FOUND: 'RoleNotFound',
  LOGIN_FAILED: 'AuthFailed',
  PERMISSION_DENIED: 'PermissionDenied',
  ROLE_NOT_GRANTED: 'RoleNotGranted',
  GRANT_NOT_FOUND: 'PermissionNotGranted',
  USERS_OFF: 'AuthNotEnabled',
  INVALID_TOKEN: 'InvalidAuthToken',
};

/** An error with an etcd-specific gRPC code and message. */
class EtcdError extends QuorateError {
  constructor(
    readonly status: number,
    reason: Reason,
    readonly text: string,
    metadata?: Failure['metadata'],
  ) {
    super(reason, text, metadata);
  }
}

/** Creates the etcd error with this name. */
export function etcdError(name: EtcdErrorName): QuorateError {
  const { code, reason, text } = etcdErrors[name];
  return new EtcdError(code, reason, text);
}

/** Creates an error that has no name in etcd's API. The message is sent verbatim, without adding a prefix. */
export function otherEtcdError(code: number, text: string): QuorateError {
  return new EtcdError(code, 'UNKNOWN', text);
}

/** Returns the same error and message with a different gRPC code. */
export function withCode(code: number, failure: Failure): QuorateError {
  return new EtcdError(code, failure.reason, etcdTextOf(failure).text, failure.metadata);
}

/**
 * Returns etcd's code and message for a failure. Also used for failures embedded in a response, such as a watch's
 * cancel reason.
 */
export function etcdTextOf(failure: Failure): { readonly code: number; readonly text: string } {
  if (failure instanceof EtcdError) return { code: failure.status, text: failure.text };
  // If a configurable limit was exceeded, keep Quorate's message: it names the setting to change, and etcd's text does
  // not.
  const name = failure.metadata.limit === undefined ? namesOfReasons[failure.reason] : undefined;
  if (name !== undefined) return etcdErrors[name];
  return { code: reasons[failure.reason], text: `etcdserver: ${failure.message}` };
}

/** Converts a failure to a gRPC status. Like etcd, it sends only a code and a message, without error details. */
export function etcdStatusOf(failure: Failure): CallStatus {
  const { code, text } = etcdTextOf(failure);
  return { code, details: text };
}
