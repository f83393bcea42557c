import { QuorateError } from '../../base/errors.js';
import { Health, type Health__Output } from '../../wire/proto/gen/quorate/v1/Health.js';
import { InstanceStatus, type InstanceStatus__Output } from '../../wire/proto/gen/quorate/v1/InstanceStatus.js';

const statuses = {
  UP: InstanceStatus.UP,
  DRAINING: InstanceStatus.DRAINING,
  DOWN: InstanceStatus.DOWN,
  STARTING: InstanceStatus.STARTING,
} as const;
const healths = {
  PASSING: Health.PASSING,
  FAILING: Health.FAILING,
  SUSPECT: Health.SUSPECT,
  UNCHECKED: Health.UNCHECKED,
} as const;

/** Statuses are stored by their enum names from the proto file. */
export type StatusName = keyof typeof statuses;
export type HealthName = keyof typeof healths;

/**
 * The defaults for an instance without a status or health. The state machine depends on them, so changing them requires
 * a feature level.
 */
export const defaultStatus: StatusName = 'UP';
export const defaultHealth: HealthName = 'PASSING';

const statusNames = namesOf<StatusName>(statuses);
const healthNames = namesOf<HealthName>(healths);

function namesOf<Name extends string>(numbers: Readonly<Record<Name, number>>): ReadonlyMap<number, Name> {
  const names = new Map<number, Name>();
  for (const name in numbers) names.set(numbers[name], name);
  return names;
}

/** Returns the enum name of an instance status, or undefined if the number is not a valid status. */
export function statusName(status: number): StatusName | undefined {
  return statusNames.get(status);
}

/** Returns the enum name of a health value, or undefined if the number is not valid. */
export function healthName(health: number): HealthName | undefined {
  return healthNames.get(health);
}

/** Converts a stored status name to its enum number. */
export function statusOfName(name: StatusName | undefined): InstanceStatus__Output {
  return statuses[name ?? defaultStatus];
}

/** Converts a stored health name to its enum number. */
export function healthOfName(name: HealthName | undefined): Health__Output {
  return healths[name ?? defaultHealth];
}

/** @throws QuorateError INVALID_FIELD if the status is not valid. Protobuf passes unknown enum numbers through. */
export function checkStatus(status: InstanceStatus__Output, field = 'status'): StatusName {
  const name = statusNames.get(status);
  if (name !== undefined) return name;
  throw new QuorateError('INVALID_FIELD', `${field} ${status} must be UP (1), DRAINING (2), DOWN (3) or STARTING (4)`, {
    field,
  });
}
