/** Loads cluster.yml, validates it and fills in the defaults. */

import { readFileSync } from 'node:fs';
import path from 'node:path';
import { type Document, LineCounter, parseDocument, visit } from 'yaml';
import type { z } from 'zod';
import { ExitCode, FatalError } from '../../base/errors.js';
import { at, positionOf } from '../../base/formats/position.js';
import { findFalseSpace, withLineFeeds } from '../../base/formats/yaml-spaces.js';
import { type ClusterId, keyOfText, type MemberId } from '../../base/ids.js';
import { MiB } from '../../base/limits/units.js';
import type { ConfiguredLimits } from '../../base/quotas/caller-limits.js';
import { formatAddress, parseAddress } from '../../base/settings/address.js';
import { AUDIT_DIRECTORY } from '../../base/settings/audit-directory.js';
import type { BasePath } from '../../base/settings/base-paths.js';
import type { EnabledProtocols } from '../../base/settings/optional-protocols.js';
import { decodeTextFile } from '../../base/system/text-file.js';
import { isInUse, resolveUserPath, type UserPath } from '../../base/system/user-path.js';
import { errorMessage } from '../../base/thrown.js';
import type { TlsSettings } from '../../net/tls/member-tls.js';
import { credentialFile, credentialsFrom } from './credential-files.js';
import { clusterIdOf, memberIdOf } from './identity.js';
import { type SettingsFile, settingsSchema } from './schema.js';

export interface MemberSettings {
  readonly id: MemberId;
  readonly name: string;
  /** "host:port" where clients connect. */
  readonly clientAddress: string;
  /** "host:port" where the other members connect. */
  readonly peerAddress: string;
  /** "host:port" for DNS queries, if any. */
  readonly dnsAddress?: string | undefined;
  /** "host:port" of the plaintext port for health probes and metrics, if any. */
  readonly probesAddress?: string | undefined;
  /** "host:port" of the dedicated ZooKeeper port, if any. */
  readonly zookeeperAddress?: string | undefined;
  /** "host:port" of Nacos' HTTP port, if any. Its gRPC port is 1000 higher. */
  readonly nacosAddress?: string | undefined;
  /** "host:port" of the xDS port, if any. */
  readonly xdsAddress?: string | undefined;
  /** Absolute path of this member's own data directory. */
  readonly dataDirectory: string;
}

export interface SnapshotSettings {
  /** Absolute path of the directory that has one subdirectory per member. */
  readonly directory: string;
  readonly everyMs: number;
  readonly keep: number;
}

