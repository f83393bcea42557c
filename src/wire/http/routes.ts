/**
 * The routes of `/api/v1`. The server's routing and validation, the OpenAPI document and the console's types all derive
 * from this table.
 */

import * as z from 'zod';
import { AuditEntry, grants, Role, Session, Token, User, WorkloadRule } from './access.js';
import { ChangeEntry, Degradation, ServiceTrend } from './change-log.js';
import { Cluster, ClusterCondition } from './cluster.js';
import {
  author,
  Bytes,
  commit,
  count,
  ifVersion,
  Merged,
  nextPageToken,
  Published,
  pageParams,
  readParams,
  revision,
  silent,
  time,
  Written,
  writeParams,
} from './common.js';
import { ComparedDocument, Copied, copying, layerMode } from './compare.js';
import { layering, NamespaceSettings, SchemaSummary, Source } from './config-rules.js';
import { Document, DocumentChange, DocumentSummary, FoundDocument } from './documents.js';
import { Host, HostedInstance } from './hosts.js';
import { Issuer, issuerSettings, issuerUrl, JwtTest } from './issuers.js';
import { ifRevision, KeyDetails, KeyValue } from './keys.js';
import { NamespaceContents } from './namespaces.js';
import { Change, Hit, Namespace } from './overview.js';
import { polling, Updates } from './processes.js';
import { Proposal, proposing } from './proposals.js';
import { Protection } from './protection.js';
import { Quota, QuotaAmounts, quotaName, Usage, unsetLimits, usageParams } from './quotas.js';
import {
  Freeze,
  forceParams,
  OpenRelease,
  Release,
  ReleaseCandidates,
  ReleasePolicies,
  ReleasePolicy,
  ReleasePreview,
  Rollout,
} from './releases.js';
import { SecretsStatus } from './secrets.js';
import {
  BalancedEndpoint,
  Check,
  Drain,
  Instance,
  InstanceDetails,
  RetryPolicy,
  Routing,
  registering,
  SelfPreservation,
  ServiceName,
  ServiceSummary,
  Settings,
  Status,
} from './services.js';
import { Subscribers, Uptake } from './subscribers.js';
import { UndoPlan, undoing } from './undo.js';
import { Webhook, WebhookDetails, WebhookTest, webhookSettings, webhookUrl } from './webhooks.js';

export interface Route {
  readonly summary: string;
  /** The query parameters of a GET, or the JSON body of any other method. */
  readonly input: z.ZodObject;
  /** The schema of a JSON response, or the media type of any other response. */
  readonly output: z.ZodType | string;
}

function route<Input extends z.ZodRawShape, Output extends Route['output']>(
  summary: string,
  input: Input,
  output: Output,
) {
  return { summary, input: z.strictObject(input), output };
}

const text = z.string().optional();
const flag = z.boolean().optional();
const wait = text.describe('Long polling: wait up to this long, such as `30s`, for a change from `If-None-Match`.');
const publishing = { ifVersion, comment: text, author, commit, ...forceParams, ...writeParams };
const lease = z.string().min(1).describe('The lease that the registration returned.');
const asOwner = lease.optional().describe("The instance's lease, if the request comes from the instance itself.");
const statusParams = {
  reason: text,
  lease: asOwner,
  author,
  force: flag.describe("Make the change even if fewer usable instances than the service's `minUsable` remain."),
  ...writeParams,
};
const hex = flag.describe('The key or prefix is hex-encoded.');

const releasing = {
  changes: z.array(DocumentChange),
  ...Rollout.partial().shape,
  comment: text,
  author,
  commit,
  ...forceParams,
  ...writeParams,
};

