import * as z from 'zod';
import { count, revision, silent, time } from './common.js';

export const Status = z.enum(['UP', 'DRAINING', 'DOWN', 'STARTING']);
export const Health = z.enum(['PASSING', 'FAILING', 'SUSPECT', 'UNCHECKED']);

export const InstanceState = z
  .enum(['usable', 'failing', 'suspect', 'unchecked', 'starting', 'draining', 'outOfService', 'down', 'replaced'])
  .meta({
    id: 'InstanceState',
    description:
      '`outOfService`: an operator set the status to DOWN (maintenance). `down`: the instance reports DOWN itself. `replaced`: a newer instance has the same address.',
  });
export type InstanceState = z.infer<typeof InstanceState>;

export const ServiceName = z.object({ namespace: z.string(), service: z.string() });
export type ServiceName = z.infer<typeof ServiceName>;

export const ServiceSummary = ServiceName.extend({
  revision: revision.describe('The revision of the last change to the service.'),
  instances: count,
  called: count.describe('Number of instances that receive traffic.'),
  states: z.partialRecord(InstanceState, count),
  failOpen: z.boolean().describe('Fewer than half of the UP instances are healthy, so clients use all UP instances.'),
  versions: z.array(z.string()).describe('At most 10 versions. The same limit applies to `zones`.'),
  zones: z.array(z.string()),
  remote: count.optional().describe('How many of the instances are from other regions. Absent if none is.'),
  regions: z.array(z.string()).optional().describe('The regions of the remote instances, at most 10.'),
  failover: z.boolean().optional().describe('The service has remote instances, and too few healthy local ones.'),
  changedAtMs: time.optional(),
  problem: z
    .object({ id: z.string(), reason: z.string(), sinceMs: time })
    .optional()
    .describe('The instance that has been failing or suspect the longest.'),
}).meta({ id: 'ServiceSummary' });
export type ServiceSummary = z.infer<typeof ServiceSummary>;

/** A field that is a uint32 in the native API. */
const uint32 = count.max(2 ** 32 - 1);

export const Check = z
  .strictObject({
    kind: z.enum(['http', 'grpc', 'tcp']),
    path: z.string().optional().describe('For `http`: the request path.'),
    service: z.string().optional().describe('For `grpc`: the service name to check.'),
    tls: z.boolean().optional(),
    verifyTls: z.boolean().optional().describe('Verify the certificate. Requires `tls`.'),
    serverName: z.string().optional().describe('The name for SNI and certificate verification. Requires `tls`.'),
    method: z.string().optional().describe('For `http`. Default: GET.'),
    headers: z.record(z.string(), z.string()).optional().describe('For `http`. Values may be shown as `[hidden]`.'),
    body: z.string().optional().describe('For `http`. May be shown as `[hidden]`.'),
    followRedirects: z.boolean().optional().describe('For `http`: whether to follow redirects.'),
    port: uint32.describe('The port to check. 0 means the port of the instance.'),
    intervalMs: count,
    timeoutMs: count,
    rise: uint32,
    fall: uint32,
  })
  .meta({ id: 'Check' });
export type Check = z.infer<typeof Check>;

export const SelfPreservation = z.strictObject({
  off: z.boolean(),
  percent: uint32,
  atLeast: uint32,
  windowMs: count,
  holdMs: count,
});

export const RetryPolicy = z.strictObject({
  maxAttempts: uint32.describe('Including the first attempt: 2 to 5. Default: 3.'),
  codes: z.array(z.string()).describe('The gRPC status codes to retry. Default: UNAVAILABLE.'),
});

export const Routing = z.strictObject({
  hashHeader: z.string().describe('The request header that consistent_hash hashes; may be empty.'),
  retry: RetryPolicy.optional(),
  split: z
    .array(z.strictObject({ version: z.string(), percent: z.number() }))
    .describe('A traffic split by version. Versions that are not listed share the rest.'),
});
export type Routing = z.infer<typeof Routing>;

export const Settings = z
  .object({
    version: count.describe('0 if the settings were never set.'),
    policy: z.string(),
    guard: SelfPreservation,
    checks: z.array(Check),
    routing: Routing,
    minDrainMs: count.optional().describe('The minimum duration of a drain. 0 or absent means none.'),
    minUsable: count
      .optional()
      .describe('The usable instances that operators must leave. 0 or absent means no minimum.'),
  })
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
  origin: z
    .object({ kind: z.string(), name: z.string(), id: z.string(), replaces: count.optional() })
    .optional()
    .describe(
      'The system that the instance is synced from, such as a Kubernetes cluster. `kind` is `region` for a remote instance.',
    ),
});
export type Endpoint = z.infer<typeof Endpoint>;