export interface Settings {
  /** Absolute path of the file. */
  readonly file: string;
  /** Set for a member that was started with a join file. */
  readonly joinFile?: string | undefined;
  readonly clusterName: string;
  readonly clusterId: ClusterId;
  /** Absolute path of the directory that holds the data directories. */
  readonly directory: string;
  readonly members: readonly MemberSettings[];
  /** IP address to bind the client, peer and probe ports to. By default each binds to the host in its address. */
  readonly listenHost?: string;
  /** Allows non-loopback addresses without TLS. */
  readonly insecure: boolean;
  /** Decides only how a new cluster starts: see starts-closed.ts. */
  readonly auth: SettingsFile['auth'];
  /** Undefined if TLS is disabled. */
  readonly tls: (TlsSettings & { readonly caFile?: string }) | undefined;
  /** The memory quota for data (core/machine/footprint.ts). If undefined, it is derived from the V8 heap limit. */
  readonly quotaBytes: number | undefined;
  /** Thresholds for the free disk space. Undefined derives one from the size of the disk, and 0 turns it off. */
  readonly disk: { readonly reserveBytes: number | undefined; readonly warningBytes: number | undefined };
  readonly limits: ConfiguredLimits & {
    /** If undefined, the limit is a share of the connections that the process has file descriptors for. */
    readonly connectionsPerAddress: number | undefined;
  };
  readonly raft: {
    readonly heartbeatMs: number;
    /** Election timeouts are drawn from [electionMs, 2 × electionMs). */
    readonly electionMs: number;
  };
  readonly retention: {
    /** Age at which old revisions are compacted. Undefined disables automatic compaction. */
    readonly compactionMs: number | undefined;
    /** Age at which the history of a deleted document is purged. Undefined disables purging. */
    readonly deletedDocumentsMs: number | undefined;
    /** Maximum size of the Raft log retained for lagging members. */
    readonly logBytes: number;
  };
  readonly http: {
    /** Additional host names of the members. Web pages from these hosts pass the origin check. */
    readonly hosts: readonly string[];
    /** The origin at which people open the console, if it is not a member's address. */
    readonly url?: string | undefined;
  };
  readonly dns: {
    /** Namespace for DNS names that do not include one. */
    readonly namespace: string;
    /** TTL of DNS records, in whole seconds. */
    readonly ttlSeconds: number;
    /** A member whose state is older than this returns SERVFAIL. */
    readonly maxStaleMs: number | undefined;
  };
  readonly enabled: EnabledProtocols;
  readonly etcd: {
    /** Interval of progress notifications on an idle watch with progress_notify. */
    readonly progressMs: number;
    /** Origins that may call the JSON gateway. */
    readonly origins: readonly string[];
    /** Whether to record request latency metrics. Also applies to the native API. */
    readonly timesCalls: boolean;
  };
  readonly consul: {
    /**
     * "host:port" of the Consul HTTP port that the members on a host share, if any. `dnsAddress` is the same for DNS.
     */
    readonly address: string | undefined;
    readonly dnsAddress: string | undefined;
    readonly datacenter: string;
    /** Namespace of the Consul services. */
    readonly namespace: string;
    readonly mounts?: SettingsFile['consul']['mounts'];
    readonly ignoreScopes: boolean;
    /** Maximum number of connections from one IP address to `address`. */
    readonly connections: number;
  };
  /** Allowed targets of health checks. Undefined allows any target. */
  readonly checks?: SettingsFile['checks'];
  /** Allowed targets of webhooks. Undefined allows any target. */
  readonly webhooks?: SettingsFile['webhooks'];
  readonly issuers?: SettingsFile['issuers'];
  readonly releases?: SettingsFile['releases'];
  readonly eureka: Omit<SettingsFile['eureka'], 'enabled'>;
  /** "host:port" under which xDS clients reach all members, if any. */
  readonly xdsAdvertised?: string | undefined;
  readonly zookeeperDiscovery: readonly BasePath[];
  readonly nacos: SettingsFile['nacos'];
  readonly apollo: Omit<SettingsFile['apollo'], 'enabled'>;
  readonly audit: Pick<SettingsFile['audit'], 'mode' | 'reads'> & {
    /** Absolute path of the directory that has one subdirectory per member. By default the data directory is used. */
    readonly directory: string | undefined;
    readonly fileBytes: number;
    readonly files: number;
    /** True if neither of the two was set, so that the retention may shrink to fit a small volume. */
    readonly isDefault: boolean;
  };
  /** Undefined if no backups are scheduled. */
  readonly snapshots: SnapshotSettings | undefined;
  /** Absolute path of the master key file, which need not exist. */
  readonly keyFile: string;
  readonly log: SettingsFile['log'];
  /** Warnings about the settings, which the member logs at startup. */
  readonly notes: readonly string[];
}

/**
 * Reads and validates a settings file.
 * @param defaults values for fields that the file may omit
 * @throws FatalError SETTINGS with the file, line, column and field
 */
export function loadSettings(file: string, defaults?: object): Settings {
  const { text, problem } = decodeTextFile(readBytes(file));
  return parseSettings(text, file, problem, defaults);
}

/**
 * Parses and validates the text of a settings file.
 * @param file the path, used in messages and to resolve relative paths
 * @param problem the text encoding problem found while reading the file, if any
 * @throws FatalError SETTINGS
 */
export function parseSettings(text: string, file: string, problem?: string, defaults?: object): Settings {
  const { contents, document, lines } = parseYaml(text, file, problem);
  const isSection = typeof contents === 'object' && !Array.isArray(contents);
  const parsed = settingsSchema.safeParse(isSection ? { ...defaults, ...contents } : contents, {
    error: (issue) => (issue.input === undefined ? 'is missing' : undefined),
  });
  if (!parsed.success) throw settingsError(firstError(parsed.error, document, lines, file));
  const { data, audit, snapshots, secrets } = parsed.data;
  secrets.keys = pathAt(['secrets', 'keys'], secrets.keys, document, lines, file).path;
  if (snapshots)
    snapshots.directory = pathAt(['snapshots', 'directory'], snapshots.directory, document, lines, file).path;
  audit.directory &&= pathAt(['audit', 'directory'], audit.directory, document, lines, file).path;
  const prometheus = parsed.data.releases?.prometheus;
  const credentials = ['releases', 'prometheus', 'credentialsFile'];
  if (prometheus?.credentialsFile)
    prometheus.credentialsFile = pathAt(credentials, prometheus.credentialsFile, document, lines, file).path;
  return resolved(parsed.data, path.resolve(file), pathAt(['data'], data, document, lines, file));
}

