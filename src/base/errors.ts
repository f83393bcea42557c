/**
 * Quorate's error type and its stable reasons. Clients branch on `reason` or the gRPC code, never on the message.
 * docs/reference/errors.md is generated from the doc comments of `reasons` and `ExitCode`.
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
  /**
   * A namespace, service or instance name is invalid. Names consist of ASCII letters, digits, `.`, `_` and `-`, and
   * start with a letter or digit.
   * @action Correct the name. Metadata and comments accept any Unicode text.
   * @metadata `field`
   */
  INVALID_NAME: Code.INVALID_ARGUMENT,
  /**
   * A document key or prefix is empty, too long or invalid, or a raw key is empty. Document keys follow the rules for
   * names and may also contain `/`.
   * @action Correct the key. Values, comments and raw keys accept any Unicode text.
   * @metadata `field`
   */
  INVALID_KEY: Code.INVALID_ARGUMENT,
  /**
   * A field is missing, too long, negative or unknown, or the message cannot be decoded.
   * @action Correct the request.
   * @metadata `field`, if the message could be decoded
   */
  INVALID_FIELD: Code.INVALID_ARGUMENT,
  /**
   * The TTL is not between 1,000 and 86,400,000 ms.
   * @action Choose a TTL in that range.
   * @metadata `field`
   */
  INVALID_TTL: Code.INVALID_ARGUMENT,
  /**
   * The page token came from a list with a different namespace, prefix, service or selector, or from no list.
   * @action Restart from the first page.
   * @metadata `field`
   */
  INVALID_PAGE_TOKEN: Code.INVALID_ARGUMENT,
  /**
   * A document is larger than 1 MiB.
   * @action Store the data elsewhere and publish a reference to it.
   * @metadata `field`
   */
  VALUE_TOO_LARGE: Code.INVALID_ARGUMENT,
  /**
   * A publication has more than 128 changes or preconditions, a transaction more than 128 operations, or a bulk write
   * message more than 512 operations.
   * @action Split the request.
   * @metadata `field` (native API)
   */
  TOO_MANY_CHANGES: Code.INVALID_ARGUMENT,
  /**
   * A publication or transaction changes the same key twice.
   * @action Remove one of the changes.
   * @metadata `namespace`, `key` (publications)
   */
  DUPLICATE_KEY: Code.INVALID_ARGUMENT,
  /**
   * A raw write targets a key under `/quorate/`, or under a Consul mount. These keys show documents and services.
   * @action Change the document or service instead.
   */
  RESERVED_KEY: Code.INVALID_ARGUMENT,
  /**
   * A request or a bulk write operation is larger than 1.5 MiB in total, or has too many fields and list items
   * (docs/operations/tuning.md).
   * @action Split the request.
   * @metadata `limit`
   */
  REQUEST_TOO_LARGE: Code.INVALID_ARGUMENT,
  /**
   * The `request_id` was used in the last ten minutes for another operation or target. Nothing was changed.
   * @action Use a new ID for each request.
   * @metadata `requestId`
   */
  REQUEST_ID_REUSED: Code.INVALID_ARGUMENT,
  /**
   * The document does not exist. From `History`, it means that the document has no history.
   * @metadata `namespace`, `key`
   */
  CONFIG_NOT_FOUND: Code.NOT_FOUND,
  /**
   * The version does not exist or is no longer kept. A document keeps its last 100 stable versions.
   * @action Check the document's history.
   * @metadata `namespace`, `key`, `version`
   */
  VERSION_NOT_FOUND: Code.NOT_FOUND,
  /**
   * The timeline has no such entry, no longer has it, or the caller may not read it.
   * @action List the entries with `quorate changes`.
   * @metadata `id`
   */
  CHANGE_NOT_FOUND: Code.NOT_FOUND,
  /**
   * The instance is not registered.
   * @action If you own the instance, register it.
   * @metadata `namespace`, `service`, `id`
   */
  INSTANCE_NOT_FOUND: Code.NOT_FOUND,
  /**
   * The lease expired, was revoked or never existed.
   * @action Register again with a new lease.
   * @metadata `lease`
   */
  LEASE_NOT_FOUND: Code.NOT_FOUND,
  /**
   * The cluster has no member with that name.
   * @action Check the names with `ListMembers`.
   * @metadata `member`
   */
  MEMBER_NOT_FOUND: Code.NOT_FOUND,
  /**
   * Another member has the same name or address.
   * @action Choose another name or address, or replace the member.
   */
  MEMBER_EXISTS: Code.FAILED_PRECONDITION,
  /**
   * The learner has not caught up or is not responding.
   * @action Start it, or wait. A learner is promoted automatically unless it was added with `--stay-learner`.
   */
  MEMBER_NOT_READY: Code.FAILED_PRECONDITION,
  /**
   * After this membership change, too few voters would be up and caught up to form a quorum.
   * @action Bring back the members that the message names, or remove the dead ones first.
   */
  QUORUM_AT_RISK: Code.FAILED_PRECONDITION,
  /**
   * A cluster has at most 32 members, of which at most 7 vote.
   * @action Remove a member first, or add the new one as a permanent learner.
   */
  TOO_MANY_MEMBERS: Code.FAILED_PRECONDITION,
  /**
   * The feature level cannot be raised, because a member runs an older version or is unreachable.
   * @action Upgrade and start the members that the message names, or remove them.
   */
  LEVEL_NOT_KNOWN: Code.FAILED_PRECONDITION,
  /**
   * The raw key does not exist. An etcd put fails with this if it asks to keep the value or lease of a missing key.
   * @action Check the key. For such a put, send the value and lease.
   */
  KEY_NOT_FOUND: Code.INVALID_ARGUMENT,
  /**
   * A lease with the requested ID exists.
   * @action Choose another ID, or let the cluster choose.
   * @metadata `lease`
   */
  LEASE_EXISTS: Code.FAILED_PRECONDITION,
  /**
   * The instance is attached to a different lease, so it has a new owner. Only the owner may update it, deregister it
   * or set its own status.
   * @action Stop managing the instance.
   * @metadata `expected`, `actual`
   */
  LEASE_MISMATCH: Code.FAILED_PRECONDITION,
  /**
   * A drain or status override would leave the service with fewer usable instances than its minimum.
   * @action Wait until more instances are usable, lower the minimum, or set `force`.
   * @metadata `namespace`, `service`, `minimum`, `remaining`
   */
  BELOW_MIN_USABLE: Code.FAILED_PRECONDITION,
  /**
   * A service's changed health checks were tried, and passed on no instance, or on fewer than the service's minimum.
   * @action Fix the check, or set `force`.
   * @metadata `namespace`, `service`
   */
  CHECK_TRIAL_FAILED: Code.FAILED_PRECONDITION,
  /**
   * A compare-and-swap failed: the document or the service's settings are not at the expected version.
   * @action Read the current version before you retry.
   * @metadata `namespace`, `key` (`name` for service settings), `expected`, `actual`
   */
  VERSION_MISMATCH: Code.FAILED_PRECONDITION,
  /**
   * A compare-and-swap failed: the raw key was not last written at the expected revision. 0 stands for a missing key.
   * @action Read the key again before you retry.
   * @metadata `expected`, `actual`
   */
  REVISION_MISMATCH: Code.FAILED_PRECONDITION,
  /**
   * The namespace has no such release, or none of its versions is still kept.
   * @action List the releases.
   * @metadata `namespace`, `release`
   */
  RELEASE_NOT_FOUND: Code.NOT_FOUND,
  /**
   * No release policy has exactly this name.
   * @action Check the name with `config policy list`.
   * @metadata `namespace`
   */
  POLICY_NOT_FOUND: Code.NOT_FOUND,
  /**
   * The document, or a document that uses it as a layer, is part of an open canary release.
   * @action Promote or abort the release, or publish with `replace`.
   * @metadata `namespace`, `key`, `release`
   */
  RELEASE_RUNNING: Code.FAILED_PRECONDITION,
  /**
   * `quorate apply` has lost its lock, or another directory has claimed one of its resources.
   * @action Apply the directory again.
   */
  DIRECTORY_CONFLICT: Code.FAILED_PRECONDITION,
  /**
   * A lock has 10,000 waiters, or its name is the prefix of as many other keys.
   * @action Use a name that no other keys start with, or fewer waiters.
   */
  LOCK_QUEUE_FULL: Code.FAILED_PRECONDITION,
  /**
   * Raised by the client. A lock's holder or waiter could not renew its lease in time, its key was deleted, or the
   * cluster was restored.
   * @action Stop the work, release the lock, and acquire it again.
   */
  LOCK_LOST: Code.ABORTED,
  /**
   * The release has ended, or is not at the expected step.
   * @action Read the release again before you retry.
   * @metadata `release`, `state`, `step`
   */
  RELEASE_MOVED: Code.FAILED_PRECONDITION,
  /**
   * Canary analysis rolled back this same content earlier.
   * @action Change the content, or publish with `again`.
   * @metadata `namespace`, `key`, `version`
   */
  TAKEN_BACK: Code.FAILED_PRECONDITION,
  /**
   * The namespace has 100 open releases, or the cluster has 1,000.
   * @action Promote or abort some of them.
   */
  TOO_MANY_RELEASES: Code.FAILED_PRECONDITION,
  /**
   * The proposal does not exist or is no longer kept.
   * @action List the proposals.
   * @metadata `id`
   */
  PROPOSAL_NOT_FOUND: Code.NOT_FOUND,
  /**
   * The proposal can no longer be published, usually because one of its documents has changed.
   * @action Run `quorate config propose --renew ID`.
   * @metadata `id`
   */
  PROPOSAL_OUTDATED: Code.FAILED_PRECONDITION,
  /**
   * A step of an undo is impossible, or a temporary change cannot be reverted yet.
   * @action Remove the obstacle that the message names and try again, or skip the blocked steps of an undo with `partial`.
   * @metadata `id` for a temporary change
   */
  UNDO_BLOCKED: Code.FAILED_PRECONDITION,
  /**
   * Something has changed again since the change that is to be undone, or since the preview. Or a rollback without
   * a target would undo an undo from the last hour: name the version to force it.
   * @action Preview the undo again. `force` discards the later changes too, and skips the trial of changed
   * health checks and the minimum of usable instances.
   */
  UNDO_CONFLICT: Code.FAILED_PRECONDITION,
  /**
   * The timeline entry is not a change that can be undone, such as an outage or a deployment.
   * @action Follow the advice in the message.
   * @metadata `id`
   */
  NOT_UNDOABLE: Code.FAILED_PRECONDITION,
  /**
   * The proposal was already published or withdrawn.
   * @action Read the proposal to see how it ended.
   * @metadata `id`, `state`
   */
  PROPOSAL_ENDED: Code.FAILED_PRECONDITION,
  /**
   * The namespace has 1,000 open proposals.
   * @action Approve or withdraw some of them.
   * @metadata `namespace`
   */
  TOO_MANY_PROPOSALS: Code.FAILED_PRECONDITION,
  /**
   * The namespace requires approvals (docs/guides/review.md), or a layer's namespace would require fewer approvals than
   * that of a document that uses the layer.
   * @action Use `config propose`, or require as many approvals in the layer's namespace.
   * @metadata `namespace`
   */
  REVIEW_NEEDED: Code.FAILED_PRECONDITION,
  /**
   * A release policy forbids changing the document for all consumers at once.
   * @action Use `config release`. In an emergency, add `--override` with a reason.
   * @metadata `namespace`, `key`
   */
  RELEASE_REQUIRED: Code.FAILED_PRECONDITION,
  /**
   * The change would affect a frozen namespace.
   * @action Wait for the freeze to end, or ask an administrator to end it. In an emergency, add `--override` with a reason.
   * @metadata `namespace`, `untilMs`
   */
  NAMESPACE_FROZEN: Code.FAILED_PRECONDITION,
  /**
   * The namespace to remove has instances, consumers, an open release, or layers that other namespaces use.
   * @action End what the message names, and try again. If `erased` is set, the removal had already begun.
   * @metadata `namespace`, `erased` and `remaining` (numbers of documents)
   */
  NAMESPACE_IN_USE: Code.FAILED_PRECONDITION,
  /**
   * A release policy requires canary analysis with a health signal.
   * @action Add a health check or a metric condition, and let the analysis advance the release.
   * @metadata `namespace`
   */
  HEALTH_SIGNAL_REQUIRED: Code.FAILED_PRECONDITION,
  /**
   * A release policy forbids deleting a document that has consumers.
   * @action Stop the consumers that `config consumers` lists. In an emergency, add `--override` with a reason.
   * @metadata `namespace`, `key`
   */
  DOCUMENT_IN_USE: Code.FAILED_PRECONDITION,
  /**
   * The caller is an author of the proposal, has already approved it, or authenticated with a token.
   * @action Ask someone else to approve.
   */
  CANNOT_APPROVE: Code.FAILED_PRECONDITION,
  /**
   * The cluster no longer tracks this operation of the bulk write stream: the stream was idle for ten minutes, or the
   * client already acknowledged the result. Operations sent earlier may have been applied.
   * @action Start a new stream. The TypeScript client does so when no operation is in doubt.
   * @metadata `stream`
   */
  STREAM_EXPIRED: Code.FAILED_PRECONDITION,
  /**
   * The leadership transfer timed out. The current leader stays.
   * @action Check `quorate status`, then retry.
   */
  TRANSFER_FAILED: Code.FAILED_PRECONDITION,
  /**
   * An earlier message of the bulk write stream was lost, or a schema for one of its documents changed. This message
   * was not applied.
   * @action Resend the operations after `last`. The TypeScript client does so.
   * @metadata `stream`, `last`
   */
  STREAM_GAP: Code.ABORTED,
  /**
   * The member canceled a backup, because the client read almost nothing for a minute, or because the member needed the disk
   * space that the backup was holding.
   * @action Start it again. If the disk is low, free some space first, or take the backup from another member.
   */
  BACKUP_CANCELED: Code.ABORTED,
  /**
   * The text is not a supported JSON Schema (docs/guides/schemas-and-layers.md), is too large, or exceeds the
   * namespace's number of schemas.
   * @action Correct the schema.
   * @metadata `path` in the schema
   */
  SCHEMA_INVALID: Code.INVALID_ARGUMENT,
  /**
   * The schema does not exist.
   * @metadata `namespace`, `pattern`
   */
  SCHEMA_NOT_FOUND: Code.NOT_FOUND,
  /**
   * A document, or a document that uses it as a layer, violates a schema; or existing documents violate a new schema.
   * @action Correct the document or the schema.
   * @metadata `schema`; for a publication `document`, `path`
   */
  SCHEMA_MISMATCH: Code.FAILED_PRECONDITION,
  /**
   * A document cannot be parsed for validation or merging, or the merged result cannot be written in its format.
   * @action Correct the document or its content type.
   * @metadata `document`
   */
  DOCUMENT_MALFORMED: Code.FAILED_PRECONDITION,
  /**
   * Merging and validation would exceed a time or size limit (docs/guides/schemas-and-layers.md).
   * @action Simplify the schema's patterns, or publish fewer documents at once.
   */
  CHECK_TOO_COSTLY: Code.FAILED_PRECONDITION,
  /**
   * The document has layers, and the request does not say whether its value is the document's own values or the
   * merged document.
   * @action Specify `own` (own values) or `whole` (merged).
   * @metadata `document`
   */
  PART_NEEDED: Code.FAILED_PRECONDITION,
  /**
   * The layers would form a cycle.
   * @action Remove one of the layers.
   * @metadata `document`
   */
  LAYER_CYCLE: Code.FAILED_PRECONDITION,
  /**
   * The layers are not allowed: their formats are incompatible, one would replace another as a whole, they are nested
   * too deeply, a layer has too many dependents or would be deleted while in use, or the request is a bulk write or a
   * release that changes layers.
   * @action See the message.
   * @metadata `document`
   */
  LAYERS_INVALID: Code.FAILED_PRECONDITION,
  /**
   * Schemas, layers or documents changed every time the member validated the request.
   * @action Retry.
   */
  PUBLICATION_STALE: Code.ABORTED,
  /**
   * The revision has been compacted. For a paged list, this is the revision of the first page.
   * @action Read the current state, or restart from the first page. Watches and the TypeScript client do so
   * automatically.
   * @metadata `revision`, `compacted`
   */
  REVISION_COMPACTED: Code.OUT_OF_RANGE,
  /**
   * The store has not reached the revision.
   * @action Correct the revision.
   * @metadata `revision`, `current`
   */
  REVISION_IN_FUTURE: Code.OUT_OF_RANGE,
  /**
   * The member is shedding load: too many requests are queued, this connection's requests have waited too long, or a
   * memory limit was reached (docs/operations/tuning.md).
   * @action Wait for the delay in `google.rpc.RetryInfo`, plus jitter, then retry.
   * @metadata `retryAfterMs`, `limit`
   */
  OVERLOADED: Code.RESOURCE_EXHAUSTED,
  /**
   * The response would be larger than 4 MiB; or a write was applied, but no buffer space was left for its response
   * (docs/operations/tuning.md).
   * @action Use a selector or `page_size`, or use a watch, which sends its state in chunks.
   * @metadata `bytes`
   */
  ANSWER_TOO_LARGE: Code.RESOURCE_EXHAUSTED,
  /**
   * The memory quota is exhausted, the request does not fit in the rest, or a member's disk is almost full
   * (docs/operations/tuning.md). Deletes are still accepted.
   * @action Do not retry. Delete data, run `quorate config purge`, or give more memory or disk space to the member that
   * the message names.
   * @metadata `quotaBytes` for the memory quota; `setting` for the disk
   */
  NO_SPACE: Code.RESOURCE_EXHAUSTED,
  /**
   * The request exceeds the quota of a namespace, key prefix or user (docs/operations/quotas.md). Other tenants are not
   * affected. Deletes, keep-alives and deregistrations are still accepted.
   * @action Do not retry at once. Free the resource that the message names, or ask an administrator to raise the quota.
   * @metadata `scope`, `name`, `resource`, `max`, `used`, and `retryAfterMs` for `writesPerSecond`
   */
  QUOTA_EXCEEDED: Code.RESOURCE_EXHAUSTED,
  /**
   * The namespace, key prefix or user has no quota.
   * @action List the quotas.
   * @metadata `scope`, `name`
   */
  QUOTA_NOT_FOUND: Code.NOT_FOUND,
  /**
   * The cluster has 10,000 quotas.
   * @action Remove some, or use a default quota.
   */
  TOO_MANY_QUOTAS: Code.FAILED_PRECONDITION,
  /**
   * No webhook has this name.
   * @action Run `quorate webhook list`.
   * @metadata `name`
   */
  WEBHOOK_NOT_FOUND: Code.NOT_FOUND,
  /**
   * A webhook with this name already exists.
   * @action Choose another name, or change the webhook with `quorate webhook set`.
   * @metadata `name`
   */
  WEBHOOK_EXISTS: Code.FAILED_PRECONDITION,
  /**
   * The cluster has 32 webhooks.
   * @action Remove some, or combine those with the same receiver.
   */
  TOO_MANY_WEBHOOKS: Code.FAILED_PRECONDITION,
  /**
   * A majority of the members did not respond in time. A write may still be applied.
   * @action Try another member. Retry a write with the same `request_id`, which makes it idempotent.
   */
  NO_QUORUM: Code.UNAVAILABLE,
  /**
   * Another membership change did not finish before the deadline.
   * @action Retry later.
   */
  CHANGE_IN_PROGRESS: Code.UNAVAILABLE,
  /**
   * The write may have been applied, but the member or the client did not see the result.
   * @action Retry with the same `request_id` to get the real result. The TypeScript client has already done so: read
   * before you write again, or use `ifVersion`.
   * @metadata from the client, `lastError`: the reason that its last attempt failed with; also `denial` if access was denied
   */
  OUTCOME_UNKNOWN: Code.UNAVAILABLE,
  /**
   * The member is shutting down. A pending write may still be applied.
   * @action Switch to another member now. Retry a write with the same `request_id`.
   */
  MEMBER_STOPPING: Code.UNAVAILABLE,
  /**
   * The member is not ready yet, or has lost data and is catching up.
   * @action Try another member, or wait.
   */
  MEMBER_STARTING: Code.UNAVAILABLE,
  /**
   * This member's data has diverged from the majority (docs/operations/backup-and-repair.md).
   * @action Try another member.
   */
  MEMBER_DIFFERS: Code.UNAVAILABLE,
  /**
   * Authentication is enabled, the request has no credentials, and the `anonymous` role does not allow it.
   * @action Authenticate (docs/operations/security.md).
   * @metadata `need`
   */
  LOGIN_REQUIRED: Code.UNAUTHENTICATED,
  /**
   * The user name or password is wrong.
   * @action Correct the credentials.
   */
  LOGIN_FAILED: Code.UNAUTHENTICATED,
  /**
   * The token or session is unknown, has expired or was revoked, or the JWT was rejected.
   * @action Log in again, or get a new token.
   */
  INVALID_TOKEN: Code.UNAUTHENTICATED,
  /**
   * Logins for this user or from this address are rate-limited after too many failures. The password was not checked.
   * @action Wait for `retryAfterMs`.
   * @metadata `retryAfterMs`
   */
  LOGIN_DELAYED: Code.RESOURCE_EXHAUSTED,
  /**
   * The user or token lacks a permission.
   * @action Ask an administrator for the grant.
   * @metadata `user`, `need`
   */
  PERMISSION_DENIED: Code.PERMISSION_DENIED,
  /**
   * Authentication is disabled, and the request logs in as an unknown user or asks for a review.
   * @action Connect without credentials. To use reviews, enable authentication.
   */
  USERS_OFF: Code.FAILED_PRECONDITION,
  /**
   * The change would take `admin` from its own caller, or leave authentication enabled with no administrator or, if made
   * through the HTTP API, with none who has a password.
   * @action Make the change as another administrator, or give another user the `root` role first.
   * @metadata `missing`, when enabling authentication
   */
  ADMIN_NEEDED: Code.FAILED_PRECONDITION,
  /**
   * The user does not exist.
   * @metadata `user`
   */
  USER_NOT_FOUND: Code.NOT_FOUND,
  /**
   * The role does not exist.
   * @metadata `role`
   */
  ROLE_NOT_FOUND: Code.NOT_FOUND,
  /**
   * The user has no token with that name.
   * @metadata `user`, `name`
   */
  TOKEN_NOT_FOUND: Code.NOT_FOUND,
  /**
   * The role has no such grant.
   * @action Write the grant exactly as `quorate role show` lists it.
   * @metadata `role`
   */
  GRANT_NOT_FOUND: Code.NOT_FOUND,
  /**
   * The user does not have that role.
   * @metadata `user`, `role`
   */
  ROLE_NOT_GRANTED: Code.NOT_FOUND,
  /**
   * A user with that name exists.
   * @action Choose another name.
   * @metadata `user`
   */
  USER_EXISTS: Code.FAILED_PRECONDITION,
  /**
   * A role with that name exists.
   * @action Choose another name.
   * @metadata `role`
   */
  ROLE_EXISTS: Code.FAILED_PRECONDITION,
  /**
   * The user has a token with that name, or another token has the same secret.
   * @action Choose another name, or revoke the old token.
   * @metadata `user`, `name`
   */
  TOKEN_EXISTS: Code.FAILED_PRECONDITION,
  /**
   * The issuer does not exist.
   * @action Check the name with `quorate issuer list`.
   * @metadata `name`
   */
  ISSUER_NOT_FOUND: Code.NOT_FOUND,
  /**
   * An issuer with that name exists.
   * @action Choose another name, or change it with `quorate issuer set`.
   * @metadata `name`
   */
  ISSUER_EXISTS: Code.FAILED_PRECONDITION,
  /**
   * The member cannot reach the issuer for a single sign-on, or cannot use its response.
   * @action Try again later, or log in as a local user. An administrator can run `quorate issuer test`.
   * @metadata `name`
   */
  ISSUER_FAILED: Code.FAILED_PRECONDITION,
  /**
   * A single sign-on was denied or has expired, or none of the person's groups has a role.
   * @action Start the login again, or ask an administrator to map a group (docs/guides/single-sign-on.md).
   */
  SSO_REJECTED: Code.UNAUTHENTICATED,
  /**
   * The user logs in through single sign-on, so it cannot have a password, a token or roles of its own.
   * @action Use a local user, or change the issuer's group map.
   * @metadata `user`
   */
  SSO_USER: Code.FAILED_PRECONDITION,
  /**
   * The member cannot read or sync its audit log (docs/operations/audit.md).
   * @action Check the disk and the directory's permissions.
   */
  AUDIT_UNREADABLE: Code.FAILED_PRECONDITION,
  /**
   * No master key is active, or some members lack the key to be activated (docs/guides/secrets.md).
   * @action Copy the key file to every member, then run `quorate secrets use`.
   * @metadata `name`
   */
  NO_MASTER_KEY: Code.FAILED_PRECONDITION,
  /**
   * This member lacks the master key that the secret needs.
   * @action Try another member, and check `quorate secrets status`.
   * @metadata `name`
   */
  MASTER_KEY_MISSING: Code.UNAVAILABLE,
  /**
   * The secret cannot be decrypted, for example because its data key was lost in a rescue.
   * @action Publish the secret again.
   * @metadata `namespace`, `key`
   */
  SECRET_DAMAGED: Code.FAILED_PRECONDITION,
  /**
   * The version to redact is the stable version, or part of an open release.
   * @action Replace or delete the document first.
   * @metadata `namespace`, `key`, `version`
   */
  VERSION_IN_FORCE: Code.FAILED_PRECONDITION,
  /**
   * The change would exceed the limit on users, roles, tokens, issuers or grants.
   * @action Remove some, or grant by prefix.
   */
  AUTH_LIMIT: Code.FAILED_PRECONDITION,
  /** The caller canceled the request or closed the client. A write may still be applied. */
  CANCELLED: Code.CANCELLED,
  /**
   * Raised by the client: the request timed out. A write may still be applied.
   * @action Retry a write with the same `request_id`.
   */
  DEADLINE_EXCEEDED: Code.DEADLINE_EXCEEDED,
  /**
   * Raised by the client: no endpoint responds. In TypeScript and the CLI, a write was not applied.
   * @action Check the endpoints.
   */
  UNREACHABLE: Code.UNAVAILABLE,
  /**
   * Raised by the client: the load balancer found no usable instance of the service.
   * @action Wait, or check the service's health.
   */
  NO_INSTANCE: Code.UNAVAILABLE,
  /**
   * Raised by the client: the member does not implement the method.
   * @action Upgrade the member.
   */
  UNIMPLEMENTED: Code.UNIMPLEMENTED,
  /**
   * Raised by the client: the members, or a proxy in front of them, rejected the connection. The client's certificate is
   * missing, expired or untrusted, or the port requires TLS.
   * @action See the message. A running client picks up renewed certificate files by itself.
   * @metadata `code`
   */
  CONNECTION_REJECTED: Code.UNAUTHENTICATED,
  /**
   * Raised by the client: this version does not recognize the error. A write may have been applied.
   * @action See the message.
   * @metadata `code`, and `reason` if there was one
   */
  UNKNOWN: Code.UNKNOWN,
  /**
   * Raised by `config.bind`: the published document cannot be parsed or violates the program's schema. The binding
   * keeps its last valid value.
   * @action Publish a valid document. The message names the document and the path in it.
   */
  CONFIG_INVALID: Code.FAILED_PRECONDITION,
  /**
   * A handler failed unexpectedly, and the member logged the stack trace. A write may have been applied.
   * @action Report it.
   */
  BUG: Code.INTERNAL,
} as const satisfies Record<string, Code>;
export type Reason = keyof typeof reasons;

