/**
 * The text of every error and explanation that the state machine produces. IDs and parameters are replicated state, so
 * changing them needs a feature level. The text is free to change, once legacy-catalog.ts has the wording of a message
 * that existed below feature level 17. test/core/model/messages checks that.
 */
import type { QuotaResource } from '../../../base/quotas/quotas.js';
import { clockText } from '../../../base/text/instant.js';

export const catalog = {
  /** Text that a member or a user wrote. */
  verbatim: (text: string) => text,
  /** A result of canary analysis that contains no outside error text. */
  finding: (text: string) => text,
  /** An explanation, followed by the error of a consumer, a health check or Prometheus. */
  quoting: (explanation: string, quote: string) => `${explanation} (${quote})`,

  // Users, roles, tokens and permissions
  loginRequired: () => 'authentication is enabled: log in with a password, a token or a certificate',
  user: (user: string) => `user ${user}`,
  token: (token: string, user: string) => `token ${token} of user ${user}`,
  leasedKeysDenied: (who: string) => `${who} lacks write permission for some keys attached to the lease`,
  missingGrant: (who: string, grant: string) => `${who} lacks the grant "${grant}"`,
  tokenTooNarrow: (token: string, grant: string) =>
    `${token} lacks the grant "${grant}": its user has it, but the token's own grants do not; create a token with --grant for it`,
  tokenWithoutSecrets: (token: string, grant: string) =>
    `${token} lacks the grant "${grant}": its user may read this secret, but the token may not; create a token with --secrets`,
  tooManyUsers: (max: number) => `there can be at most ${max} users`,
  tooManyRoles: (max: number) => `there can be at most ${max} roles`,
  tooManyTokens: (max: number) => `there can be at most ${max} tokens`,
  tooManyUserRoles: (max: number) => `there can be at most ${max} roles per user`,
  tooManyUserTokens: (max: number) => `there can be at most ${max} tokens per user`,
  tooManyGrantCharacters: (max: number) => `there can be at most ${max} characters in these grants in total`,
  invalidToken: () => 'the token or session is unknown, expired or revoked',
  userNotFound: (user: string) => `there is no user ${user}`,
  roleNotFound: (role: string) => `there is no role ${role}`,
  rootRoleRequired: () =>
    'while authentication is enabled, the root role cannot be removed from the root user or from the last administrator',
  changedSinceRead: () => 'a concurrent write has changed the state that this request was checked against; try again',
  lockout: () =>
    'no administrator with a password would remain; first give the role root to another user who has a password',
  roleExists: (role: string) => `role ${role} already exists`,
  grantNotFound: (role: string, grant: string) => `role ${role} has no grant ${grant}`,
  anonymousAdmin: (role: string) => `role ${role} applies to anonymous clients, and cannot have "admin"`,
  tokenExceedsUser: (user: string, grant: string) =>
    `a token cannot have more permissions than its user, and ${user} lacks ${grant}`,
  tokenExists: (user: string, token: string) => `user ${user} has a token ${token} already, or its secret is in use`,
  tokenNotFound: (user: string, token: string) => `user ${user} has no token ${token}`,
  ssoCredentials: (user: string) =>
    `user ${user} logs in through single sign-on, and can have neither a password nor tokens; for a program, an administrator can create a local user or a workload rule`,
  ssoRoles: (user: string, issuer: string) =>
    `the roles of user ${user} come from its groups; change them at the issuer, or with "quorate issuer set ${issuer} --add-map"`,
  tooManyIssuers: (max: number) => `there can be at most ${max} issuers`,
  issuerNotFound: (name: string) => `there is no issuer ${name}; "quorate issuer list" shows them`,
  issuerExists: (name: string) => `issuer ${name} already exists; "quorate issuer set" changes it`,
  issuerChanged: (name: string) => `issuer ${name} changed while its keys were being fetched`,
  issuerUrlFixed: () => "an issuer's URL cannot be changed; add another issuer, or remove this one first",
  issuerUnused: () => 'an issuer needs an audience for workloads, a client ID for single sign-on, or both',
  secretWithoutClient: () => 'a client secret needs a client ID',
  twoKeySources: () => 'the keys come either from a key set that you specify or from Kubernetes, not from both',
  tooManyDerivedTokens: (max: number) => `there can be at most ${max} tokens that are derived from JWTs`,
  tooManyRuleTokens: (max: number) => `there can be at most ${max} derived tokens per rule`,
  issuerWithoutAudience: (name: string) =>
    `issuer ${name} accepts no workloads; give it an audience with "quorate issuer set --audience"`,
  ruleAdmitsStrangers: (name: string) =>
    `anyone can get a JWT from issuer ${name}, so a rule must name your account, for example by repository_id or project_id`,
  userExists: (user: string) => `user ${user} already exists`,
  roleNotGranted: (user: string, role: string) => `user ${user} has no role ${role}`,
  administratorRequired: () => 'authentication cannot be enabled without an administrator',
  auditHeadsDenied: () => 'only cluster members can record audit log heads',
  analysisDenied: () => 'only cluster members can submit canary analysis results',
  webhookReportDenied: () => 'only cluster members can report on webhooks',
  derivedZnode: (service: string) => `this key is a read-only znode that shows an instance of ${service}`,
  instanceZnode: (grant: string) => `this key is the znode of a service instance, and needs "${grant}"`,

  // Keys, leases, instances, bulk streams, webhooks and quotas
  requestIdReused: (id: string) => `request id ${id} was already used for a different request`,
  streamExpired: (stream: string, first: number) =>
    `stream ${stream} has expired at operation ${first}; operations sent earlier may have been applied`,
  streamGap: (stream: string, first: number, last: number) =>
    `stream ${stream} has a gap: got operation ${first} after ${last}; resend all operations after ${last}`,
  stalePacket: (cause: string) => `${cause}: resend the packet`,
  keyRequired: () => 'a put that keeps the value or the lease needs a key that exists',
  tooManyRecords: (max: number) =>
    `one write may read or change at most ${max} records; remove some of the services that it affects first`,
  tooManyOperations: (max: number) => `a txn has at most ${max} compares and operations in each list`,
  duplicateKey: () => 'a txn changes a key twice',
  futureRevision: (revision: number, current: number) =>
    `revision ${revision} is in the future, the current one is ${current}`,
  alreadyCompacted: (revision: number) => `revision ${revision} is compacted already`,
  revisionCompacted: (revision: number, oldest: number) =>
    `revision ${revision} is compacted, the oldest that can be read is ${oldest}`,
  reservedKey: (root: string) => `keys under ${root} are written through the config and registry services`,
  invalidTtl: (ttlMs: number) => `a TTL is a positive number of milliseconds, not ${ttlMs}`,
  leaseExists: (lease: string) => `lease ${lease} exists already`,
  leaseNotFound: (lease: string) => `there is no lease ${lease}`,
  leaseMismatch: (actual: string, expected: string) =>
    `the instance is attached to lease ${actual}, not to ${expected}`,
  instanceNotFound: (namespace: string, service: string, id: string) =>
    `there is no instance ${namespace}/${service}/${id}`,
  invalidInstance: () => 'the registered instance is not a JSON object',
  settingsVersionMismatch: (namespace: string, service: string, actual: number, expected: number) =>
    `the settings of ${namespace}/${service} have version ${actual}, not ${expected}`,
  belowMinUsable: (service: string, instance: string, remaining: number, minimum: number) =>
    `without ${instance}, ${service} would have ${remaining} usable ${remaining === 1 ? 'instance' : 'instances'}, but its minimum is ${minimum}; wait until more are usable, or force the change (--force)`,
  webhookNotFound: (name: string) => `there is no webhook ${name}; "quorate webhook list" shows them`,
  webhookExists: (name: string) => `webhook ${name} already exists; "quorate webhook set" changes it`,
  tooManyWebhooks: (max: number) => `a cluster has at most ${max} webhooks: remove or combine some`,
  quotaNotFound: (owner: string) => `no quota is set for ${owner}`,
  tooManyQuotas: (max: number) => `a cluster has at most ${max} quotas: remove some, or use a default`,
  quotaExceeded(owner: string, resource: QuotaResource, max: number, used: number, detail: string) {
    const text = resource === 'bytes' ? sizeText : String;
    return `quota exceeded: the ${resource} quota of ${owner} is ${text(max)}, with ${text(used)} in use${detail}: ${advice[resource]}, or ask an administrator to raise the quota`;
  },
  bytesNeeded: (history: number, added: number) =>
    ` (${sizeText(history)} of it history), and the request needs ${sizeText(added)}`,
  onThisMember: () => ' on this member',

  // Documents and schemas
  versionIsDeletion: (document: string, version: number) => `version ${version} of ${document} records a deletion`,
  versionNotKept: (document: string, version: number) => `version ${version} of ${document} is not kept`,
  versionInUse: (document: string, version: number) =>
    `version ${version} of ${document} is in use: replace or delete the document first`,
  versionMismatch: (document: string, actual: number, expected: number) =>
    expected === 0
      ? `${document} already exists, at version ${actual}`
      : `${document} ${actual === 0 ? 'does not exist' : `is at version ${actual}`}, but the request expects version ${expected}`,
  tooManyChanges: (max: number) => `a publication has at most ${max} changes`,
  duplicateDocument: (namespace: string, key: string) => `${namespace}/${key} is changed twice`,
  documentNotFound: (namespace: string, key: string) => `there is no document ${namespace}/${key}`,
  retryForgotten: () => 'the original of this retried request is no longer remembered',
  versionHasLayers: (document: string, version: number) => `version ${version} of ${document} has layers`,
  contentTypeChanged: (document: string) => `the content type of ${document} has been changed concurrently`,
  becameSecret: (document: string) => `${document} has become a secret meanwhile`,
  proposalChanged: (proposal: number) => `proposal ${proposal} or its layers were changed concurrently`,
  rulesChanged: (document: string) => `the rules for ${document} have been changed concurrently`,
  layersChanged: (document: string) => `the layers of ${document}, or its dependents, were changed concurrently`,
  schemaNotFound: (namespace: string, pattern: string) => `there is no schema ${namespace}/${pattern}`,
  tooManySchemas: (namespace: string, max: number) => `${namespace} has ${max} schemas, which is the limit`,
  documentsKeepChanging: (namespace: string, pattern: string) =>
    `documents matching ${namespace}/${pattern} keep changing: use --skip-existing, then check them with --dry-run`,
  masterKeyChanged: () => 'another master key has come into use meanwhile: try again',

  // Canary releases and release policies
  policyNotFound: (namespace: string, pattern: string) => `there is no release policy ${namespace}/${pattern}`,
  tooManyPolicies: (namespace: string, max: number) =>
    `${namespace} already has the maximum of ${max} release policies`,
  releaseRequired(policy: string, document: string, isDependent: boolean, remedy: 'put' | 'delete' | 'move') {
    const advice =
      remedy === 'move'
        ? 'a release covers only one namespace, so keep the layer there'
        : `use "quorate config release${remedy === 'delete' ? ' --delete' : ''}", or --to with copy or propose`;
    return (
      `the release policy ${policy} requires a canary release for ${document}${isDependent ? ', which uses this layer' : ''}: ` +
      `${advice}; in an emergency, "config put" and "config delete" take --override`
    );
  },
  namespaceFrozen: (namespace: string, untilMs: number, reason: string) =>
    `${namespace} is frozen until ${clockText(untilMs)} UTC: ${reason}; rollbacks still work, --override bypasses the freeze for documents and service settings, and an administrator can run "quorate config unfreeze ${namespace}"`,
  dependentFrozen: (namespace: string, untilMs: number) =>
    `a document in ${namespace} uses this layer, and ${namespace} is frozen until ${clockText(untilMs)} UTC`,
  notFrozen: (namespace: string) => `${namespace} is not frozen`,
  heldByFreeze: (namespace: string) => `it continues when the freeze of ${namespace} ends`,
  heldAfterFork: () => 'the cluster went back to an earlier state, so this change may have been withdrawn since',
  healthyButFrozen: (finding: string) => `${finding}; the release does not advance while its namespace is frozen`,
  healthSignalRequired: (namespace: string) =>
    `a release policy of ${namespace} requires a health signal, so only canary analysis may advance a release; in an emergency, "config promote" and "config put" take --override`,
  emptyRelease: () => 'changes is empty: there is nothing to release',
  outsideNamespace: (document: string, namespace: string) =>
    `a release covers one namespace, but ${document} is not in ${namespace}`,
  dependentOutsideNamespace: (document: string, namespace: string) =>
    `a release covers one namespace, but ${document} uses this layer and is not in ${namespace}`,
  tooManyReleases: (namespace: string, max: number) =>
    `${namespace || 'the cluster'} has ${max} open releases, which is the limit: promote or abort some`,
  layerInRelease: (release: number, namespace: string, key: string) =>
    `the layer ${namespace}/${key} is in release ${release}: promote or abort the release`,
  newLayersInRelease: (document: string) => `a release cannot give ${document} new layers: set them first`,
  documentInRelease: (document: string, release: number) =>
    `${document} is in release ${release}: promote or abort the release, or publish with --replace`,
  dependentInRelease: (document: string, release: number) =>
    `${document} uses this document as a layer and is in release ${release}: promote or abort the release`,
  contentRolledBack: (document: string, version: number, cause: string) =>
    `${document}: this content was rolled back as version ${version} (${cause}): change it, or publish it anyway with --again`,
  deletionRolledBack: (document: string, version: number, cause: string) =>
    `${document}: this deletion was rolled back as version ${version} (${cause}): publish it anyway with --again`,
  alreadyPromoted: (release: number) =>
    `release ${release} was already promoted: use "quorate config rollback" to undo it`,
  alreadyAborted: (release: number) => `release ${release} was already aborted or rolled back`,
  releaseSuspended: (release: number) =>
    `release ${release} is suspended, because a canary has failed: wait for its retry, or use "quorate config resume" or "abort"`,
  releaseRunning: (release: number) => `release ${release} is neither paused nor suspended`,
  stepMismatch: (release: number, actual: number, expected: number) =>
    `release ${release} is at step ${actual}, not at ${expected}`,
  releaseNotFound: (namespace: string, release: number) => `${namespace} has no release ${release}`,
  releaseMoved: (release: number) => `release ${release} has moved since its consumers were counted`,

  // Explanations of canary analysis
  tooFewCanaries: () => 'the step had too few canaries',
  newCanaries: () => 'the step has selected new canaries',
  approvalNeeded: () => 'the step has passed and needs approval: "quorate config advance" gives it',
  inconclusive: (cause: string) =>
    `canary analysis is inconclusive: ${cause}; try again with "quorate config resume", or end the release with "quorate config abort"`,
  unverified: (cause: string, finding: string) => `unverified: ${cause}; ${finding}`,
  noCanaries: () => 'no consumer has the release',
  outage: (failing: number, consumers: number) =>
    `${failing} of ${consumers} consumers on the stable version are failing`,
  alreadyFailing: () => 'all canaries were already failing before the step',
  healthUnknown: () => "the canaries' health is not known yet",
  canariesRejected: (rejected: number, canaries: number) => `${rejected} of ${canaries} canaries rejected the release`,
  healthAgainstBaseline: (failing: number, canaries: number, before: number) =>
    `${failing} of ${canaries} canaries are failing, compared with ${before} before the step`,
  health: (failing: number, canaries: number, othersFailing: number, others: number, before: number) =>
    `${failing} of ${canaries} canaries are failing, compared with ${othersFailing} of ${others} consumers on the stable version${before > 0 ? `; ${before} of all these were already failing before the step` : ''}`,
  errorsWithoutControl: (errors: number, requests: number) =>
    `${errors} of ${requests} canary requests failed, with no stable consumer to compare`,
  tooFewRequests: (canary: number, control: number, isBaseline: boolean) =>
    `too few requests to compare: ${canary} canary, ${control} ${isBaseline ? 'before the step' : 'stable'}`,
  errorRates: (errors: number, requests: number, controlErrors: number, controlRequests: number, isBaseline: boolean) =>
    `${errors} of ${requests} canary requests failed, compared with ${controlErrors} of ${controlRequests} ${isBaseline ? 'before the step' : 'on the stable version'}`,

  // Proposals and reviews
  reviewRequired: (namespace: string, approvals: number) =>
    `${namespace} requires ${approvals} approval${approvals === 1 ? '' : 's'}: use "quorate config propose"`,
  layerNeedsReview: (document: string, layer: string, namespace: string, approvals: number, layerNamespace: string) =>
    `${document} uses the layer ${layer}: if ${namespace} requires ${approvals} approval${approvals === 1 ? '' : 's'}, ${layerNamespace} must require as many`,
  temporaryVersion: (proposal: number, document: string, isOpen: boolean) =>
    `proposal ${proposal} changed ${document} for a limited time: ${isOpen ? `end it with "quorate config withdraw ${proposal}"` : 'use "quorate config propose"'}`,
  reviewNeedsAuthentication: () => 'reviews require authentication: enable it with "quorate auth enable"',
  temporarySecret: (document: string) => `${document} cannot become a secret temporarily, because that is permanent`,
  alreadyTemporary: (document: string, proposal: number) =>
    `${document} has a temporary value already: end it first with "quorate config withdraw ${proposal}"`,
  anonymousProposer: () => 'log in to propose a change: a review requires a known author',
  tooManyProposals: (namespace: string, open: number) =>
    `${namespace} has ${open} open proposals, which is the limit: approve or withdraw some`,
  superseded: (proposal: number) => `proposal ${proposal} replaces it`,
  proposalConflict: (document: string, actual: number, expected: number) =>
    `${document} is now at version ${actual}, but the proposal is ${expected ? `based on version ${expected}` : 'for a new document'}`,
  proposalClosed: (proposal: number, state: string, cause: string) =>
    `proposal ${proposal} is closed: it is ${state}${cause && ` (${cause})`}`,
  contentNotKept: (namespace: string, key: string) => `the content for ${namespace}/${key} is not kept`,
  blockedByRelease: (namespace: string, key: string, release: string) => `${namespace}/${key} is in release ${release}`,
  authorDenied: (user: string) => `${user} may no longer publish it`,
  notReverted: (cause: string) => `the change was not reverted: ${cause}`,
  proposalNotFound: (proposal: number) => `proposal ${proposal} does not exist or is no longer kept`,
  withdrawn: (user: string, reason: string) => `withdrawn${user && ` by ${user}`}${reason && `: ${reason}`}`,
  tokenCannotApprove: () =>
    'only people approve: log in with a password, a certificate or single sign-on, not with a token',
  rejectedByReviewer: (user: string, reason: string) => `rejected by ${user}${reason && `: ${reason}`}`,
  anonymousProposal: () => 'the proposal is anonymous, so it cannot be reviewed',
  authorCannotApprove: (person: string, proposal: number) =>
    `${person} is an author of proposal ${proposal}: somebody else must approve it`,
  alreadyApproved: (person: string, proposal: number) => `${person} has approved proposal ${proposal} already`,
  expiredUnpublished: () => 'the proposal expired before it was published',
  temporaryExpired: () => 'the temporary change expired',
  revertOverdue: (cause: string) => `reverting the change is overdue: ${cause}`,
  revertBlocked: (proposal: number, cause: string) => `proposal ${proposal} cannot be undone yet: ${cause}`,
  proposalOutdated: (cause: string, proposal: number) =>
    `${cause}: "quorate config propose --renew ${proposal}" shows what differs`,

  // The removal of namespaces
  removalNotSupported: () => 'all members must be upgraded before a namespace can be removed',
  namespaceHasInstances: (namespace: string) => `cannot remove ${namespace}: it has instances`,
  namespaceHasRelease: (namespace: string, release: number) => `cannot remove ${namespace}: release ${release} is open`,
  namespaceHasDependent: (namespace: string, dependent: string) =>
    `cannot remove ${namespace}: its documents are layers of ${dependent}`,
  namespaceWritten: (namespace: string) =>
    `a document was published in ${namespace} during its removal; stop the writer and try again`,
  dataKeyRemoved: (namespace: string) => `the data key of ${namespace} was removed with the namespace; try again`,
};

export type Catalog = typeof catalog;

const advice: Readonly<Record<QuotaResource, string>> = {
  bytes: 'delete data or write less often, and wait for the history to be compacted',
  documents: 'delete documents',
  instances: 'deregister instances',
  leases: 'revoke leases',
  sessions: 'close sessions',
  proposals: 'withdraw proposals or have them approved',
  watches: 'cancel watches',
  connections: 'close connections',
  writesPerSecond: 'write less often',
};

function sizeText(bytes: number): string {
  const power = [3, 2, 1].find((each) => bytes >= 2 ** (10 * each)) ?? 0;
  return `${Math.round((10 * bytes) / 2 ** (10 * power)) / 10} ${['B', 'KiB', 'MiB', 'GiB'][power]}`;
}