export const BalancedEndpoint = Endpoint.extend({
  usable: z.boolean(),
  share: z.number().describe("The fraction of the caller's requests."),
  standby: z.boolean().describe('Use this instance only while the others are unreachable.'),
});

export const registering = {
  address: z.string().describe('An IP address or host name that consumers can reach.'),
  port: uint32.optional(),
  ports: z.record(z.string(), uint32).optional().describe('Further ports by name.'),
  weight: uint32.optional().describe('Default: 100.'),
  zone: z.string().optional(),
  version: z.string().optional(),
  metadata: z.record(z.string(), z.string()).optional(),
  status: Status.optional().describe('Default: UP.'),
  checks: z.array(Check.partial().required({ kind: true })).optional(),
  ttlMs: count.optional().describe('The TTL of the new lease. Default: 10,000.'),
  shared: z
    .boolean()
    .optional()
    .describe('Share the instance with other processes that register its ID, address and port. Default: true.'),
};

export const Instance = Endpoint.extend({
  revision,
  state: InstanceState,
  called: z.boolean().describe('Whether `share` is above 0; see `failOpen` of its service.'),
  share: z.number().describe('The fraction of requests that it gets from a load-balancing consumer without a zone.'),
  excludedBy: z
    .enum(['split', 'port'])
    .optional()
    .describe(
      'Why an eligible instance has no share: the traffic split gives its version none, or it has no main port.',
    ),
  reason: z.string().describe('The reason for the current state; may be empty.'),
  sinceMs: time.describe('When the instance entered its current state.'),
  replacedBy: z.string().optional(),
  registeredAtMs: time,
  healthReason: z.string(),
  healthChangedAtMs: time,
  statusReason: z.string(),
  statusChangedAtMs: time,
  mark: z
    .object({ status: Status, reason: z.string(), by: z.string(), atMs: time })
    .optional()
    .describe('The status override that an operator set. It survives re-registration.'),
  ownStatus: Status.describe('The status that the instance reports itself.'),
  weightOverride: z
    .object({ ownWeight: count.describe('The weight that the instance registered with.'), by: z.string(), atMs: time })
    .optional()
    .describe('Present if an operator set `weight`. It survives re-registration.'),
}).meta({ id: 'Instance' });
export type Instance = z.infer<typeof Instance>;

export const Lease = z
  .object({
    id: z.string().describe('The lease ID in hex, as etcdctl shows it.'),
    ttlMs: count,
    remainingMs: count,
    neverExpires: z.boolean().optional().describe('Set for a Consul session without a TTL.'),
  })
  .meta({ id: 'Lease' });
export type Lease = z.infer<typeof Lease>;

export const Probe = z.object({
  member: z.string(),
  atMs: time,
  passed: z.boolean(),
  why: z.string().describe('The reason for the failure. Empty if the probe passed.'),
  inARow: count.describe('Consecutive probes with this outcome since that member took over the check.'),
  recent: z.array(z.boolean()).describe('Whether each of the last 24 probes passed, oldest first.'),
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
  lease: Lease.optional().describe('Absent if the instance has no lease or the lease has expired.'),
  checks: z
    .array(Check.extend({ last: Probe.optional() }))
    .describe('The health checks of the instance, or else those of its service.'),
  history: z.array(InstanceEvent).describe('Up to 20 events since the last compaction, newest first.'),
});
export type InstanceDetails = z.infer<typeof InstanceDetails>;

export const Drain = z
  .object({
    revision,
    done: z
      .boolean()
      .describe('The instance is not UP, all subscribers have acknowledged that, and `remainingMs` is 0.'),
    ended: z.boolean().optional().describe('True if the instance is UP again, so that it is not being drained.'),
    subscribers: count,
    acknowledged: count,
    missing: z.array(z.string()).describe('Up to 100 subscribers that have not acknowledged.'),
    remainingMs: count.describe('How much longer the minimum drain time, TTLs and poll intervals last.'),
    unconfirmed: z
      .array(z.string())
      .describe('Up to 100 consumers that cache or poll, unless the service has a minimum drain time.'),
    silent,
  })
  .meta({ id: 'Drain' });
export type Drain = z.infer<typeof Drain>;
