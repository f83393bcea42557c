/**
 * What an agent says of an instance beside what every instance has. An agent is Consul's word for who registers the services of a machine (a node) and looks
 * after their checks. It stands in the instance's JSON, so that whoever reads instances has one place to look; and what machines are called, in records of their own.
 */
import { asBuffer } from '../../base/bytes.js';
import type { Key } from '../../base/ids.js';
import { readAgentInstance, readNode } from './agent-record-reader.js';
import type { KeyVersion } from './key-version.js';
import { StoredFields } from './stored-fields.js';

export type CheckStatus = 'passing' | 'warning' | 'critical';

/** How a check is made; durations in milliseconds. Absent: not of this kind, or the default. */
export interface CheckDefinition {
  /** Nobody looks: the service says that it is well, at least so often. */
  readonly ttlMs?: number;
  readonly http?: string;
  readonly method?: string;
  readonly header?: Readonly<Record<string, readonly string[]>>;
  readonly body?: string;
  readonly tcp?: string;
  readonly udp?: string;
  readonly grpc?: string;
  readonly h2ping?: string;
  /** Over TLS, where the kind can be both. */
  readonly tls?: boolean;
  /** Absent in checks stored by 0.2.0, which ignored TLS for TCP checks and verified no certificate for gRPC checks. */
  readonly strictTls?: boolean;
  readonly tlsServerName?: string;
  readonly tlsSkipVerify?: boolean;
  readonly disableRedirects?: boolean;
  /** Copies the state of this service of the same node, or of this node. */
  readonly aliasService?: string;
  readonly aliasNode?: string;
  readonly intervalMs?: number;
  readonly timeoutMs?: number;
  /** Results in a row that change the status, beyond the first. */
  readonly successBeforePassing?: number;
  readonly failuresBeforeWarning?: number;
  readonly failuresBeforeCritical?: number;
  /** Critical for so long, and the service goes. */
  readonly deregisterAfterMs?: number;
}

export interface CheckRecord {
  readonly id: string;
  readonly name: string;
  readonly status: CheckStatus;
  readonly notes?: string;
  readonly output?: string;
  /** Undefined: it is written as somebody says, and nobody looks. */
  readonly definition?: CheckDefinition;
  /** When the status last changed, milliseconds since 1970. */
  readonly changedAtMs: number;
  /** When the output was last written. */
  readonly reportedAtMs?: number;
  /** Why the stored check cannot be run. It is critical until it is registered again. */
  readonly problem?: string;
}

export interface TaggedAddress {
  readonly address: string;
  readonly port: number;
}

export interface AgentRecord {
  readonly node: string;
  /** As the agent knows the service: keys hold no such names. */
  readonly id: string;
  readonly name: string;
  /** Absent: that of its node. */
  readonly address?: string;
  readonly tags?: readonly string[];
  readonly taggedAddresses?: Readonly<Record<string, TaggedAddress>>;
  readonly weights?: { readonly passing: number; readonly warning: number };
  readonly enableTagOverride?: boolean;
  readonly kind?: string;
  readonly checks?: readonly CheckRecord[];
  /** Why its whole node is out of service. */
  readonly nodeFault?: string;
  /** Why the stored service cannot be used. It is critical until it is registered again. */
  readonly problem?: string;
}

export interface NodeRecord {
  readonly name: string;
  readonly address: string;
  /** Chosen by who registered it; absent: made from the name. */
  readonly id?: string;
  readonly meta?: Readonly<Record<string, string>>;
  readonly taggedAddresses?: Readonly<Record<string, string>>;
  /** Registered by somebody else: no agent there says that it is alive. */
  readonly external?: boolean;
  readonly checks?: readonly CheckRecord[];
  /** Why the stored node has no address. */
  readonly problem?: string;
}

/** What programs look for that want to know Consul's servers: the members, each on a node of its own. Nobody registers it. */
export const membersService = 'consul';

/** Where nodes are in the key space, as JSON: `/quorate/consul/node/{name}`. */
export const nodeRoot = '/quorate/consul/node/' as Key;

export function nodeKey(name: string): Key {
  return `${nodeRoot}${keyPart(name)}` as Key;
}

/** Whatever text, as a part of a key; half a character becomes a replacement character. */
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

/** A test that needs no parsing. False means that the instance was not registered through Consul's API. */
export function mayHaveAgent({ value }: KeyVersion): boolean {
  return asBuffer(value).includes(agentField);
}

/** Returns undefined if the instance was not registered through Consul's API. */
export function agentOfVersion(version: KeyVersion): AgentRecord | undefined {
  return mayHaveAgent(version) ? readAgentInstance(StoredFields.parse(version.value))?.agent : undefined;
}
