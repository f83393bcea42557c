/** The stored form of a service that a Nacos client has created or changed. It keeps an empty service listed. */
import * as z from 'zod';
import type { Key } from '../../../base/ids.js';
import { parseObject } from '../../../base/json/json-object.js';
import { currentVersion } from '../../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import { NACOS_SERVICE_ROOT } from '../../../core/model/registry-keys.js';
import type { ServiceName } from '../../../server/registry/indexed-service.js';
import { pathOf } from './names.js';

const storedService = z.object({
  /** The service's original name (see originalName). */
  service: z.string(),
  /** Lists report all hosts as healthy while at most this share of them is. 0 turns that off. */
  protectThreshold: z.number().min(0).max(1),
  metadata: z.record(z.string(), z.string()),
  ephemeral: z.boolean(),
});

export type ServiceRecord = z.output<typeof storedService>;

export function serviceKey(name: ServiceName): Key {
  return `${NACOS_SERVICE_ROOT}${pathOf(name)}` as Key;
}

/** An invalid record counts as missing, so that creating the service again repairs it. */
export function serviceRecordOf(version: KeyVersion | undefined): ServiceRecord | undefined {
  return version && storedService.safeParse(parseObject(version.value)).data;
}

export function findServiceRecord(machine: StateMachine, name: ServiceName): ServiceRecord | undefined {
  return serviceRecordOf(currentVersion(machine, serviceKey(name)));
}
