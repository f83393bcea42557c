/**
 * Records for Consul's API. In Consul, an agent registers the services of one host (a node) and runs their checks. The
 * Consul-specific fields of a service are stored in its instance's JSON, so that readers need only one key. Nodes have
 * their own records.
 */
import { asBuffer } from '../../base/bytes.js';
import type { Key } from '../../base/ids.js';
import { readAgentInstance, readNode } from './agent-record-reader.js';
import { agentRoot } from './consul-keys.js';
import type { KeyVersion } from './key-version.js';
import { StoredFields } from './stored-fields.js';

export type CheckStatus = 'passing' | 'warning' | 'critical';

/**
 * The definition of a Consul check. Durations are in milliseconds. An absent field does not apply or has its default.
 */
export interface CheckDefinition {
  /** Makes this a TTL check: nothing probes the service, which must report its own status at least this often. */
  readonly ttlMs?: number;
  readonly http?: string;
  readonly method?: string;
  readonly header?: Readonly<Record<string, readonly string[]>>;
  readonly body?: string;
  readonly tcp?: string;
  readonly udp?: string;
  readonly grpc?: string;
  readonly h2ping?: string;
  /** Makes this a script check. Only the agent's own files have the command. */
  readonly script?: boolean;
  /** Use TLS, for check types where it is optional. */
  readonly tls?: boolean;
  /** Absent in checks stored by 0.2.0, which ignored TLS for TCP checks and verified no certificate for gRPC checks. */
  readonly strictTls?: boolean;
  readonly tlsServerName?: string;
  readonly tlsSkipVerify?: boolean;
  readonly disableRedirects?: boolean;
  /** An alias check mirrors the health of this service on the same node, or of `aliasNode`. */
  readonly aliasService?: string;
  readonly aliasNode?: string;
  readonly intervalMs?: number;
  readonly timeoutMs?: number;
  /** The number of consecutive results, beyond the first, that are needed to change the status. */
  readonly successBeforePassing?: number;
  readonly failuresBeforeWarning?: number;
  readonly failuresBeforeCritical?: number;
  /** Deregister the service once the check has been critical for this long. */
  readonly deregisterAfterMs?: number;
}

export interface CheckRecord {
  readonly id: string;
  readonly name: string;
  readonly status: CheckStatus;
  readonly notes?: string;
  readonly output?: string;
  /** Undefined if the status is set externally and no member runs the check. */
  readonly definition?: CheckDefinition;
  /** When the status last changed, in Unix milliseconds. */
  readonly changedAtMs: number;
  /** When the check's output was last written. */
  readonly reportedAtMs?: number;
  /** The reason why the stored check cannot be run. The check stays critical until it is registered again. */
  readonly problem?: string;
}

export interface TaggedAddress {
  readonly address: string;
  readonly port: number;
}

export interface ServicePort {
  readonly name: string;
  readonly port: number;
  readonly isDefault?: boolean;
}

export interface AgentRecord {
  readonly node: string;
  /** The original Consul service id and name, which may contain characters that keys do not allow. */
  readonly id: string;
  readonly name: string;
  /** If absent, the node's address is used. */
  readonly address?: string;
  /** The registration's `Ports`. The instance's main port and named ports are derived from them. */
  readonly ports?: readonly ServicePort[];
  readonly tags?: readonly string[];
  readonly taggedAddresses?: Readonly<Record<string, TaggedAddress>>;
  readonly weights?: { readonly passing: number; readonly warning: number };
  readonly enableTagOverride?: boolean;
  readonly kind?: string;
  readonly checks?: readonly CheckRecord[];
  /** The reason why the service's whole node is out of service. */
  readonly nodeFault?: string;
  /**
   * While the host's agent is unreachable, self-preservation reports the node as alive for this service until this Unix
   * time, in milliseconds. It is 0 once self-preservation has ended, and absent after the agent has reconnected.
   */
  readonly heldUntilMs?: number;
  /** The reason why the stored service is unusable. The service stays critical until it is registered again. */
  readonly problem?: string;
}

