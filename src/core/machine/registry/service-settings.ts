/** Parses the service settings that the state machine needs. src/core/model/service-settings.ts defines the format. */

import type { AllFields } from '../../../base/all-fields.js';
import { isObject, type JsonObject, objectBytes, parseObject } from '../../../base/json/json-object.js';
import type { SelfPreservationSettings } from '../../../base/registry/self-preservation.js';
import type { ServiceSettings } from '../../../wire/proto/gen/quorate.js';
import { selfPreservationDefaults } from '../../model/service-settings.js';
import { replaySince } from '../replay-levels.js';

export interface MachineSettings {
  readonly guard: SelfPreservationSettings;
  /** True if the service has default checks, which apply to instances without their own. */
  readonly checked: boolean;
  /** The number of usable instances that operators must leave, or 0. */
  readonly minUsable: number;
}

/** The defaults for a service that has no stored settings. */
export const NO_SETTINGS: MachineSettings = { guard: selfPreservationDefaults, checked: false, minUsable: 0 };

export function parseSettings(json: Uint8Array): MachineSettings {
  const settings = parseObject(json) ?? {};
  const selfPreservation: JsonObject = isObject(settings.guard) ? settings.guard : {};
  return {
    guard: {
      off: selfPreservation.off === true,
      percent: positive(selfPreservation.percent, selfPreservationDefaults.percent),
      atLeast: positive(selfPreservation.atLeast, selfPreservationDefaults.atLeast),
      windowMs: positive(selfPreservation.windowMs, selfPreservationDefaults.windowMs),
      holdMs: positive(selfPreservation.holdMs, selfPreservationDefaults.holdMs),
    },
    checked: Array.isArray(settings.checks) && settings.checks.length > 0,
    minUsable: positive(settings.minUsable, 0),
  };
}

/** Every client can send the omitted fields. A new one must be kept, or an older client's write would remove it. */
const keptSince = {
  routing: replaySince.serviceRouting,
  minDrainMs: replaySince.minDrainTime,
  minUsable: replaySince.minUsable,
} satisfies AllFields<ServiceSettings, 'namespace' | 'name' | 'version' | 'guard' | 'policy' | 'checks'>;

/** Adds the stored value of each setting that older clients cannot send, unless the new settings have one. */
export function withKeptSettings(json: Uint8Array, stored: Uint8Array, level: number): Uint8Array {
  const [settings, before] = [parseObject(json), parseObject(stored)];
  if (!settings || !before) return json;
  const kept = Object.entries(keptSince)
    .filter(([name, from]) => level >= from && settings[name] === undefined && before[name] !== undefined)
    .map(([name]) => ({ [name]: before[name] }));
  return kept.length === 0 ? json : objectBytes(settings, ...kept);
}

/** Parses a positive integer from a JSON number or string. Proto3 JSON writes 64-bit integers as strings. */
function positive(value: unknown, fallback: number): number {
  const number = Number(value);
  return Number.isSafeInteger(number) && number > 0 ? number : fallback;
}
