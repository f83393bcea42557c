/** The stored form of an instance registered through the Eureka API. */
import { limits } from '../../base/limits.js';
import { instanceJson } from '../../core/model/instance.js';
import { statusOfName } from '../../core/model/instance-status.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { checkMetadata } from '../../core/model/validate.js';
import { withFields } from '../../server/registry/instance-writes.js';
import type { InstanceName } from '../../server/registry/registrar.js';
import { type EurekaRecord, entryOf } from './entry.js';
import type { Registration } from './registration.js';
import { toNative } from './status.js';

type Metadata = Registration['metadata'];
export type Stored = EurekaRecord & Pick<Registration, 'ipAddr' | 'metadata'>;

export function storedJson({ namespace, service, id }: InstanceName, stored: Stored, registeredAtMs: number): Buffer {
  const { ipAddr: address, metadata, details, source } = stored;
  const secure = details.securePort.enabled ? details.securePort.number : 0;
  const port = details.port.enabled && !details.port.placeholder ? details.port.number : secure;
  const ports: Record<string, number> = secure > 0 ? { secure } : {};
  const status = statusOfName(toNative(details.status));
  const { zone = '', version = '' } = labelsIn(metadata);
  const instance = {
    namespace,
    service,
    id,
    address,
    port,
    ports,
    status,
    metadata,
    zone,
    version,
    weight: 0,
    checks: [],
  };
  return instanceJson(instance, registeredAtMs, { eureka: { details, source } satisfies EurekaRecord });
}

/**
 * Returns an instance's stored JSON with additional metadata, whichever protocol registered it.
 * @throws QuorateError INVALID_FIELD
 */
export function withMetadata(version: KeyVersion, more: Metadata): Uint8Array {
  const entry = entryOf(version);
  const metadata = { ...entry.stored.metadata, ...more };
  checkMetadata(metadata);
  const own = entry.source
    ? { ...labelsIn(metadata), eureka: { details: entry.details, source: 'client' } satisfies EurekaRecord }
    : {};
  return withFields(version, { metadata }, own);
}

/**
 * Extracts the zone and version. Spring applications put them in metadata, but selectors and DNS use the dedicated
 * fields.
 */
function labelsIn({ zone, version }: Metadata): { zone: string | undefined; version: string | undefined } {
  const label = (text: string | undefined) =>
    text && text.length <= limits.labelLength && !/\p{Cc}/u.test(text) ? text : undefined;
  return { zone: label(zone), version: label(version) };
}
