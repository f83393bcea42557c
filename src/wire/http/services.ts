import * as z from 'zod';
import { count, revision, silent, time } from './common.js';

export const Status = z.enum(['UP', 'DRAINING', 'DOWN', 'STARTING']);
export const Health = z.enum(['PASSING', 'FAILING', 'SUSPECT', 'UNCHECKED']);

export const InstanceState = z
  .enum(['usable', 'failing', 'suspect', 'unchecked', 'starting', 'draining', 'outOfService', 'down', 'replaced'])
  .meta({
    id: 'InstanceState',
    description:
      '`outOfService`: an operator says DOWN. `down`: it says so itself. `replaced`: a newer one has its address.',
  });
export type InstanceState = z.infer<typeof InstanceState>;

export const ServiceName = z.object({ namespace: z.string(), service: z.string() });
export type ServiceName = z.infer<typeof ServiceName>;

export const ServiceSummary = ServiceName.extend({
  revision: revision.describe('Of its last change.'),
  instances: count,
  called: count.describe('Instances that get calls.'),
  states: z.partialRecord(InstanceState, count),
  failOpen: z.boolean().describe('Fewer than half of the UP instances pass, so callers use all that are UP.'),
  versions: z.array(z.string()).describe('At most 10, as the zones.'),
  zones: z.array(z.string()),
  changedAtMs: time.optional(),
  problem: z
    .object({ id: z.string(), reason: z.string(), sinceMs: time })
    .optional()
    .describe('The instance that has been failing or suspect for longest.'),
}).meta({ id: 'ServiceSummary' });
export type ServiceSummary = z.infer<typeof ServiceSummary>;

/** What has 32 bits in the native API. */
const small = count.max(2 ** 32 - 1);

export const Check = z
  .strictObject({
    kind: z.enum(['http', 'grpc', 'tcp']),
    path: z.string().optional().describe('Of `http`.'),
    service: z.string().optional().describe('Of `grpc`.'),
    tls: z.boolean().optional(),
    verifyTls: z.boolean().optional().describe('Verify the certificate. Needs `tls`.'),
    serverName: z.string().optional().describe('For SNI and verification. Needs `tls`.'),
    method: z.string().optional().describe('For `http`. Default: GET.'),
    headers: z.record(z.string(), z.string()).optional().describe('For `http`. Values may be shown as `[hidden]`.'),
    body: z.string().optional().describe('For `http`. May be shown as `[hidden]`.'),
    followRedirects: z.boolean().optional().describe('For `http`.'),
    port: small.describe("0: the instance's."),
    intervalMs: count,
    timeoutMs: count,
    rise: small,
    fall: small,
  })
  .meta({ id: 'Check' });
export type Check = z.infer<typeof Check>;

export const Guard = z.strictObject({
  off: z.boolean(),
  percent: small,
  atLeast: small,
  windowMs: count,
  holdMs: count,
});

export const Settings = z
  .object({ version: count.describe('0: never set.'), policy: z.string(), guard: Guard, checks: z.array(Check) })
  .meta({ id: 'Settings' });
export type Settings = z.infer<typeof Settings>;

export const Endpoint = z.object({
  id: z.string(),
  address: z.string(),
  port: count,
  ports: z.record(z.string(), count),
  weight: count,
  zone: z.string(),
  version: z.string(),
  metadata: z.record(z.string(), z.string()),
  status: Status,
  health: Health,
});

export const Instance = Endpoint.extend({
  revision,
  state: InstanceState,
  called: z.boolean().describe('It gets calls; see `failOpen` of its service.'),
  reason: z.string().describe('Of its state; may be empty.'),
  sinceMs: time.describe('Of its state.'),
  replacedBy: z.string().optional(),
  registeredAtMs: time,
  healthReason: z.string(),
  healthChangedAtMs: time,
  statusReason: z.string(),
  statusChangedAtMs: time,
  mark: z
    .object({ status: Status, reason: z.string(), by: z.string(), atMs: time })
    .optional()
    .describe('What an operator has set. It outlasts new registrations.'),
  ownStatus: Status.describe('What it says itself.'),
}).meta({ id: 'Instance' });
export type Instance = z.infer<typeof Instance>;

export const Lease = z
  .object({ id: z.string().describe('Hex, as etcdctl shows it.'), ttlMs: count, remainingMs: count })
  .meta({ id: 'Lease' });
export type Lease = z.infer<typeof Lease>;

export const Probe = z.object({
  member: z.string(),
  atMs: time,
  passed: z.boolean(),
  why: z.string().describe('Empty when it passed.'),
  inARow: count.describe('Probes with this outcome, since that member took the check over.'),
  recent: z.array(z.boolean()).describe('Whether each of the last 24 passed, oldest first.'),
});

export const InstanceEvent = z.object({
  revision,
  atMs: time,
  what: z.enum(['registered', 'status', 'health']),
  status: Status,
  health: Health,
  version: z.string(),
  reason: z.string(),
  by: z.string().optional(),
});
export type InstanceEvent = z.infer<typeof InstanceEvent>;

export const InstanceDetails = z.object({
  revision,
  summary: ServiceSummary,
  instance: Instance,
  lease: Lease.optional().describe('Absent: it has none, or that has ended.'),
  checks: z.array(Check.extend({ last: Probe.optional() })).describe('Its own, or those of its service.'),
  history: z.array(InstanceEvent).describe('Newest first, since the last compaction; at most 20.'),
});
export type InstanceDetails = z.infer<typeof InstanceDetails>;

export const Drain = z
  .object({
    revision,
    done: z.boolean().describe('It is not UP and all subscribers have confirmed that: it can be stopped.'),
    subscribers: count,
    acknowledged: count,
    missing: z.array(z.string()).describe('Who has not confirmed; at most 100.'),
    silent,
  })
  .meta({ id: 'Drain' });
export type Drain = z.infer<typeof Drain>;