export const routes = {
  'GET /cluster': route('Get the status of all members; works without a quorum', {}, Cluster),
  'GET /conditions': route(
    'List the lasting states that an operator must know about, most severe first; works without a quorum',
    {},
    z.object({ conditions: z.array(ClusterCondition) }),
  ),
  'DELETE /evacuations/{namespace}/{pattern}': route(
    'End the evacuation of a pattern, such as `pay*`',
    { author, ...writeParams },
    z.object({ revision }),
  ),
  'POST /cluster/leader': route(
    'Transfer leadership',
    { to: text.describe('The new leader. Defaults to the most up-to-date member.') },
    z.object({ leader: z.string() }),
  ),

  'GET /namespaces': route('List namespaces', readParams, z.object({ revision, namespaces: z.array(Namespace) })),
  'GET /changes': route(
    'List the 20 most recently changed services and documents',
    readParams,
    z.object({ revision, changes: z.array(Change) }),
  ),
  'GET /change-log': route(
    'List the timeline, newest first',
    {
      sinceMs: time.optional(),
      untilMs: time.optional(),
      namespace: text,
      service: text.describe('Only this service and the documents that it reads. Requires `namespace`.'),
      key: text.describe('Only this document. Requires `namespace`.'),
      kind: text.describe('Only these kinds, separated by commas.'),
      author: text.describe('Only the entries whose `user`, `author` or `commitAuthor` is this name.'),
      afterId: count.optional().describe('Only the entries with a higher ID.'),
      group: text.describe('Only the entries of this group.'),
      maxPerGroup: z.uint32().optional().describe("Omit a group's entries beyond this many for each action in a page."),
      search: text.describe(
        'Only the entries that contain all of these words, in any case. A page can then be empty although more follow.',
      ),
      ...pageParams,
      ...readParams,
    },
    z.object({
      revision,
      changes: z.array(ChangeEntry),
      nextPageToken,
      silent,
      unknownService: z.boolean().describe('The cluster has no record of `service`.'),
      notCovered: z.array(z.string()).describe('The writes that have no entries, each with the place to look instead.'),
    }),
  ),
  'GET /change-log/{id}': route('Get an entry of the timeline', readParams, ChangeEntry),
  'GET /degradations': route(
    'List up to 20 degraded services, each with the changes that preceded it',
    { namespace: text, ...readParams },
    z.object({ revision, degradations: z.array(Degradation), silent }),
  ),
  'GET /search': route(
    'Search for up to 20 names that contain a string',
    { q: z.string().min(1).max(512), ...readParams },
    z.object({ hits: z.array(Hit), more: z.boolean().describe('There may be more matches.') }),
  ),
  'GET /search/contents': route(
    'Search the values of documents for a string; secrets, binary values and raw keys are never searched',
    {
      q: z.string().min(1).max(200),
      caseSensitive: flag,
      namespace: text,
      prefix: text.describe('Only keys that start with this. Requires `namespace`.'),
      ...pageParams,
      ...readParams,
    },
    z.object({
      documents: z.array(FoundDocument),
      searched: count.describe('The number of documents that this page searched.'),
      skipped: count.describe('The number of secrets and binary documents that this page passed over.'),
      nextPageToken: text.describe('Present if the search is incomplete. Pass it as `pageToken` to continue.'),
    }),
  ),
  'GET /events': route(
    'Stream changes as server-sent events',
    { after: revision.optional().describe('Resume after this revision. `Last-Event-ID` overrides it.') },
    'text/event-stream',
  ),

  'GET /services': route(
    'List summaries of the services that have instances or settings',
    { namespace: text, ...readParams },
    z.object({ revision, services: z.array(ServiceSummary) }),
  ),
  'GET /services/{namespace}/{service}': route(
    'Discover the endpoints of a service',
    {
      usable: flag,
      balanced: flag.describe("List the instances that get the caller's requests, with `share` and `standby`."),
      zone: text.describe("The caller's zone, with `balanced`."),
      wait,
      ...readParams,
    },
    ServiceName.extend({ instances: z.array(BalancedEndpoint.partial({ share: true, standby: true })) }),
  ),
  'GET /services/{namespace}/{service}/settings': route('Get the settings of a service', readParams, Settings),
  'PUT /services/{namespace}/{service}/settings': route(
    'Replace the settings of a service; omitted fields get their defaults, except `routing`, `minDrainMs` and `minUsable`, which are kept',
    {
      policy: text,
      guard: SelfPreservation.partial().optional(),
      checks: z.array(Check.partial().required({ kind: true })).optional(),
      routing: Routing.extend({ retry: RetryPolicy.partial() }).partial().optional(),
      minDrainMs: count.max(600_000).optional().describe('The minimum duration of a drain. 0 removes it.'),
      minUsable: count
        .max(10_000)
        .optional()
        .describe('The usable instances that operators must leave. 0 removes the minimum.'),
      force: flag.describe('Store changed health checks without trying them on the instances.'),
      override: text.describe('A reason to bypass a freeze. Requires `config override` on the namespace.'),
      comment: text,
      author,
      ifVersion,
      ...writeParams,
    },
    Published,
  ),
  'GET /services/{namespace}/{service}/trend': route(
    'Get the usable instances of a service over time, with its changes',
    { sinceMs: time.optional().describe('Default: an hour ago.'), ...readParams },
    ServiceTrend,
  ),
  'GET /services/{namespace}/{service}/instances': route(
    'List the instances of a service and whether they receive traffic',
    readParams,
    z.object({ revision, summary: ServiceSummary, instances: z.array(Instance) }),
  ),
  'GET /services/{namespace}/{service}/instances/{id}': route(
    'Get an instance with its lease, latest health checks and history',
    readParams,
    InstanceDetails,
  ),
  'PUT /services/{namespace}/{service}/instances/{id}': route(
    'Register an instance, or replace its registration',
    { ...registering, lease: asOwner.describe('Use this lease instead of a new one.'), ...writeParams },
    Written.extend({ lease: z.string(), ttlMs: count }),
  ),
  'POST /services/{namespace}/{service}/instances/{id}/renew': route(
    'Renew the lease of an instance; after status 404, register again',
    { lease },
    z.object({ ttlMs: count }),
  ),
  'DELETE /services/{namespace}/{service}/instances/{id}': route(
    'Deregister an instance',
    { lease: asOwner, ...writeParams },
    Written,
  ),
  'PUT /services/{namespace}/{service}/instances/{id}/status': route(
    'Put an instance into maintenance (DOWN), or end its maintenance or drain (UP); with `lease`, set its own status',
    { status: Status, ...statusParams },
    Written.extend({
      status: Status.optional().describe(
        'The effective status, which is worse if the instance itself reports a worse one.',
      ),
    }),
  ),
  'PUT /services/{namespace}/{service}/instances/{id}/weight': route(
    'Override the weight of an instance; the override survives new registrations',
    { weight: count.max(10_000).describe('1 to 10,000.'), reason: text, author, ...writeParams },
    Written,
  ),
  'DELETE /services/{namespace}/{service}/instances/{id}/weight': route(
    'Remove the weight override of an instance',
    { reason: text, author, ...writeParams },
    Written,
  ),
  'POST /services/{namespace}/{service}/instances/{id}/drain': route(
    'Drain an instance and wait for its subscribers to acknowledge',
    { waitMs: count.optional().describe('Maximum time to wait. Default: 30,000.'), ...statusParams },
    Drain,
  ),
  'GET /services/{namespace}/{service}/instances/{id}/drain': route(
    'Get the progress of a drain; waits up to half a second for it to finish',
    readParams,
    Drain,
  ),

  'POST /processes/{id}/poll': route(
    'Follow documents and services, and report what the process has applied, its request counts and its exit',
    polling,
    Updates,
  ),
  'POST /processes/{id}/wake': route(
    'End the open poll of a process, or else its next one, so that it can send another',
    {},
    z.object({ known: z.boolean().describe('False if this member does not serve the process.') }),
  ),

  'GET /hosts': route(
    'List up to 500 hosts, those that need attention first; a host is an address of instances or Consul nodes',
    {
      q: z.string().max(512).optional().describe('Words that the address, nodes, services or zones must contain.'),
      ...readParams,
    },
    z.object({
      revision,
      hosts: z.array(Host),
      count: count.describe('The number of matching hosts.'),
      attentionCount: count.describe('The number of those that need attention.'),
    }),
  ),
  'GET /host': route(
    'Get a host with up to 500 of its instances, the unhealthy ones first; an unknown host has none',
    { address: z.string().min(1), ...readParams },
    z.object({ revision, host: Host, instances: z.array(HostedInstance) }),
  ),

  'GET /namespaces/{namespace}/settings': route('Get the settings of a namespace', readParams, NamespaceSettings),
  'PUT /namespaces/{namespace}/settings': route(
    'Update the settings of a namespace; omitted fields are unchanged',
    { ...NamespaceSettings.partial().shape, ...writeParams },
    NamespaceSettings,
  ),
  'DELETE /namespaces/{namespace}': route(
    'Permanently remove a namespace and everything in it',
    { dryRun: flag, keepAccess: flag },
    Written.extend({
      ...NamespaceContents.shape,
      more: z.boolean().describe('The removal is not complete; repeat the request.'),
    }),
  ),
  'GET /policies/{namespace}': route('List the release policies of a namespace', readParams, ReleasePolicies),
  'PUT /policies/{namespace}/{pattern...}': route(
    'Create or replace a release policy',
    { ...ReleasePolicy.omit({ pattern: true }).partial().shape, ...writeParams },
    ReleasePolicies,
  ),
  'DELETE /policies/{namespace}/{pattern...}': route('Delete a release policy', writeParams, ReleasePolicies),
  'GET /freezes': route('List the frozen namespaces', readParams, z.object({ revision, freezes: z.array(Freeze) })),
  'PUT /freezes/{namespace}': route(
    'Freeze a namespace, or replace its freeze',
    {
      reason: z.string(),
      until: z.string().describe('The end: a timestamp, or a time from now such as `+2h`.'),
      author,
      ...writeParams,
    },
    ReleasePolicies,
  ),
  'DELETE /freezes/{namespace}': route('End the freeze of a namespace', writeParams, ReleasePolicies),
  'GET /schemas/{namespace}': route(
    'List the schemas of a namespace',
    { key: text.describe('List only the schemas that apply to this document.'), ...readParams },
    z.object({ schemas: z.array(SchemaSummary) }),
  ),
  'GET /schemas/{namespace}/{pattern...}': route(
    'Get a schema',
    readParams,
    SchemaSummary.extend({ text: z.string() }),
  ),
  'PUT /schemas/{namespace}/{pattern...}': route(
    'Set a schema',
    {
      text: z.string(),
      fromNowOn: flag.describe('Skip validation of existing documents.'),
      dryRun: flag,
      ...writeParams,
    },
    Written,
  ),
  'DELETE /schemas/{namespace}/{pattern...}': route('Delete a schema', writeParams, Written),
  'POST /check/{namespace}/{key...}': route(
    'Merge and validate a document without publishing it',
    { value: Bytes, contentType: text, ...layering },
    z.object({ merged: z.array(Merged) }),
  ),
  'GET /owner/{namespace}/{key...}': route(
    'Get the directory that manages a document with `quorate apply`',
    readParams,
    z.object({ directory: z.string().optional().describe('Absent if no directory owns the document.') }),
  ),
  'GET /source/{namespace}/{key...}': route(
    'Get the layers, own values and dependents of a document',
    { version: count.optional(), origins: flag.describe('Include the origin of each value.'), ...readParams },
    Source,
  ),

  'GET /config/{namespace}/{key...}': route(
    'Get the raw content of a document, optionally as a consumer that takes part in canary releases',
    {
      wait,
      consumer: text.describe("The consumer's name, or its identity as a JSON object."),
      rejected: text.describe('Why the consumer rejected the version in `If-None-Match`. Omit it if it was applied.'),
      using: text.describe('With `rejected`: the version or ETag that the consumer uses instead.'),
      ttl: text.describe('How long the consumer stays listed after this request ends. Default: `30s`.'),
      leaving: flag.describe("This is the consumer's last request."),
      ...readParams,
    },
    '*/*',
  ),
  'GET /documents': route(
    'List documents by name, without their values',
    { namespace: text, ...pageParams, ...readParams },
    z.object({ revision, documents: z.array(DocumentSummary), nextPageToken }),
  ),
  'GET /documents/{namespace}/{key...}': route(
    'Get a document',
    {
      version: count.optional().describe('Defaults to the latest version.'),
      reveal: flag.describe('Include the value of a secret. Requires the `config secrets` permission.'),
      ...readParams,
    },
    Document,
  ),
  'PUT /documents/{namespace}/{key...}': route(
    'Publish a document',
    {
      value: Bytes,
      contentType: text,
      ...layering,
      secret: flag.describe('Store the value encrypted. A secret stays a secret.'),
      ...publishing,
    },
    Published,
  ),
  'POST /documents/{namespace}': route(
    'Publish or delete several documents in one revision',
    { changes: z.array(DocumentChange), comment: text, author, commit, ...forceParams, ...writeParams },
    Written.extend({
      versions: z.array(count).readonly().describe('The new version of each document, in request order.'),
    }),
  ),
  'DELETE /documents/{namespace}/{key...}': route('Delete a document; its history is kept', publishing, Published),
  'GET /history/{namespace}/{key...}': route(
    'List the retained versions of a document, newest first',
    readParams,
    z.object({
      revision,
      versions: z.array(DocumentSummary),
      nextVersion: count.describe('The number of the next version. A restore or a purge skips numbers.'),
    }),
  ),
  'POST /forget/{namespace}/{key...}': route(
    'Permanently redact an older version, and the unused rollbacks and merges made from it',
    { version: count },
    Published.extend({
      copies: z
        .array(
          z.object({
            namespace: z.string(),
            key: z.string(),
            version: count.describe('0 for the content of an unpublished proposal.'),
            redacted: z.boolean().describe('Whether it was redacted too. Otherwise it remains.'),
            inUse: z.boolean().describe('Whether consumers receive it or a proposal needs it.'),
            proposal: count.describe('The open proposal that needs it, or 0.'),
          }),
        )
        .optional()
        .describe('At most 1,000 other places that held the value, starting with those that still do.'),
      unlistedCopies: count.optional(),
    }),
  ),
  'POST /purge/{namespace}': route(
    'Purge the history of deleted documents',
    {
      key: z.string().min(1).optional().describe('Only this document.'),
      prefix: text.describe('Only the documents whose keys start with this.'),
      olderThanMs: count.optional().describe('Only documents that were deleted at least this long ago.'),
      dryRun: flag,
    },
    Written.extend({
      documents: count,
      versions: count,
      more: z.boolean().describe('More remains to be purged; repeat the request.'),
    }),
  ),
  'POST /rollback/{namespace}/{key...}': route(
    'Roll back a document by republishing an older version',
    { toVersion: count, ...publishing },
    Published.extend({ directory: text.describe('The directory that manages the document with `quorate apply`.') }),
  ),
  'POST /change-log/{id}/undo': route(
    'Undo an entry of the timeline',
    { whole: flag.describe("Also undo the other entries of the entry's group."), ...undoing },
    UndoPlan,
  ),
  'POST /undo/{namespace}': route(
    'Roll back a document, a prefix or a namespace to a time, or a document to its previous version',
    {
      key: z.string().min(1).optional().describe('Only this document.'),
      prefix: text.describe('Only the documents whose keys start with this.'),
      to: z
        .string()
        .min(1)
        .optional()
        .describe('A timestamp, or a duration before now such as `30m`. Required without `key`.'),
      toVersion: z.int().min(1).optional().describe('With `key`: the version to return to.'),
      ifVersion,
      whole: z.boolean().optional().describe('Also undo the rest of each change that this rolls back.'),
      ...undoing,
    },
    UndoPlan,
  ),

  'GET /compare/{source}/{target}': route(
    'List the documents that differ between two namespaces',
    { prefix: text.describe('Only keys that start with this.'), layers: layerMode, ...pageParams, ...readParams },
    z.object({
      revision,
      documents: z.array(ComparedDocument),
      identical: count.describe('The number of identical documents that this page passed over.'),
      restricted: z.boolean().describe('Only the keys that the caller may read in both namespaces are compared.'),
      nextPageToken,
    }),
  ),
  'POST /copy/{source}/{target}': route(
    'Copy documents to another namespace as one publication, canary release or proposal',
    { ...copying, comment: text, author, commit, ...writeParams },
    Copied,
  ),

  'GET /protection': route(
    'List each service with its documents, their release policies, its health signals and the next step to improve them',
    { namespace: text.describe("Only this namespace's documents and services.") },
    Protection,
  ),
  'GET /releases': route(
    'List the canary releases in progress in all namespaces, newest first',
    readParams,
    z.object({ revision, releases: z.array(OpenRelease) }),
  ),
  'GET /releases/{namespace}': route(
    'List the canary releases of a namespace, newest first',
    {
      key: text.describe('Only releases of this document.'),
      open: flag.describe('Only releases in progress.'),
      limit: z.int().min(1).max(100).optional(),
      beforeId: count.optional(),
      ...readParams,
    },
    z.object({
      revision,
      releases: z.array(Release),
      nextBeforeId: count.optional().describe('Absent on the last page.'),
    }),
  ),
  'POST /releases/{namespace}': route(
    'Start a canary release',
    releasing,
    z.object({ release: Release, chosen: count, of: count, silent }),
  ),
  'POST /releases/{namespace}/preview': route(
    'Preview which consumers each step of a release would include',
    {
      ...releasing,
      skipChecks: z.boolean().optional().describe('Do not check whether the changes would be accepted.'),
    },
    ReleasePreview,
  ),
  'POST /releases/{namespace}/candidates': route(
    'List the connected consumers that a release of these documents could select, with their labels',
    {
      keys: z.array(z.string()).readonly(),
      q: z.string().max(512).optional().describe('Only consumers, services and label values that contain these words.'),
    },
    ReleaseCandidates,
  ),
  'GET /releases/{namespace}/{id}': route('Get a release with its latest analysis result', readParams, Release),
  'POST /releases/{namespace}/{id}/move': route(
    'Advance (NEXT), promote (FINISH), abort (BACK), pause (HOLD) or RESUME a release',
    {
      move: z.enum(['NEXT', 'FINISH', 'BACK', 'HOLD', 'RESUME']),
      ifStep: z.int32().optional(),
      override: text.describe('The reason for bypassing a release policy that requires a health signal.'),
      comment: text,
      author,
      ...writeParams,
    },
    Release,
  ),

  'GET /proposals': route(
    'List the proposals that are waiting for approval or a scheduled time, newest first',
    { namespace: text, all: flag.describe('Include proposals that have ended.'), ...pageParams, ...readParams },
    z.object({ revision, proposals: z.array(Proposal), nextPageToken: text.describe('Absent on the last page.') }),
  ),
  'POST /proposals': route(
    'Propose changes',
    { ...proposing, comment: text, author, commit, ...writeParams },
    Proposal,
  ),
  'GET /proposals/{id}': route(
    'Get a proposal with its contents',
    { reveal: flag.describe('Include the values of secrets.'), ...readParams },
    Proposal,
  ),
  'POST /proposals/{id}/approve': route('Approve a proposal', writeParams, Proposal),
  'POST /proposals/{id}/reject': route(
    'Reject a proposal as a reviewer',
    { reason: text, author, ...writeParams },
    Proposal,
  ),
  'POST /proposals/{id}/resume': route('Resume a scheduled change that a restore has held', writeParams, Proposal),
  'POST /proposals/{id}/withdraw': route(
    'Withdraw a proposal, or revert a temporary change now',
    statusParams,
    Proposal,
  ),

  'GET /subscribers/services': route(
    'Count the subscribers of each service, including services without instances',
    {},
    z.object({ services: z.array(ServiceName.extend({ subscribers: count })), silent }),
  ),
  'GET /subscribers/services/{namespace}/{service}': route(
    'List the subscribers of a service across all members',
    {},
    Subscribers,
  ),
  'GET /subscribers/documents/{namespace}/{key...}': route(
    'List the subscribers of a document across all members',
    {},
    Subscribers,
  ),
  'GET /consumers/{namespace}/{key...}': route(
    'Get the adoption of a document: how many consumers have each version',
    {
      waitMs: count
        .optional()
        .describe('Wait up to this long until every consumer has applied or rejected its version.'),
    },
    Uptake,
  ),

  'GET /keys': route(
    'List keys with truncated values',
    {
      prefix: text,
      hex,
      leased: flag.describe('Only keys with a lease (true) or without one (false).'),
      folders: flag.describe('Group the keys that have another `/` after the prefix into `folders`.'),
      internal: flag.describe('If false, omit the records under `/quorate/`. Default: true.'),
      ...pageParams,
      ...readParams,
    },
    z.object({
      revision,
      keys: z.array(KeyValue),
      folders: z.array(z.string()).optional().describe('With `folders`: their prefixes, which end in `/`.'),
      count: count
        .optional()
        .describe('The total across all pages. Present on the first page, unless there are too many to count.'),
      folderCount: count.optional().describe('With `folders`: their total, like `count`, which omits their keys.'),
      nextPageToken,
    }),
  ),
  'GET /key': route(
    'Get a key with its lease, earlier values and writers',
    { key: z.string().min(1), hex, ...readParams },
    KeyDetails,
  ),
  'PUT /key': route(
    'Create a key or replace its value, keeping its lease, Consul flags and lock, and znode metadata',
    { key: z.string().min(1), hex, value: Bytes, ifRevision, ...writeParams },
    Written,
  ),
  'DELETE /key': route('Delete a key', { key: z.string().min(1), hex, ifRevision, ...writeParams }, Written),
  'DELETE /keys': route(
    'Delete the keys with a prefix, up to 10,000 at a time',
    { prefix: z.string().min(1), hex, dryRun: flag.describe('Count the keys instead.'), ...writeParams },
    Written.extend({ deleted: count, more: z.boolean().describe('Keys remain; repeat the request with a new ID.') }),
  ),

  'GET /session': route('Get the identity and permissions of the caller; needs no login', {}, Session),
  'POST /session': route(
    'Log in and set the session cookie',
    { user: z.string(), password: z.string() },
    z.object({ expiresAtMs: time }),
  ),
  'POST /session/sso': route(
    'Start a single sign-on; needs no login',
    { issuer: text, redirectUri: z.string().min(1).describe("The URL of the console's `/login` page.") },
    z.object({
      url: z.string().describe('The page on which the person logs in.'),
      flow: z.string().describe("The login's encrypted state."),
    }),
  ),
  'POST /session/sso/finish': route(
    'Finish a single sign-on and set the session cookie',
    { flow: z.string(), callback: z.string().describe('The query string with which the browser returned.') },
    z.object({ expiresAtMs: time }),
  ),
  'DELETE /session': route(
    'Log out: end the session and clear its cookie',
    {},
    z.object({
      pending: flag.describe(
        'Other members still accept the session. This member keeps trying to replicate the logout, until it restarts.',
      ),
    }),
  ),
  'GET /users': route('List users', { pageToken: text }, z.object({ users: z.array(User), nextPageToken })),
  'POST /users': route(
    'Add a user',
    { user: z.string(), password: text, roles: z.array(z.string()).optional(), ...writeParams },
    Written,
  ),
  'DELETE /users/{user}': route('Delete a user', writeParams, Written),
  'PUT /users/{user}/password': route(
    'Set a password and end the sessions of that user',
    { password: z.string(), ...writeParams },
    Written,
  ),
  'PUT /users/{user}/roles/{role}': route('Assign a role to a user', writeParams, Written),
  'DELETE /users/{user}/roles/{role}': route('Remove a role from a user', writeParams, Written),
  'GET /roles': route('List roles', { pageToken: text }, z.object({ roles: z.array(Role), nextPageToken })),
  'POST /roles': route('Add a role', { role: z.string(), grants: grants.optional(), ...writeParams }, Written),
  'DELETE /roles/{role}': route('Delete a role and remove it from all users', writeParams, Written),
  'POST /roles/{role}/grants': route('Add grants to a role', { grants: grants.min(1), ...writeParams }, Written),
  'DELETE /roles/{role}/grants': route('Revoke grants from a role', { grants: grants.min(1), ...writeParams }, Written),
  'GET /tokens': route(
    'List all tokens for an administrator, and their own for other users',
    { user: text.describe("Only this user's tokens."), pageToken: text },
    z.object({ tokens: z.array(Token), nextPageToken }),
  ),
  'POST /tokens': route(
    'Create a token and return its secret, which cannot be read again',
    {
      user: text.describe('Defaults to the caller.'),
      name: z.string(),
      grants: grants
        .optional()
        .describe("Defaults to the user's access to documents, services, keys, sessions and metrics."),
      ttlMs: z.int().min(1).optional().describe('The lifetime. Default: 90 days.'),
      secrets: z.boolean().optional().describe('Also lets the token read the secrets that its user may read.'),
      secret: text.describe(
        '`qt_` and 32 random bytes in base64url. Generated if omitted. Send it to make retries safe.',
      ),
      ...writeParams,
    },
    Written.extend({ token: Token, secret: z.string() }),
  ),
  'DELETE /tokens/{user}/{name}': route('Revoke a token or a workload rule', writeParams, Written),
  'POST /rules': route(
    'Create a workload rule: a token without a secret, which JWTs with matching claims act as',
    {
      user: z.string(),
      name: z.string(),
      ...WorkloadRule.shape,
      grants: grants.optional().describe('The default is that of a token.'),
      ttlMs: z.int().min(1).optional().describe('The lifetime. Default: no expiry.'),
      secrets: z.boolean().optional().describe('Also allows reading the secrets that the user may read.'),
      replace: flag.describe("Replaces the user's rule of the same name."),
      ...writeParams,
    },
    Written,
  ),
  'GET /issuers': route('List the OpenID Connect issuers', readParams, z.object({ issuers: z.array(Issuer) })),
  'POST /issuers': route(
    'Add an issuer',
    { name: z.string(), url: issuerUrl, ...issuerSettings, ...writeParams },
    Issuer,
  ),
  'GET /issuers/{name}': route('Get an issuer', readParams, Issuer),
  'PUT /issuers/{name}': route('Change some settings of an issuer', { ...issuerSettings, ...writeParams }, Issuer),
  'DELETE /issuers/{name}': route('Remove an issuer and its rules', writeParams, z.object({})),
  'POST /issuers/{name}/test': route(
    "Refresh an issuer's keys, and optionally test a JWT",
    { jwt: text },
    z.object({ issuer: Issuer, jwt: JwtTest.optional() }),
  ),
  'GET /secrets': route('List the master keys that the members have and need', {}, SecretsStatus),
  'GET /usage': route('Report what each namespace, key prefix and user uses', { ...usageParams, ...readParams }, Usage),
  'GET /quotas': route('List the quotas with their usage', readParams, z.object({ quotas: z.array(Quota) })),
  'PUT /quotas/{scope}': route(
    'Change some limits of a quota',
    { name: quotaName, limits: QuotaAmounts.optional(), unset: unsetLimits, ...writeParams },
    Quota,
  ),
  'DELETE /quotas/{scope}': route('Remove a quota', { name: quotaName, ...writeParams }, Quota),
  'GET /webhooks': route('List the webhooks and their backlogs', readParams, z.object({ webhooks: z.array(Webhook) })),
  'POST /webhooks': route(
    'Create a webhook',
    { name: z.string(), url: webhookUrl, ...webhookSettings, ...writeParams },
    WebhookDetails,
  ),
  'GET /webhooks/{name}': route(
    'Get a webhook',
    { reveal: flag.describe('Include the URL and the signing secret. This is audited.'), ...readParams },
    WebhookDetails,
  ),
  'PUT /webhooks/{name}': route(
    'Change some settings of a webhook, and retry a failed delivery at once',
    { url: webhookUrl.optional(), ...webhookSettings, rotateSecret: flag, paused: flag, ...writeParams },
    WebhookDetails,
  ),
  'DELETE /webhooks/{name}': route('Delete a webhook and its backlog', writeParams, z.object({})),
  'POST /webhooks/{name}/skip': route(
    'Drop the oldest undelivered event of a webhook',
    { all: flag.describe('Drop the whole backlog.'), ...writeParams },
    WebhookDetails,
  ),
  'POST /webhooks/{name}/test': route('Send a test message to a webhook', {}, WebhookTest),
  'GET /audit': route(
    'Read the audit log of all members, newest first',
    {
      who: text,
      what: text.describe('A name, or a prefix followed by `*`.'),
      tokenName: text.describe('The name of the token or workload rule that the caller presented.'),
      sinceMs: time.optional(),
      refused: flag,
      logins: flag.describe('Include successful logins.'),
      ...pageParams,
    },
    z.object({
      entries: z.array(AuditEntry),
      recording: z.boolean(),
      silent,
      nextPageToken,
      removedMembers: z
        .array(z.string())
        .optional()
        .describe('Removed members, whose entries are missing. Only on the first page.'),
    }),
  ),

  'GET /openapi.json': route('Get this API as an OpenAPI 3.1 document; needs no login', {}, z.looseObject({})),
} satisfies Record<string, Route>;

/** The HTTP method and the path below `/api/v1`. */
export type RouteName = keyof typeof routes;

type NamesIn<Path> = Path extends `${string}{${infer Name}}${infer Rest}`
  ? (Name extends `${infer Bare}...` ? Bare : Name) | NamesIn<Rest>
  : never;

/** The path parameters, combined with the query or body. */
export type Input<Name extends RouteName> = Record<NamesIn<Name>, string> &
  Fields<(typeof routes)[Name]['input']['shape']>;
type Fields<Shape extends z.ZodRawShape> = keyof Shape extends never ? unknown : z.infer<z.ZodObject<Shape>>;

export type Output<Name extends RouteName> = z.infer<(typeof routes)[Name]['output']>;

export const routeNames = Object.keys(routes) as RouteName[];

export function partsOf(name: RouteName) {
  const [method, path] = name.split(' ');
  return { method: method as 'GET' | 'PUT' | 'POST' | 'DELETE', path: `/api/v1${path}` };
}