export interface NodeRecord {
  readonly name: string;
  readonly address: string;
  /** The node id from the registration. If absent, the id is derived from the name. */
  readonly id?: string;
  readonly meta?: Readonly<Record<string, string>>;
  readonly taggedAddresses?: Readonly<Record<string, string>>;
  /** True for an external node, which has no agent to report that it is alive. */
  readonly external?: boolean;
  readonly checks?: readonly CheckRecord[];
  /** Present if the host runs `quorate agent`, even while that agent is down. */
  readonly agent?: DeclaredIds;
  /** The reason why the stored node has no address. */
  readonly problem?: string;
}

/** The IDs of the services and checks in an agent's definition files. */
export interface DeclaredIds {
  readonly services: readonly string[];
  readonly checks: readonly string[];
}

/** The node check of a host whose agent's lease has expired. The state machine depends on its name and output. */
export const lostHostCheck = {
  id: 'serfHealth',
  name: 'Serf Health Status',
  status: 'critical',
  output: 'Agent not live or unreachable',
} as const;

/** Returns when a host was marked as lost, in Unix milliseconds, or undefined if it is not lost. */
export function lostSince({ agent, checks }: NodeRecord): number | undefined {
  return agent && checks?.find(({ id, status }) => id === lostHostCheck.id && status === 'critical')?.changedAtMs;
}

/** Whether the check connects to a target or runs a script. On a host with an agent, the agent runs these checks. */
export function isProbed({ definition, problem }: CheckRecord): boolean {
  return definition?.intervalMs !== undefined && problem === undefined;
}

/** The registry weight that equals a Consul weight of 1. */
export const consulWeightUnit = 100;

/** Returns the weights that Consul clients balance by: those registered with Consul, unless an operator has set one. */
export function consulWeights(
  { weight, weightOverride }: { readonly weight: number; readonly weightOverride: object | null },
  agent: AgentRecord | undefined,
): NonNullable<AgentRecord['weights']> {
  const own = agent?.weights ?? { passing: 1, warning: 1 };
  if (agent && !weightOverride) return own;
  const passing = Math.max(1, Math.round(weight / consulWeightUnit));
  return { passing, warning: Math.min(own.warning, passing) };
}

/** The built-in service through which Consul clients discover servers. It lists each member on its own node. */
export const membersService = 'consul';

/** Nodes are stored as JSON at `/quorate/consul/node/{name}`. */
export const nodeRoot = '/quorate/consul/node/' as Key;
/** The ID of the check that fails while a node is in maintenance mode. */
export const nodeMaintenance = '_node_maintenance';

export function nodeKey(name: string): Key {
  return `${nodeRoot}${keyPart(name)}` as Key;
}

export function agentKey(node: string): Key {
  return `${agentRoot}${keyPart(node)}` as Key;
}

/** Percent-encodes arbitrary text for use in a key. A lone surrogate becomes U+FFFD. */
export function keyPart(text: string): string {
  return encodeURIComponent(Buffer.from(text).toString());
}

/** The inverse of keyPart. Returns a part with invalid percent-encoding unchanged. */
export function textOfKeyPart(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

/** @param problems receives a message for each invalid field */
export function nodeRecordOf({ key, value }: KeyVersion, problems: string[] = []): NodeRecord {
  return readNode(StoredFields.parse(value, problems), textOfKeyPart(key.slice(nodeRoot.length)));
}

const agentField = Buffer.from('"agent":{');

/** A cheap pre-check without parsing. If it returns false, the instance was not registered through Consul's API. */
export function mayHaveAgent({ value }: KeyVersion): boolean {
  return asBuffer(value).includes(agentField);
}

/** Returns undefined if the instance was not registered through Consul's API. */
export function agentOfVersion(version: KeyVersion): AgentRecord | undefined {
  return mayHaveAgent(version) ? readAgentInstance(StoredFields.parse(version.value))?.agent : undefined;
}
