/** An evacuation moves the traffic of the services that match one pattern to another region. */
import type { Key } from '../../base/ids.js';
import { EVACUATION_ROOT } from './registry-keys.js';
import { matchesText } from './service-pattern.js';

/** Stored as JSON, so the field names are part of the storage format. */
export interface EvacuationRecord {
  readonly pattern: string;
  readonly excluded: readonly string[];
  /** The name of the sync whose source takes the traffic. */
  readonly region: string;
  /** False while the sync checks its source. */
  readonly started: boolean;
  readonly operatorName: string;
  readonly reason: string;
  readonly atMs: number;
}

export interface Evacuation extends EvacuationRecord {
  /** The revision of its last step. */
  readonly revision: number;
}

export const evacuationSteps = ['request', 'start', 'cancel', 'end'] as const;
export type EvacuationStep = (typeof evacuationSteps)[number];

export function evacuationKey(pattern: string): Key {
  return `${EVACUATION_ROOT}${pattern}` as Key;
}

/** @param path `{namespace}/{service}` */
export function covers({ pattern, excluded }: Pick<EvacuationRecord, 'pattern' | 'excluded'>, path: string): boolean {
  return matchesText(pattern, path) && !excluded.some((each) => matchesText(each, path));
}
