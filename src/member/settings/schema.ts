/** The schema of cluster.yml. Each message is appended to "<file>:<line>:<column>: <field>". */

import * as z from 'zod';
import { present } from '../../base/assert.js';
import { limits } from '../../base/limits.js';
import {
  type Address,
  bracketsHint,
  formatAddress,
  isHost,
  isLoopback,
  isNetwork,
  isUnspecified,
  parseAddress,
} from '../../base/settings/address.js';
import { discoveryFormats, isBasePath, overlaps } from '../../base/settings/base-paths.js';
import { nacosGrpcAddress, nacosGrpcOffset } from '../../base/settings/nacos-ports.js';
import { durationHelp, formatDuration, parseDuration } from '../../base/text/duration.js';
import { didYouMean } from '../../base/text/nearest-name.js';
import { parseSize, sizeHelp } from '../../base/text/size.js';
import { memberPlaceholder } from '../../net/tls/member-names.js';

const MiB = 1024 ** 2;

type Issues = Pick<z.RefinementCtx, 'addIssue'>;

/** A section with exactly these fields. */
function section<Shape extends z.ZodRawShape>(shape: Shape) {
  const known = Object.keys(shape).join(', ');
  return z.strictObject(shape, {
    error(issue) {
      if (issue.code === 'unrecognized_keys') {
        const hint = didYouMean(issue.keys[0] ?? '', Object.keys(shape));
        return `is not a known field${hint || `; valid fields are: ${known}`}`;
      }
      return issue.input === undefined ? undefined : `must be a section with the fields: ${known}`;
    },
  });
}

const name = z
  .string({ error: (issue) => (issue.input === undefined ? undefined : 'must be a string; put it in quotes') })
  .regex(
    /^[A-Za-z0-9][A-Za-z0-9._-]*$/,
    'must start with an ASCII letter or digit and contain only ASCII letters, digits, ".", "_" and "-"',
  )
  .max(limits.nameLength, `must not be longer than ${limits.nameLength} characters`);

const address = z
  .string({ error: (issue) => (issue.input === undefined ? undefined : 'must be host:port, such as 127.0.0.1:7101') })
  .transform((text, context): Address => {
    const parsed = parseAddress(text);
    if (parsed && !isUnspecified(parsed.host)) return parsed;
    context.addIssue({
      code: 'custom',
      message: parsed
        ? `must be a specific host that others can connect to, not ${text}`
        : `must be host:port with a port from 1 to 65535, such as 127.0.0.1:7101, not "${text}"${bracketsHint(text)}`,
    });
    return z.NEVER;
  });

/** An address that all members on a host share. It must be loopback because it has no TLS. */
const loopbackAddress = address.refine(
  ({ host }) => isLoopback(host),
  'must be a loopback address, such as 127.0.0.1:8500: remote clients use the client addresses',
);

const nacosAddress = address.refine(
  (http) => nacosGrpcAddress(http).port <= 65_535,
  `must have a port of at most ${65_535 - nacosGrpcOffset}, because Nacos clients add ${nacosGrpcOffset} for gRPC`,
);

function duration(min: string, max: string) {
  return durationText().transform((text, context) => durationWithin(text, min, max, context));
}

/** Accepts `false` for `off`, because tools that read YAML 1.1, such as Helm and Ansible, rewrite one as the other. */
function falseAsOff<Schema extends z.ZodType>(schema: Schema) {
  return z.preprocess((value) => (value === false ? 'off' : value), schema);
}

function durationOrOff(min: string, max: string) {
  return falseAsOff(durationText(' or off')).transform((text, context) =>
    text === 'off' ? text : durationWithin(text, min, max, context, ' or off'),
  );
}

function durationText(suffix = '') {
  return z.string({
    error: (issue) => (issue.input === undefined ? undefined : `must be a duration: ${durationHelp}${suffix}`),
  });
}

function durationWithin(text: string, min: string, max: string, context: Issues, suffix = ''): number {
  const ms = parseDuration(text);
  const minMs = present(parseDuration(min), 'the bound is a duration');
  const maxMs = present(parseDuration(max), 'the bound is a duration');
  if (ms !== undefined && ms >= minMs && ms <= maxMs) return ms;
  const message =
    ms === undefined
      ? `must be a duration (${durationHelp}${suffix}), not "${text}"`
      : `must be between ${min} and ${max}${suffix}, not ${text}`;
  context.addIssue({ code: 'custom', message });
  return z.NEVER;
}

