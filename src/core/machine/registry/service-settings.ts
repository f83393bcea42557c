/** What the settings of a service (src/core/model/service-settings.ts has their form) say to the machine. */
import { guardDefaults } from '../../model/service-settings.js';
import { isObject, type JsonObject, parseObject } from './json-object.js';

export interface GuardSettings {
  readonly off: boolean;
  readonly percent: number;
  readonly atLeast: number;
  readonly windowMs: number;
  readonly holdMs: number;
}

export interface MachineSettings {
  readonly guard: GuardSettings;
  /** Instances that name no checks have those of the service. */
  readonly checked: boolean;
}

/** Of a service that nobody has settled anything for. */
export const NO_SETTINGS: MachineSettings = { guard: guardDefaults, checked: false };

export function parseSettings(json: Uint8Array): MachineSettings {
  const settings = parseObject(json) ?? {};
  const guard: JsonObject = isObject(settings.guard) ? settings.guard : {};
  return {
    guard: {
      off: guard.off === true,
      percent: positive(guard.percent, guardDefaults.percent),
      atLeast: positive(guard.atLeast, guardDefaults.atLeast),
      windowMs: positive(guard.windowMs, guardDefaults.windowMs),
      holdMs: positive(guard.holdMs, guardDefaults.holdMs),
    },
    checked: Array.isArray(settings.checks) && settings.checks.length > 0,
  };
}

/** A whole number, as JSON number or string (proto3 JSON writes 64-bit ones so). */
function positive(value: unknown, byDefault: number): number {
  const number = Number(value);
  return Number.isSafeInteger(number) && number > 0 ? number : byDefault;
}
