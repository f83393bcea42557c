/**
 * Reads the JSON with which Curator's service discovery registers an instance. Spring Cloud Zookeeper and Dubbo use the
 * same format with their own payloads. The result is replicated state, so a change needs a feature level.
 */

import { QuorateError } from '../../../../base/errors.js';
import type { Key } from '../../../../base/ids.js';
import { isObject, type JsonObject, parseObject } from '../../../../base/json/json-object.js';
import { limits } from '../../../../base/limits.js';
import { withoutBrackets } from '../../../../base/settings/address.js';
import { wellFormed } from '../../../../base/text/well-formed.js';
import { instanceJson } from '../../../model/instance.js';
import { type StatusName, statusOfName } from '../../../model/instance-status.js';
import { checkAddress, checkLabel, checkMetadata } from '../../../model/validate.js';
import type { InstanceZnode } from './paths.js';

/** The `zookeeper` field in the stored JSON of an instance that a znode registered. */
export interface ZnodeSource {
  readonly path: Key;
  /** True if the znode's data already tells its readers not to use the instance. */
  readonly isDisabled: boolean;
}

export function sourceOf({ zookeeper }: JsonObject): ZnodeSource | undefined {
  if (!isObject(zookeeper) || typeof zookeeper.path !== 'string') return undefined;
  return { path: zookeeper.path as Key, isDisabled: zookeeper.isDisabled === true };
}

/** Returns the instance's JSON, or the reason why the data does not describe a valid instance. */
export function readRegistration(znode: InstanceZnode, data: Uint8Array, atMs: number): Uint8Array | string {
  if (data.length > limits.znodeInstanceBytes)
    return `its data is ${data.length} bytes, but the limit is ${limits.znodeInstanceBytes} bytes`;
  const node = parseObject(withoutBom(data));
  if (!node) return 'its data is not a JSON object in UTF-8';
  if (typeof node.name !== 'string' || typeof node.id !== 'string' || typeof node.address !== 'string')
    return 'name, id and address must be strings';
  const [plain, secure] = [node.port ?? 0, node.sslPort ?? 0];
  if (!isPort(plain) || !isPort(secure)) return 'port and sslPort must be numbers from 0 to 65535, or null';
  const address = withoutBrackets(wellFormed(node.address));
  const { instance_status: springStatus, ...metadata } = metadataOf(node.payload);
  const problem = problemOf(() => checkAddress(address)) ?? problemOf(() => checkMetadata(metadata));
  if (problem) return problem;
  const status = node.enabled === false ? 'DRAINING' : statusOf(springStatus);
  const ports: Record<string, number> = secure > 0 ? { secure } : {};
  const { namespace, service, id, path } = znode;
  const instance = {
    namespace,
    service,
    id,
    address,
    port: plain || secure,
    ports,
    status: statusOfName(status),
    metadata,
    zone: labelOf(metadata.zone),
    version: labelOf(metadata.version),
    weight: 0,
    checks: [],
  };
  const zookeeper: ZnodeSource = { path, isDisabled: status !== 'UP' };
  return instanceJson(instance, atMs, { zookeeper });
}

/** Curator's JSON parser skips a UTF-8 byte order mark, which a static instance loaded from a file may have. */
function withoutBom(data: Uint8Array): Uint8Array {
  return data[0] === 0xef && data[1] === 0xbb && data[2] === 0xbf ? data.subarray(3) : data;
}

function isPort(value: unknown): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= 65_535;
}

function metadataOf(payload: unknown): Record<string, string> {
  const entries = isObject(payload) && isObject(payload.metadata) ? Object.entries(payload.metadata) : [];
  return Object.fromEntries(
    entries
      .filter(([key, value]) => key !== '' && typeof value !== 'object')
      .map(([key, value]) => [wellFormed(key), wellFormed(String(value))]),
  );
}

/** Spring's load balancer uses an instance whose status is blank or UP, in any case. */
function statusOf(springStatus = ''): StatusName {
  if (/^(?:\s*|up)$/i.test(springStatus)) return 'UP';
  if (springStatus === 'OUT_OF_SERVICE') return 'DRAINING';
  return springStatus === 'STARTING' ? 'STARTING' : 'DOWN';
}

function labelOf(text = ''): string {
  return problemOf(() => checkLabel(text, 'label')) ? '' : text;
}

function problemOf(check: () => void): string | undefined {
  try {
    check();
    return undefined;
  } catch (error) {
    if (error instanceof QuorateError) return error.message;
    throw error;
  }
}