function size(min: string, max: string) {
  return z
    .string({ error: (issue) => (issue.input === undefined ? undefined : `must be a size: ${sizeHelp}`) })
    .transform((text, context) => {
      const bytes = parseSize(text);
      const fits =
        bytes !== undefined &&
        bytes >= present(parseSize(min), 'the bound is a size') &&
        bytes <= present(parseSize(max), 'the bound is a size');
      if (fits) return bytes;
      const message =
        bytes === undefined
          ? `must be a size (${sizeHelp}), not "${text}"`
          : `must be between ${min} and ${max}, not ${text}`;
      context.addIssue({ code: 'custom', message });
      return z.NEVER;
    });
}

function sizeOrAuto(min: string, max: string) {
  return z.union([z.literal('auto'), size(min, max)], {
    error: (issue) =>
      issue.input === undefined
        ? undefined
        : `must be auto or a size between ${min} and ${max}, with a unit, such as ${min}`,
  });
}

function count(min: number) {
  return z.int({ error: 'must be a whole number' }).min(min, `must be at least ${min}`);
}

function choice<const Options extends readonly [string, ...string[]]>(options: Options) {
  return z.enum(options, {
    error: (issue) => (issue.input === undefined ? undefined : `must be one of: ${options.join(', ')}`),
  });
}

const members = z
  .array(
    section({
      name,
      client: address,
      peer: address,
      dns: address.optional(),
      probes: address.optional(),
      zookeeper: address.optional(),
      nacos: nacosAddress.optional(),
      xds: address.optional(),
    }),
    {
      error: (issue) => (issue.input === undefined ? undefined : 'must be a list of members'),
    },
  )
  .min(1, 'must list at least one member')
  .max(7, 'must not list more than 7 members');

const raft = section({
  heartbeat: duration('10ms', '10s').default(200),
  election: duration('50ms', '60s').default(1_000),
});

const retention = section({
  compaction: durationOrOff('1m', '3650d').default(3_600_000),
  deletedDocuments: durationOrOff('1m', '3650d').default('off'),
  log: size('1MiB', '64GiB').default(limits.logKeepBytes),
});

const diskThreshold = falseAsOff(
  z.union([z.literal('auto'), z.literal('off'), size('1MiB', '4096GiB')], {
    error: 'must be auto, off, or a size between 1MiB and 4096GiB, with a unit, such as 512MiB',
  }),
)
  .default('auto')
  .transform((value) => (value === 'off' ? 0 : value));

const disk = section({ reserve: diskThreshold, warning: diskThreshold }).refine(
  ({ reserve, warning }) => reserve === 'auto' || warning === 'auto' || warning === 0 || warning >= reserve,
  { path: ['warning'], error: 'must be at least disk.reserve' },
);

const consoleUrlHelp = 'must be the URL of the console without a path, such as https://quorate.example.com';

const http = section({
  url: z
    .string({ error: consoleUrlHelp })
    .refine((text) => /^https?:\/\/[\w.:[\]-]{1,260}\/?$/.test(text) && URL.canParse(text), consoleUrlHelp)
    .transform((text) => new URL(text).origin)
    .optional(),
  hosts: z
    .array(
      z
        .string({ error: 'must be a host name; put it in quotes' })
        .refine(isHost, 'must be a host name without scheme and port, such as quorate.example.com'),
      { error: (issue) => (issue.input === undefined ? undefined : 'must be a list of host names') },
    )
    .default([]),
});

const file = (what: string) =>
  z
    .string({ error: (issue) => (issue.input === undefined ? undefined : `must be the path of ${what}`) })
    .min(1, `must be the path of ${what}`);

const addresses = z
  .string({ error: 'must be an address; put it in quotes' })
  .refine(isNetwork, 'must be an IP address or a network, such as 10.0.0.7 or 10.0.0.0/8');

const addressList = z.array(addresses, {
  error: (issue) => (issue.input === undefined ? undefined : 'must be a list of addresses'),
});

const portsHelp = 'must be a port from 1 to 65535 or a range of ports, such as 443 or 8000-8999';
const portRange = z.union([z.int(), z.string()], { error: portsHelp }).transform((value, context) => {
  const [, from, to = from] = /^(\d+)(?:-(\d+))?$/.exec(String(value)) ?? [];
  const [first, last] = [Number(from), Number(to)];
  if (first >= 1 && first <= last && last <= 65_535) return [first, last] as const;
  context.addIssue({ code: 'custom', message: portsHelp });
  return z.NEVER;
});

/** Where health checks, webhooks or requests to issuers may connect. */
const targets = section({
  allow: addressList.optional(),
  deny: addressList.optional(),
  ports: z.array(portRange, { error: 'must be a list of ports' }).optional(),
});