/** @throws FatalError SETTINGS */
function parseYaml(text: string, file: string, problem: string | undefined) {
  const lines = new LineCounter();
  const document = parseDocument(withLineFeeds(text), { lineCounter: lines, prettyErrors: false });
  if (problem !== undefined) rejectGarbled(document, lines, file, problem);
  const space = findFalseSpace(text);
  // Earlier versions accepted such a character in a path, which must keep working if it holds data.
  if (space && !isInUse(path.resolve(path.dirname(file), space.token))) {
    const { line, column } = at(lines, space.offset);
    throw settingsError(`${file}:${line}:${column}: this line has ${space.message}`);
  }
  const broken = document.errors[0] ?? document.warnings[0];
  if (broken) {
    const { line, column } = at(lines, broken.pos[0]);
    throw settingsError(`${file}:${line}:${column}: not valid YAML: ${broken.message}`);
  }
  return { contents: contentsOf(document, lines, file), document, lines };
}

/** Reads a settings file that may be incomplete, without validating its fields. @throws FatalError SETTINGS */
export function readSettingsFile(file: string): unknown {
  const { text, problem } = decodeTextFile(readBytes(file));
  return parseYaml(text, file, problem).contents;
}

function pathAt(field: string[], written: string, document: Document, lines: LineCounter, file: string): UserPath {
  try {
    return resolveUserPath(written, path.dirname(path.resolve(file)));
  } catch (error) {
    const { line, column } = positionOf(document, lines, field, false);
    throw settingsError(`${file}:${line}:${column}: ${nameOf(field)} ${errorMessage(error)}`, error);
  }
}

/**
 * Rejects values with encoding errors. Comments are exempt, and so is a garbled directory name that already holds data,
 * because version 0.1.0 created such directories.
 */
function rejectGarbled(document: Document, lines: LineCounter, file: string, problem: string): void {
  const directory = path.dirname(path.resolve(file));
  visit(document, {
    Scalar(_key, { value, range }) {
      if (typeof value !== 'string' || !(value.includes('\0') || value.includes('\uFFFD'))) return;
      if (isInUse(path.resolve(directory, value))) return;
      const { line, column } = at(lines, range?.[0] ?? 0);
      throw settingsError(`${file}:${line}:${column}: the file ${problem}`);
    },
  });
}

function readBytes(file: string): Uint8Array {
  try {
    return readFileSync(file);
  } catch (error) {
    const reason = (error as NodeJS.ErrnoException).code ?? String(error);
    const what = reason === 'ENOENT' ? 'does not exist' : `cannot be read (${reason})`;
    throw settingsError(`${file}: this settings file ${what}; specify another one with --settings`, error);
  }
}

function contentsOf(document: Document, lines: LineCounter, file: string): unknown {
  try {
    // Treat an empty settings file as an empty mapping.
    return document.toJS() ?? {};
  } catch (error) {
    let offset = 0;
    visit(document, {
      Alias(_key, alias) {
        if (alias.resolve(document)) return undefined;
        offset = alias.range?.[0] ?? 0;
        return visit.BREAK;
      },
    });
    const { line, column } = at(lines, offset);
    const reason = errorMessage(error);
    throw settingsError(`${file}:${line}:${column}: not valid YAML: ${reason}`, error);
  }
}

/** Formats the validation error that comes first in the file. */
function firstError(error: z.ZodError, document: Document, lines: LineCounter, file: string): string {
  const errors = error.issues.map((issue) => {
    const unknown = issue.code === 'unrecognized_keys';
    const field = unknown ? [...issue.path, issue.keys[0] ?? ''] : issue.path;
    return { field, message: issue.message, ...positionOf(document, lines, field, unknown) };
  });
  errors.sort((a, b) => a.line - b.line || a.column - b.column);
  const [first] = errors;
  if (!first) return `${file}: not valid`;
  const field = first.field.length === 0 ? 'the file' : nameOf(first.field);
  return `${file}:${first.line}:${first.column}: ${field} ${first.message}`;
}

/** Formats a field path, such as "members[1].peer". */
function nameOf(field: readonly PropertyKey[]): string {
  return field
    .map((step, i) => (typeof step === 'number' ? `[${step}]` : `${i > 0 ? '.' : ''}${String(step)}`))
    .join('');
}

function settingsError(message: string, cause?: unknown): FatalError {
  return new FatalError(message, ExitCode.SETTINGS, { cause });
}

function resolvedTls(
  { cert, key, ca, ...tls }: NonNullable<SettingsFile['tls']>,
  insecure: boolean,
  directory: string,
): Settings['tls'] {
  const credentialsOf = (member: string) => credentialsFrom({ cert, key, ca }, directory, member);
  return { ...tls, insecure, credentialsOf, caFile: credentialFile(ca, directory, '') };
}

function unlessAuto(value: number | 'auto'): number | undefined {
  return value === 'auto' ? undefined : value;
}

