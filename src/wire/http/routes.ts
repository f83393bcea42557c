/** The routes of `/api/v1`. The server's routing and validation, the OpenAPI file and the console's types are all made from this table. */

import * as z from 'zod';
import { AuditEntry, Role, Session, User } from './access.js';
import { Cluster } from './cluster.js';
import {
  author,
  Bytes,
  count,
  ifVersion,
  Merged,
  nextPageToken,
  Published,
  paging,
  reading,
  revision,
  silent,
  time,
  Written,
  writing,
} from './common.js';
import { layering, NamespaceSettings, SchemaSummary, Source } from './config-rules.js';
import { Document, DocumentChange, DocumentSummary } from './documents.js';
import { KeyDetails, KeyValue } from './keys.js';
import { Change, Hit, Namespace } from './overview.js';
import { Proposal, proposing } from './proposals.js';
import { insisting, OpenRelease, Release, ReleasePreview, Rollout } from './releases.js';
import { SecretsStatus } from './secrets.js';
import {
  Check,
  Drain,
  Endpoint,
  Guard,
  Instance,
  InstanceDetails,
  ServiceName,
  ServiceSummary,
  Settings,
  Status,
} from './services.js';
import { Subscribers, Uptake } from './subscribers.js';

export interface Route {
  readonly summary: string;
  /** The query of a GET; of other methods the JSON body. */
  readonly input: z.ZodObject;
  /** JSON, or the media type of something else. */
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
const wait = text.describe('Wait so long for something else than `If-None-Match` names, such as `30s`.');
const publishing = { ifVersion, comment: text, author, ...insisting, ...writing };
const marking = { reason: text, author, ...writing };
const hex = flag.describe('The key or prefix is given as hex.');

const releasing = {
  changes: z.array(DocumentChange),
  ...Rollout.partial().shape,
  comment: text,
  author,
  ...insisting,
  ...writing,
};

export const routes = {
  'GET /cluster': route('The state of all members; needs no majority', {}, Cluster),
  'POST /cluster/leader': route(
    'Hand leadership over',
    { to: text.describe('By default the member that is most up to date.') },
    z.object({ leader: z.string() }),
  ),

  'GET /namespaces': route('The namespaces', reading, z.object({ revision, namespaces: z.array(Namespace) })),
  'GET /changes': route(
    'The 20 services and documents that changed last',
    reading,
    z.object({ revision, changes: z.array(Change) }),
  ),
  'GET /search': route(
    'Up to 20 names that contain a text',
    { q: z.string().min(1).max(512), ...reading },
    z.object({ hits: z.array(Hit), more: z.boolean().describe('There may be others.') }),
  ),
  'GET /events': route(
    'Changes as server-sent events',
    { after: revision.optional().describe('Resume after this revision. `Last-Event-ID` overrides it.') },
    'text/event-stream',
  ),

  'GET /services': route(
    'Services that have instances or settings, summed up',
    { namespace: text, ...reading },
    z.object({ revision, services: z.array(ServiceSummary) }),
  ),
  'GET /services/{namespace}/{service}': route(
    'Where to call a service',
    { usable: flag, wait, ...reading },
    ServiceName.extend({ instances: z.array(Endpoint.extend({ usable: z.boolean() })) }),
  ),
  'GET /services/{namespace}/{service}/settings': route('The settings of a service', reading, Settings),
  'PUT /services/{namespace}/{service}/settings': route(
    'Replace the settings; what is left out gets its default',
    {
      policy: text,
      guard: Guard.partial().optional(),
      checks: z.array(Check.partial().required({ kind: true })).optional(),
      ifVersion,
      ...writing,
    },
    Published,
  ),
  'GET /services/{namespace}/{service}/instances': route(
    'The instances of a service, and whether they get calls',
    reading,
    z.object({ revision, summary: ServiceSummary, instances: z.array(Instance) }),
  ),
  'GET /services/{namespace}/{service}/instances/{id}': route(
    'An instance with its lease, last checks and history',
    reading,
    InstanceDetails,
  ),
  'DELETE /services/{namespace}/{service}/instances/{id}': route('Deregister an instance', writing, Written),
  'PUT /services/{namespace}/{service}/instances/{id}/status': route(
    'Take an instance out of service (DOWN), or put it back and end a drain (UP)',
    { status: Status, ...marking },
    Written.extend({ status: Status.optional().describe('What counts now: the instance itself may say worse.') }),
  ),
  'POST /services/{namespace}/{service}/instances/{id}/drain': route(
    'Drain an instance, and wait for its subscribers',
    { waitMs: count.optional().describe('At most so long; 30,000 by default.'), ...marking },
    Drain,
  ),
  'GET /services/{namespace}/{service}/instances/{id}/drain': route(
    'How far a drain is; waits up to half a second for it',
    reading,
    Drain,
  ),

  'GET /namespaces/{namespace}/settings': route('The settings of a namespace', reading, NamespaceSettings),
  'PUT /namespaces/{namespace}/settings': route(
    'Change them; what is left out stays',
    { ...NamespaceSettings.partial().shape, ...writing },
    NamespaceSettings,
  ),
  'GET /schemas/{namespace}': route(
    'The schemas of a namespace',
    { key: text.describe('Only those that cover this document.'), ...reading },
    z.object({ schemas: z.array(SchemaSummary) }),
  ),
  'GET /schemas/{namespace}/{pattern...}': route('A schema', reading, SchemaSummary.extend({ text: z.string() })),
  'PUT /schemas/{namespace}/{pattern...}': route(
    'Set a schema',
    {
      text: z.string(),
      fromNowOn: flag.describe('Do not check the documents that are there.'),
      dryRun: flag,
      ...writing,
    },
    Written,
  ),
  'DELETE /schemas/{namespace}/{pattern...}': route('Delete a schema', writing, Written),
  'POST /check/{namespace}/{key...}': route(
    'Merge and check a document, and publish nothing',
    { value: Bytes, contentType: text, ...layering },
    z.object({ merged: z.array(Merged) }),
  ),
  'GET /source/{namespace}/{key...}': route(
    'The layers and own part of a document, and what builds on it',
    { version: count.optional(), origins: flag.describe('Also where each value came from.'), ...reading },
    Source,
  ),

  'GET /config/{namespace}/{key...}': route('The bytes of a document', { wait, ...reading }, '*/*'),
  'GET /documents': route(
    'Documents without their values, by name',
    { namespace: text, ...paging, ...reading },
    z.object({ revision, documents: z.array(DocumentSummary), nextPageToken }),
  ),
  'GET /documents/{namespace}/{key...}': route(
    'A document',
    {
      version: count.optional().describe('By default the newest.'),
      reveal: flag.describe('Also the value of a secret, with the grant `config secrets`.'),
      ...reading,
    },
    Document,
  ),
  'PUT /documents/{namespace}/{key...}': route(
    'Publish a document',
    {
      value: Bytes,
      contentType: text,
      ...layering,
      secret: flag.describe('Keep it sealed. A secret stays one.'),
      ...publishing,
    },
    Published,
  ),
  'DELETE /documents/{namespace}/{key...}': route('Delete a document; its history stays', publishing, Published),
  'GET /history/{namespace}/{key...}': route(
    'The kept versions of a document, newest first',
    reading,
    z.object({ revision, versions: z.array(DocumentSummary) }),
  ),
  'POST /forget/{namespace}/{key...}': route('Empty an older version for good', { version: count }, Published),
  'POST /purge/{namespace}': route(
    'Remove the history of deleted documents',
    {
      key: z.string().min(1).optional().describe('Only this document.'),
      prefix: text.describe('Only the documents whose keys start with this.'),
      olderThanMs: count.optional().describe('Only documents that were deleted at least this long ago.'),
      dryRun: flag,
    },
    Written.extend({ documents: count, versions: count, more: z.boolean().describe('Repeat the request.') }),
  ),
  'POST /rollback/{namespace}/{key...}': route(
    'Publish an older version again',
    { toVersion: count, ...publishing },
    Published,
  ),

  'GET /releases': route(
    'The releases of all namespaces that have not ended, newest first',
    reading,
    z.object({ revision, releases: z.array(OpenRelease) }),
  ),
  'GET /releases/{namespace}': route(
    'Releases, newest first',
    {
      key: text.describe('Only those of this document.'),
      open: flag.describe('Only those that have not ended.'),
      limit: z.int().min(1).max(100).optional(),
      beforeId: count.optional(),
      ...reading,
    },
    z.object({
      revision,
      releases: z.array(Release),
      nextBeforeId: count.optional().describe('Absent on the last page.'),
    }),
  ),
  'POST /releases/{namespace}': route(
    'Give changes to some consumers first',
    releasing,
    z.object({ release: Release, chosen: count, of: count, silent }),
  ),
  'POST /releases/{namespace}/preview': route(
    'List who would get each step of a release',
    {
      ...releasing,
      skipChecks: z.boolean().optional().describe('Do not check whether the changes would be accepted.'),
    },
    ReleasePreview,
  ),
  'GET /releases/{namespace}/{id}': route('A release with the last judgement of its guard', reading, Release),
  'POST /releases/{namespace}/{id}/move': route(
    'Take a release on or back',
    {
      move: z.enum(['NEXT', 'FINISH', 'BACK', 'HOLD']),
      ifStep: z.int32().optional(),
      comment: text,
      author,
      ...writing,
    },
    Release,
  ),

  'GET /proposals': route(
    'Changes that wait for approvals or a time, newest first',
    { namespace: text, all: flag.describe('Also those that have ended.'), ...paging, ...reading },
    z.object({ revision, proposals: z.array(Proposal), nextPageToken: text.describe('Absent on the last page.') }),
  ),
  'POST /proposals': route('Propose changes', { ...proposing, comment: text, author, ...writing }, Proposal),
  'GET /proposals/{id}': route(
    'A proposal with its contents',
    { reveal: flag.describe('Also the values of secrets.'), ...reading },
    Proposal,
  ),
  'POST /proposals/{id}/approve': route('Approve a proposal', writing, Proposal),
  'POST /proposals/{id}/withdraw': route('Drop a proposal, or undo a temporary one now', marking, Proposal),

  'GET /subscribers/services': route(
    'How many subscribers each service has, also one without instances',
    {},
    z.object({ services: z.array(ServiceName.extend({ subscribers: count })), silent }),
  ),
  'GET /subscribers/services/{namespace}/{service}': route('Who follows a service, on all members', {}, Subscribers),
  'GET /subscribers/documents/{namespace}/{key...}': route('Who follows a document, on all members', {}, Subscribers),
  'GET /consumers/{namespace}/{key...}': route(
    'How many have which version of a document',
    { waitMs: count.optional().describe('Wait so long at most until each has what it should, or has refused it.') },
    Uptake,
  ),

  'GET /keys': route(
    'Keys with the beginning of their values',
    { prefix: text, hex, leased: flag.describe('Only those with, or without, a lease.'), ...paging, ...reading },
    z.object({
      revision,
      keys: z.array(KeyValue),
      count: count.optional().describe('Of all pages; on the first, unless there are too many to count.'),
      nextPageToken,
    }),
  ),
  'GET /key': route(
    'A key with its lease, earlier values and writers',
    { key: z.string().min(1), hex, ...reading },
    KeyDetails,
  ),

  'GET /session': route('Who the caller is, and what they may do; for everybody', {}, Session),
  'POST /session': route(
    'Log in: sets the cookie',
    { user: z.string(), password: z.string() },
    z.object({ expiresAtMs: time }),
  ),
  'DELETE /session': route('Log out: removes the cookie', {}, z.object({})),
  'GET /users': route('The users', { pageToken: text }, z.object({ users: z.array(User), nextPageToken })),
  'POST /users': route(
    'Add a user',
    { user: z.string(), password: text, roles: z.array(z.string()).optional(), ...writing },
    Written,
  ),
  'DELETE /users/{user}': route('Delete a user', writing, Written),
  'PUT /users/{user}/password': route(
    'Set a password, which ends the sessions of its user',
    { password: z.string(), ...writing },
    Written,
  ),
  'PUT /users/{user}/roles/{role}': route('Give a user a role', writing, Written),
  'DELETE /users/{user}/roles/{role}': route('Take a role from a user', writing, Written),
  'GET /roles': route('The roles', { pageToken: text }, z.object({ roles: z.array(Role), nextPageToken })),
  'GET /secrets': route('Which master keys the members have, and which are needed', {}, SecretsStatus),
  'GET /audit': route(
    'The audit of all members, newest first',
    {
      who: text,
      what: text.describe('A name, or a prefix and `*`.'),
      sinceMs: time.optional(),
      refused: flag,
      logins: flag.describe('Also logins that succeeded.'),
      ...paging,
    },
    z.object({ entries: z.array(AuditEntry), recording: z.boolean(), silent, nextPageToken }),
  ),

  'GET /openapi.json': route('This API as OpenAPI 3.1; for everybody', {}, z.looseObject({})),
} satisfies Record<string, Route>;

/** Method, and path below `/api/v1`. */
export type RouteName = keyof typeof routes;

type NamesIn<Path> = Path extends `${string}{${infer Name}}${infer Rest}`
  ? (Name extends `${infer Bare}...` ? Bare : Name) | NamesIn<Rest>
  : never;

/** What the path says, together with the query or body. */
export type Input<Name extends RouteName> = Record<NamesIn<Name>, string> &
  Fields<(typeof routes)[Name]['input']['shape']>;
type Fields<Shape extends z.ZodRawShape> = keyof Shape extends never ? unknown : z.infer<z.ZodObject<Shape>>;

export type Output<Name extends RouteName> = z.infer<(typeof routes)[Name]['output']>;

export const routeNames = Object.keys(routes) as RouteName[];

export function partsOf(name: RouteName) {
  const [method, path] = name.split(' ');
  return { method: method as 'GET' | 'PUT' | 'POST' | 'DELETE', path: `/api/v1${path}` };
}
