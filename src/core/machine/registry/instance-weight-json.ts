/** Applies an operator's weight to an instance's JSON, so that readers of `weight` need not know about overrides. */
import { isObject, parseObject } from '../../../base/json/json-object.js';
import type { InstanceFields, InstanceJson } from '../../model/instance.js';

/** An override as stored in its own record. Field names follow registry.proto. */
export interface WeightOverride {
  readonly weight: number;
  readonly operatorName: string;
  readonly setAtMs: string;
}

type OverrideFields = Record<keyof NonNullable<InstanceJson['weightOverride']>, unknown>;

export function parseWeightOverride(json: Uint8Array): WeightOverride | undefined {
  return parseObject(json) as WeightOverride | undefined;
}

/** Returns the fields that give the instance this override, or its own weight if there is none. */
export function weightFields(instance: InstanceFields, override: WeightOverride | undefined): InstanceFields {
  const ownWeight = isObject(instance.weightOverride) ? instance.weightOverride.ownWeight : instance.weight;
  if (!override) return { weight: ownWeight, weightOverride: undefined };
  const { weight, operatorName, setAtMs } = override;
  return { weight, weightOverride: { ownWeight, operatorName, setAtMs } satisfies OverrideFields };
}
