/** Parses service and check definitions and validates them with Consul's rules. */
import type * as z from 'zod';
import type { AgentRecord, CheckDefinition, CheckRecord, CheckStatus } from '../../core/model/agent-record.js';
import { defaultTimeoutMs, minIntervalMs } from '../../core/model/agent-record-reader.js';
import { goDuration } from './duration.js';
import { consulError } from './error.js';
import { duration, flag, integer, listOf, mapOf, struct, text, textMap, texts } from './json-body.js';
import { checkCheckCount } from './record-limits.js';
import { portsField, servicePorts } from './service-ports.js';

/** Check fields common to the agent, catalog and transaction APIs. */
export const checkFields = { ID: text, CheckID: text, Name: text, Notes: text, Status: text, ServiceID: text };

/** Check fields of the agent API. */
export const agentCheckFields = {
  ...checkFields,
  TTL: duration,
  HTTP: text,
  Method: text,
  Header: mapOf(texts),
  Body: text,
  TCP: text,
  UDP: text,
  GRPC: text,
  GRPCUseTLS: flag,
  H2PING: text,
  H2PingUseTLS: flag,
  TCPUseTLS: flag,
  TLSServerName: text,
  TLSSkipVerify: flag,
  DisableRedirects: flag,
  AliasNode: text,
  AliasService: text,
  Args: texts,
  ScriptArgs: texts,
  DockerContainerID: text,
  /** Sent by an agent in place of a script's command. */
  LocalScript: flag,
  Interval: duration,
  Timeout: duration,
  SuccessBeforePassing: integer,
  FailuresBeforeCritical: integer,
  FailuresBeforeWarning: integer,
  DeregisterCriticalServiceAfter: duration,
};

export const checkBody = struct(agentCheckFields);

/** Service fields common to the agent and catalog APIs. */
export const serviceFields = {
  ID: text,
  Name: text,
  Tags: texts,
  Address: text,
  Port: integer,
  Ports: portsField,
  Meta: textMap,
  TaggedAddresses: mapOf(struct({ Address: text, Port: integer })),
  Weights: struct({ Passing: integer, Warning: integer }),
  EnableTagOverride: flag,
  Kind: text,
};

export const serviceBody = struct({ ...serviceFields, Check: checkBody, Checks: listOf(checkBody, checkCheckCount) });

type CheckBody = z.output<typeof checkBody>;
type ServiceBody = z.output<typeof serviceBody>;

export interface ServiceDefinition {
  readonly agent: Omit<AgentRecord, 'checks'>;
  readonly port: number;
  readonly meta: Readonly<Record<string, string>>;
}

const maxDnsWeight = 65_535;
const minDeregisterMs = 60_000;
const scriptTimeoutMs = 30_000;

/** @throws QuorateError 400 */
export function serviceDefinition(node: string, body: ServiceBody): ServiceDefinition {
  const { Name: name = '', Address: address = '', Meta: meta = {}, Weights: weights } = body;
  if (name === '') throw consulError(400, 'Missing service name');
  if (address === '0.0.0.0' || address === '::' || address === '[::]')
    throw consulError(400, 'Invalid service address');
  const { port, ports } = servicePorts(body.Port ?? 0, body.Ports);
  const { Passing = 1, Warning = 1 } = weights ?? {};
  if (Passing < 1 || Warning < 0)
    throw consulError(400, 'Invalid Weights: Passing must be greater than 0 and Warning greater or equal than 0');
  if (Math.max(Passing, Warning) > maxDnsWeight)
    throw consulError(400, `Invalid Weights: DNS Weight must be between 0 and ${maxDnsWeight}`);
  checkMeta(meta);
  const tagged = Object.entries(body.TaggedAddresses ?? {}).map(([tag, one]) => {
    const found = { address: one.Address ?? '', port: one.Port ?? 0 };
    return [tag, found] as const;
  });
  return {
    port,
    meta,
    agent: {
      node,
      id: body.ID || name,
      name,
      ...(address !== '' && { address }),
      ...(ports.length > 0 && { ports }),
      ...(body.Tags && body.Tags.length > 0 && { tags: body.Tags }),
      ...(tagged.length > 0 && { taggedAddresses: Object.fromEntries(tagged) }),
      ...(weights && { weights: { passing: weights.Passing ?? 1, warning: weights.Warning ?? 1 } }),
      ...(body.EnableTagOverride && { enableTagOverride: true }),
      ...(body.Kind && { kind: body.Kind }),
    },
  };
}

function checkMeta(meta: Readonly<Record<string, string>>): void {
  const entries = Object.entries(meta);
  const invalid = (reason: string) => consulError(400, `Invalid Service Meta: ${reason}`);
  if (entries.length > 64) throw invalid('Node metadata cannot contain more than 64 key/value pairs');
  for (const [key, value] of entries) {
    if (!/^[A-Za-z0-9_-]{1,128}$/.test(key) || key.startsWith('consul-'))
      throw invalid(
        `Couldn't load metadata pair (${JSON.stringify(key)}, ${JSON.stringify(value)}): Key contains invalid characters or is too long`,
      );
    if (value.length > 512)
      throw invalid(`Couldn't load metadata pair (${JSON.stringify(key)}): Value is too long (limit: 512 characters)`);
  }
}

/** Returns the check of a request to `agent/check/register`. */
export function standaloneCheck(body: CheckBody, now: number): CheckRecord {
  const { Name: name = '' } = body;
  if (name === '') throw consulError(400, 'Missing check name');
  return checkRecord(body.ID || body.CheckID || name, name, body, now);
}