/** Whether a request failed authentication or authorization. A rejected connection does not get that far. */
export function isDenial(reason: Reason): boolean {
  if (reason === 'CONNECTION_REJECTED') return false;
  return reasons[reason] === Code.UNAUTHENTICATED || reason === 'PERMISSION_DENIED' || reason === 'LOGIN_DELAYED';
}

/**
 * Returns true if the error makes the member that received the request rebuild and resubmit its command. Such an
 * outcome is neither deduplicated nor audited.
 */
export function isProvisional(reason: Reason): boolean {
  return reason === 'PUBLICATION_STALE';
}

/** Shared by all copies of the package in a process. */
const brand = Symbol.for('quorate.QuorateError');

/**
 * An expected error that is returned to the caller of a rejected or failed request. A write has changed nothing, unless
 * the reason leaves its outcome unknown (docs/reference/client-behavior.md). `instanceof` also recognizes the errors of
 * other copies of the package.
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
    options?: { cause?: unknown },
  ) {
    super(message, options);
    this.code = reasons[reason];
  }
}

// These stay outside the class. A declared `Symbol.hasInstance` would change how TypeScript narrows subclasses, and esbuild
// renames a class that refers to itself.
Object.defineProperty(QuorateError.prototype, brand, { value: true });
Object.defineProperty(QuorateError, Symbol.hasInstance, {
  value(this: unknown, value: unknown): boolean {
    if (this !== QuorateError) return Function.prototype[Symbol.hasInstance].call(this, value);
    return typeof value === 'object' && value !== null && brand in value;
  },
});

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
  /** Clean shutdown. */
  OK: 0,
  /**
   * An assertion failed, and continuing could lose data.
   * @action Report it with the log, then restart the member.
   */
  BUG: 70,
  /**
   * The settings file is missing or invalid, or V8's heap is too small for the data.
   * @action Correct the setting that the message names.
   */
  SETTINGS: 78,
  /**
   * The client or peer address cannot be bound.
   * @action Stop the other process, or change the address.
   */
  PORT: 69,
  /**
   * The data directory is corrupt beyond repair, or belongs to another cluster, member or a newer version; or a
   * snapshot file is corrupt, or the restore target is not empty.
   * @action Follow the message, and see docs/operations/backup-and-repair.md.
   */
  DATA: 65,
  /**
   * A disk write failed, the disk is full, or too many files are open. No acknowledged write is lost.
   * @action Fix the cause that the message names, then restart the member.
   */
  DISK: 74,
} as const;
export type ExitCode = (typeof ExitCode)[keyof typeof ExitCode];

/** Part of the message with which a member rejects a connection without TLS. gRPC clients have no other sign of that. */
export const plainTextRejection = 'does not use TLS';