const tls = section({
  cert: file('a certificate').default(`certs/${memberPlaceholder}.crt`),
  key: file('a key').default(`certs/${memberPlaceholder}.key`),
  ca: file('the CA certificate').default('certs/ca.crt'),
  clients: choice(['none', 'optional', 'required']).default('none'),
  plain: addressList.optional(),
  xds: section({
    clients: choice(['none', 'optional', 'required']).optional(),
    plain: addressList.optional(),
  }).optional(),
  members: choice(['accept', 'prefer', 'require']).default('require'),
  names: z
    .string({ error: (issue) => (issue.input === undefined ? undefined : 'must be a string') })
    .refine(
      (text) => text.split(memberPlaceholder).length === 2,
      `must contain ${memberPlaceholder} exactly once, such as "${memberPlaceholder}.quorate.example.com"`,
    )
    .optional(),
});

const dns = section({
  namespace: name.default('default'),
  ttl: duration('0s', '5s')
    .refine((ms) => ms % 1_000 === 0, 'must be whole seconds')
    .default(1_000),
  maxStale: durationOrOff('1s', '3650d').default('off'),
});

const originHelp = 'must be an origin as browsers send it, such as https://admin.example.com or http://localhost:3000';
const origin = z
  .string({ error: originHelp })
  .refine((text) => !text.includes('*'), 'must be a specific origin: with "*" any web page could write to the cluster')
  .refine((text) => /^https?:/.test(text) && URL.canParse(text) && new URL(text).origin === text, originHelp);

const enabled = z.boolean({ error: 'must be true or false' }).default(true);

const etcd = section({
  enabled,
  progress: duration('100ms', '1d').default(limits.etcdProgressMs),
  origins: z.array(origin, { error: 'must be a list of origins' }).default([]),
  metrics: z.enum(['basic', 'extensive'], { error: 'must be basic or extensive' }).default('basic'),
});

const mount = section({
  prefix: z
    .string({ error: (issue) => (issue.input === undefined ? undefined : 'must be a string, such as config/') })
    .regex(
      /^(?=.{1,256}$)[\w-][\w.-]*(?:\/[\w-][\w.-]*)*\/?$/,
      'must be a path such as config/, without a leading slash, of at most 256 ASCII letters, digits and . _ - /',
    )
    .transform((prefix) => (prefix.endsWith('/') ? prefix : `${prefix}/`)),
  namespace: name,
});

const mounts = z
  .array(mount, { error: 'must be a list, such as [{ prefix: config/, namespace: prod }]' })
  .max(limits.consulMounts, `must not have more than ${limits.consulMounts} entries`)
  .superRefine((all, context) => {
    for (const [at, { prefix }] of all.entries()) {
      const other = all.slice(0, at).find((each) => each.prefix.startsWith(prefix) || prefix.startsWith(each.prefix));
      if (other)
        context.addIssue({ code: 'custom', path: [at, 'prefix'], message: `overlaps the mount at ${other.prefix}` });
    }
  });

const consul = section({
  enabled,
  address: loopbackAddress.optional(),
  dns: loopbackAddress.optional(),
  datacenter: z
    .string({ error: 'must be a string' })
    .regex(/^[a-z0-9_-]{1,63}$/, 'must have 1 to 63 characters a-z, 0-9, - and _')
    .default('dc1'),
  namespace: name.default('default'),
  connections: count(1).default(limits.consulConnections),
  mounts: mounts.optional(),
  ignoreScopes: z.boolean({ error: 'must be true or false' }).default(false),
});

/** The error message omits the URL, because it may contain a password. */
const serviceUrl = z.url({
  protocol: /^https?$/,
  error: 'must be the service URL of a Eureka server, such as http://eureka.example.com:8761/eureka/',
});

const eureka = section({
  enabled,
  namespace: name.default('default'),
  peers: z
    .array(
      serviceUrl.refine(
        (url) => !/,\s*https?:/.test(url),
        'must be a single URL: list each server as a separate entry',
      ),
      { error: 'must be a list of service URLs' },
    )
    .default([]),
});

const basePathHelp =
  'must be a ZooKeeper path such as /services: ASCII, at most 8 levels, no trailing slash, and not under /quorate or /zookeeper';

const basePath = section({
  path: z.string({ error: basePathHelp }).refine((path): boolean => isBasePath(path), basePathHelp),
  namespace: name.default('default'),
  format: choice(discoveryFormats).default('auto'),
});