function resolved(settings: SettingsFile, file: string, { path: data, note }: UserPath): Settings {
  const { limits, snapshots } = settings;
  const { enabled: isConsulEnabled, ...consul } = settings.consul;
  const { enabled: isEurekaEnabled, ...eureka } = settings.eureka;
  const { enabled: isApolloEnabled, ...apollo } = settings.apollo;
  const { size, files, directory, ...audit } = settings.audit;
  return {
    file,
    clusterName: settings.cluster,
    directory: data,
    clusterId: clusterIdOf(settings.cluster),
    members: settings.members.map(({ name, client, peer, dns, probes, zookeeper, nacos, xds }) => ({
      id: memberIdOf(settings.cluster, name),
      name,
      clientAddress: formatAddress(client),
      peerAddress: formatAddress(peer),
      dnsAddress: dns && formatAddress(dns),
      probesAddress: probes && formatAddress(probes),
      zookeeperAddress: zookeeper && formatAddress(zookeeper),
      nacosAddress: nacos && formatAddress(nacos),
      xdsAddress: xds && formatAddress(xds),
      dataDirectory: path.join(data, name),
    })),
    insecure: settings.insecure,
    auth: settings.auth,
    tls: settings.tls && resolvedTls(settings.tls, settings.insecure, path.dirname(file)),
    quotaBytes: unlessAuto(settings.quota),
    disk: { reserveBytes: unlessAuto(settings.disk.reserve), warningBytes: unlessAuto(settings.disk.warning) },
    limits: {
      requestBufferBytes: unlessAuto(limits.requestBuffers),
      responseBufferBytes: unlessAuto(limits.responseBuffers),
      gatewayResponseBytes: unlessAuto(limits.gatewayResponse),
      requestElements: limits.requestElements,
      watchMemoryBytes: unlessAuto(limits.watchMemory),
      connectionsPerAddress: unlessAuto(limits.connectionsPerAddress),
      consulRecordBytes: limits.consulRecord,
      zookeeperRequestBytes: limits.zookeeperRequest,
      zookeeperReplyBytes: limits.zookeeperReply,
    },
    raft: { heartbeatMs: settings.raft.heartbeat, electionMs: settings.raft.election },
    retention: {
      compactionMs: settings.retention.compaction === 'off' ? undefined : settings.retention.compaction,
      deletedDocumentsMs:
        settings.retention.deletedDocuments === 'off' ? undefined : settings.retention.deletedDocuments,
      logBytes: settings.retention.log,
    },
    http: settings.http,
    checks: settings.checks,
    webhooks: settings.webhooks,
    issuers: settings.issuers,
    releases: settings.releases,
    dns: {
      namespace: settings.dns.namespace,
      ttlSeconds: settings.dns.ttl / 1_000,
      maxStaleMs: settings.dns.maxStale === 'off' ? undefined : settings.dns.maxStale,
    },
    enabled: {
      etcd: settings.etcd.enabled,
      consul: isConsulEnabled,
      zookeeper: settings.zookeeper.enabled,
      eureka: isEurekaEnabled,
      apollo: isApolloEnabled,
      prometheus: settings.prometheus.enabled,
      console: settings.console.enabled,
    },
    etcd: {
      progressMs: settings.etcd.progress,
      origins: settings.etcd.origins,
      timesCalls: settings.etcd.metrics === 'extensive',
    },
    consul: {
      ...consul,
      address: consul.address && formatAddress(consul.address),
      dnsAddress: consul.dns && formatAddress(consul.dns),
    },
    eureka,
    zookeeperDiscovery: settings.zookeeper.discovery.map((base) => ({ ...base, path: keyOfText(base.path) })),
    nacos: settings.nacos,
    apollo,
    xdsAdvertised: settings.xds.advertise && formatAddress(settings.xds.advertise),
    audit: { ...audit, directory, fileBytes: size ?? 64 * MiB, files: files ?? 10, isDefault: !size && !files },
    snapshots: snapshots && { directory: snapshots.directory, everyMs: snapshots.every, keep: snapshots.keep },
    keyFile: settings.secrets.keys,
    log: settings.log,
    notes: note === undefined ? [] : [`the data directory ${note}`],
  };
}

export function auditDirectoryOf({ audit }: Settings, { name, dataDirectory }: MemberSettings): string {
  return audit.directory === undefined ? path.join(dataDirectory, AUDIT_DIRECTORY) : path.join(audit.directory, name);
}

/** Returns this member and the listed members that have the same host, as under `quorate up`. */
export function membersOnHostOf({ members }: Settings, self: MemberSettings): MemberSettings[] {
  const hostOf = ({ peerAddress }: MemberSettings) => parseAddress(peerAddress)?.host;
  return [self, ...members.filter((member) => member.name !== self.name && hostOf(member) === hostOf(self))];
}