/** Returns the checks embedded in a service registration. */
export function checksOfService(
  service: Pick<AgentRecord, 'id' | 'name'>,
  body: ServiceBody,
  now: number,
): CheckRecord[] {
  const given = [...(body.Check ? [body.Check] : []), ...(body.Checks ?? [])].filter(
    (check) => Object.keys(check).length > 0,
  );
  const records = given.map((check, at) => {
    const id = check.CheckID || check.ID || `service:${service.id}${given.length > 1 ? `:${at + 1}` : ''}`;
    return checkRecord(id, check.Name || `Service '${service.name}' check`, check, now);
  });
  return lastOfEachId(records);
}

/** If two checks have the same ID, the later one replaces the earlier. */
export function lastOfEachId(checks: readonly CheckRecord[]): CheckRecord[] {
  return [...new Map(checks.map((check) => [check.id, check])).values()];
}

/** @throws QuorateError 400, 500 */
function checkRecord(id: string, name: string, body: CheckBody, now: number): CheckRecord {
  const definition = definitionOf(body);
  return {
    id,
    name,
    status: body.Status === undefined || body.Status === '' ? 'critical' : statusOf(body.Status, 'check status'),
    ...(body.Notes && { notes: body.Notes }),
    definition,
    changedAtMs: now,
  };
}

/** @throws QuorateError 400 if the text is not a check status */
export function statusOf(text: string, what: string): CheckStatus {
  if (text === 'passing' || text === 'warning' || text === 'critical') return text;
  throw consulError(400, `Invalid ${what}: '${text}'`);
}

export function scriptsDisabled(): Error {
  return consulError(
    500,
    'Scripts are disabled on this agent from remote calls; to enable, define the check in a file for "quorate agent --enable-local-script-checks"',
  );
}

function definitionOf(body: CheckBody): CheckDefinition {
  const invalid = (reason: string) => consulError(400, `Invalid check: ${reason}`);
  if (body.Args?.length || body.ScriptArgs?.length || body.DockerContainerID) throw scriptsDisabled();
  const {
    TTL: ttlMs = 0,
    Interval: intervalMs = 0,
    Timeout: timeoutMs = 0,
    DeregisterCriticalServiceAfter: deregisterMs = 0,
    HTTP: http,
    TCP: tcp,
    UDP: udp,
    GRPC: grpc,
    H2PING: h2ping,
    AliasNode: aliasNode,
    AliasService: aliasService,
    LocalScript: script,
  } = body;
  const probes = [http, tcp, udp, grpc, h2ping, script].filter(Boolean).length;
  const isAlias = Boolean(aliasNode || aliasService);
  if (ttlMs > 0 && (intervalMs > 0 || probes > 0)) throw invalid('Interval and TTL cannot both be specified');
  if (probes > 0 && intervalMs <= 0)
    throw invalid('Interval must be > 0 for Script, HTTP, H2PING, TCP, UDP or GRPC checks');
  if (probes + Number(ttlMs > 0) + Number(isAlias) === 0) throw invalid('TTL must be > 0 for TTL checks');
  return {
    ...(ttlMs > 0 && { ttlMs }),
    ...(http && { http }),
    ...(body.Method && { method: body.Method }),
    ...(body.Header && { header: body.Header }),
    ...(body.Body && { body: body.Body }),
    ...(tcp && { tcp }),
    ...(udp && { udp }),
    ...(grpc && { grpc }),
    ...(h2ping && { h2ping }),
    ...(script && { script }),
    ...(usesTls(body) && { tls: true, strictTls: true }),
    ...(body.TLSServerName && { tlsServerName: body.TLSServerName }),
    ...(body.TLSSkipVerify && { tlsSkipVerify: true }),
    ...(body.DisableRedirects && { disableRedirects: true }),
    ...(aliasNode && { aliasNode }),
    ...(aliasService && { aliasService }),
    ...(probes > 0 && {
      intervalMs: Math.max(minIntervalMs, intervalMs),
      timeoutMs: timeoutMs > 0 ? timeoutMs : script ? scriptTimeoutMs : defaultTimeoutMs,
    }),
    ...(body.SuccessBeforePassing && { successBeforePassing: body.SuccessBeforePassing }),
    ...(body.FailuresBeforeWarning && { failuresBeforeWarning: body.FailuresBeforeWarning }),
    ...(body.FailuresBeforeCritical && { failuresBeforeCritical: body.FailuresBeforeCritical }),
    ...(deregisterMs > 0 && { deregisterAfterMs: Math.max(minDeregisterMs, deregisterMs) }),
  };
}

/** Whether a TCP, gRPC or H2PING check uses TLS. For HTTP checks the URL decides. */
function usesTls(body: CheckBody): boolean {
  if (body.HTTP) return false;
  if (body.TCP) return body.TCPUseTLS === true;
  return body.GRPC ? body.GRPCUseTLS === true : Boolean(body.H2PING) && body.H2PingUseTLS !== false;
}

/** Returns the check type as reported to clients. */
export function typeOf(definition: CheckDefinition | undefined): string {
  if (!definition) return '';
  if (definition.ttlMs !== undefined) return 'ttl';
  if (definition.script) return 'script';
  for (const kind of ['http', 'tcp', 'udp', 'grpc', 'h2ping'] as const) if (definition[kind] !== undefined) return kind;
  return 'alias';
}

export function intervalOf(definition: CheckDefinition | undefined): string {
  return definition?.intervalMs === undefined ? '' : goDuration(definition.intervalMs);
}

export function timeoutOf(definition: CheckDefinition | undefined): string {
  return definition?.timeoutMs === undefined ? '' : goDuration(definition.timeoutMs);
}