const basePaths = z
  .array(
    z.preprocess((entry) => (typeof entry === 'string' ? { path: entry } : entry), basePath),
    { error: 'must be a list, such as [/services] or [{ path: /services, namespace: prod }]' },
  )
  .max(limits.zookeeperBasePaths, `must not have more than ${limits.zookeeperBasePaths} entries`)
  .superRefine((all, context) => {
    for (const [at, { path }] of all.entries()) {
      const other = all.slice(0, at).find((each) => overlaps(each.path, path));
      if (other) context.addIssue({ code: 'custom', path: [at], message: `overlaps ${other.path}` });
    }
  });

const nacos = section({
  namespace: name.default('default'),
  namespaces: z
    .record(z.string().regex(/^(?!public$)[\w-]{1,64}$/), name, {
      error: ({ code }) =>
        code === 'invalid_key'
          ? 'must be a Nacos namespace id of at most 64 ASCII letters, digits, "_" and "-"; for public, set nacos.namespace'
          : 'must map Nacos namespace ids to namespaces, such as { 5f3c9a1e: prod }',
    })
    .default({}),
});

const publicNamespaceHelp = 'must be an app ID and one of its namespaces, such as infra/TEST1.db or infra/*';

const apollo = section({
  enabled: z.boolean({ error: 'must be true or false' }).default(false),
  namespace: name.default('default'),
  publicNamespaces: z
    .array(z.string({ error: publicNamespaceHelp }).regex(/^[\w.-]+\/(?:[\w.-]+|\*)$/, publicNamespaceHelp), {
      error: 'must be a list such as [infra/TEST1.db]',
    })
    .default([]),
});

const audit = section({
  mode: falseAsOff(choice(['auto', 'always', 'off'])).default('auto'),
  reads: z.boolean({ error: 'must be true or false' }).default(false),
  directory: file('a directory').optional(),
  size: size('64KiB', '256MiB').optional(),
  files: count(2).max(limits.auditFiles, `must be at most ${limits.auditFiles}`).optional(),
});

const snapshots = section({
  directory: file('a directory'),
  every: duration('1s', '7d').default(3_600_000),
  keep: count(1).default(24),
});

/**
 * The `limits` settings for clients. Their defaults depend on the process's resources, and are computed in
 * base/quotas/caller-limits.ts and net/connections/connections.ts.
 */
const callerLimits = section({
  requestBuffers: sizeOrAuto('8MiB', '64GiB').default('auto'),
  responseBuffers: sizeOrAuto('8MiB', '4096GiB').default('auto'),
  gatewayResponse: sizeOrAuto('2MiB', '256MiB').default('auto'),
  requestElements: count(5_000).optional(),
  watchMemory: sizeOrAuto('1MiB', '4096GiB').default('auto'),
  connectionsPerAddress: z
    .union([z.literal('auto'), count(1)], { error: 'must be auto, or a whole number of at least 1' })
    .default('auto'),
  consulRecord: size('4KiB', '512KiB').optional(),
  zookeeperRequest: size('1MiB', `${limits.zookeeperMaxRequestBytes / MiB}MiB`).optional(),
  zookeeperReply: size(
    `${limits.zookeeperReplyBytes / MiB}MiB`,
    `${limits.zookeeperMaxReplyBytes / MiB}MiB`,
  ).optional(),
});

export const defaultKeyFile = 'secrets.keys';

const prometheusServer = section({
  url: z
    .url({ protocol: /^https?$/, error: 'must be the base URL of Prometheus, such as http://prometheus:9090' })
    .refine((url) => !/^[^/]*\/\/[^/]*@/.test(url), 'must not contain credentials: set user and credentialsFile'),
  user: z.string({ error: 'must be a string; put it in quotes' }).optional(),
  credentialsFile: file('a file').optional(),
  tenant: name.optional(),
}).refine(
  ({ user, credentialsFile }) => !user || credentialsFile,
  'must have a credentialsFile with the password of the user',
);

const secrets = section({ keys: file('a file').default(defaultKeyFile) });

const log = section({
  level: choice(['debug', 'info', 'warn', 'error']).default('info'),
  format: choice(['auto', 'json', 'pretty']).default('auto'),
});

/** The schema of the whole file. IDs and paths are resolved later. */
export const settingsSchema = section({
  cluster: name,
  members,
  data: z
    .string({ error: (issue) => (issue.input === undefined ? undefined : 'must be the path of a directory') })
    .min(1, 'must be the path of a directory')
    .default('data'),
  insecure: z
    .boolean({ error: (issue) => (issue.input === undefined ? undefined : 'must be true or false') })
    .default(false),
  auth: falseAsOff(choice(['auto', 'off'])).default('auto'),
  tls: tls.optional(),
  quota: sizeOrAuto('1MiB', '4096GiB').default('auto'),
  disk: disk.prefault({}),
  limits: callerLimits.prefault({}),
  raft: raft.prefault({}),
  retention: retention.prefault({}),
  http: http.prefault({}),
  checks: targets.optional(),
  webhooks: targets.optional(),
  issuers: section({ ...targets.shape, serviceAccount: file('a directory').optional() }).optional(),
  releases: section({ prometheus: prometheusServer }).optional(),
  dns: dns.prefault({}),
  etcd: etcd.prefault({}),
  consul: consul.prefault({}),
  eureka: eureka.prefault({}),
  apollo: apollo.prefault({}),
  zookeeper: section({ enabled, discovery: basePaths.default([]) }).prefault({}),
  nacos: nacos.prefault({}),
  xds: section({ advertise: address.optional() }).prefault({}),
  prometheus: section({ enabled }).prefault({}),
  console: section({ enabled }).prefault({}),
  log: log.prefault({}),
  audit: audit.prefault({}),
  secrets: secrets.prefault({}),
  snapshots: snapshots.optional(),
}).superRefine((settings, context) => {
  checkNames(settings.members, context);
  checkAddresses(settings.members, settings.insecure || settings.tls !== undefined, context);
  checkTls(settings, context);
  checkTimers(settings.raft, context);
});
export type SettingsFile = z.output<typeof settingsSchema>;

function checkNames(members: SettingsFile['members'], context: Issues): void {
  const seen = new Set<string>();
  members.forEach((member, i) => {
    // Names become directory names, and some file systems are case-insensitive.
    const folded = member.name.toLowerCase();
    if (seen.has(folded)) {
      context.addIssue({
        code: 'custom',
        path: ['members', i, 'name'],
        message: `is "${member.name}", which another member already uses; names must be unique, ignoring case`,
      });
    }
    seen.add(folded);
  });
}

function checkAddresses(members: SettingsFile['members'], allowsRemote: boolean, context: Issues): void {
  const seen = new Map<string, string>();
  members.forEach((member, i) => {
    const addresses = { ...member, 'nacos gRPC': member.nacos && nacosGrpcAddress(member.nacos) };
    for (const port of ['client', 'peer', 'dns', 'probes', 'zookeeper', 'xds', 'nacos', 'nacos gRPC'] as const) {
      const isDerived = port === 'nacos gRPC';
      const path = ['members', i, isDerived ? 'nacos' : port];
      const address = addresses[port];
      if (!address) continue;
      const text = formatAddress(address);
      const same = text.toLowerCase().replace(/^localhost:/, '127.0.0.1:');
      const owner = seen.get(same);
      if (owner !== undefined) {
        context.addIssue({
          code: 'custom',
          path,
          message: `${isDerived ? 'serves gRPC on' : 'is'} ${text}, which is already ${owner}`,
        });
      }
      seen.set(same, `the ${port} address of ${member.name}`);
      // The probe port exposes nothing sensitive, so it may be reachable without TLS.
      if (!allowsRemote && port !== 'probes' && !isLoopback(address.host)) {
        context.addIssue({
          code: 'custom',
          path,
          message: `is ${text}, which other hosts can reach, but TLS is not configured: create certificates with "quorate certs ca" and "quorate certs member ${member.name} ${address.host}" and set "tls: {}", use a loopback address, or set "insecure: true" if the network is trusted`,
        });
      }
    }
  });
}

function checkTls({ tls, insecure }: Pick<SettingsFile, 'tls' | 'insecure'>, context: Issues): void {
  if (!tls || tls.plain !== undefined || !insecure) return;
  const isXdsStrict = tls.xds?.clients === 'required' && tls.xds.plain === undefined;
  if (tls.clients !== 'required' && !isXdsStrict) return;
  const setting = tls.clients === 'required' ? 'tls.clients' : 'tls.xds.clients';
  context.addIssue({
    code: 'custom',
    path: ['insecure'],
    message: `is true, which allows clients without TLS, but ${setting} requires a certificate from every client: choose one`,
  });
}

function checkTimers(raft: SettingsFile['raft'], context: Issues): void {
  if (raft.heartbeat * 3 < raft.election) return;
  context.addIssue({
    code: 'custom',
    path: ['raft', 'heartbeat'],
    message: `is ${formatDuration(raft.heartbeat)}, which must be less than a third of raft.election (${formatDuration(raft.election)}), so that two lost heartbeats do not trigger an election`,
  });
}
