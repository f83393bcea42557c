/** A replica's status, which it publishes in the metadata of its own registration for `quorate region status`. */

import { regionOriginKind, syncNamespace } from '../../base/registry/origin.js';
import { liveReplicas, replicaHealthOf } from '../../base/registry/replicas.js';
import type { CallOptions } from '../../client/options.js';
import type { Instance } from '../../client/registry/instance.js';
import type { RegistryClient } from '../../client/registry/registry.js';
import { type Pattern, parsePattern, patternText } from '../../core/model/service-pattern.js';

/** By the revision of a request to evacuate: `ready`, or why the source cannot serve. */
export type Verdicts = ReadonlyMap<number, string>;
export const ready = 'ready';

export interface ReplicaReport {
  readonly patterns: readonly Pattern[];
  readonly excluded: readonly Pattern[];
  /** The positions of the patterns that match no service at the source. */
  readonly unmatched: readonly number[];
  readonly verdicts: Verdicts;
  readonly always: boolean;
  /** When a quorum of the source last confirmed a read, in Unix milliseconds. */
  readonly lastContactAtMs: number | null;
  /** The first of the replica's problems, or empty. */
  readonly problem: string;
}

/** With these limits, a report fits in an instance's metadata. */
export const maxPatternsLength = 8_192;
export const maxExcludedLength = 2_048;
const maxProblemLength = 1_000;
const maxUnmatched = 100;
const maxVerdicts = 3;
const verdictPrefix = 'evacuation.';

export function reportMetadata(report: ReplicaReport): Instance['metadata'] {
  const { patterns, excluded, unmatched, verdicts, always, lastContactAtMs, problem } = report;
  const newest = [...verdicts].sort(([a], [b]) => b - a).slice(0, maxVerdicts);
  return {
    services: patterns.map(patternText).join(),
    excluded: excluded.map(patternText).join(),
    unmatched: unmatched.slice(0, maxUnmatched).join(),
    always: String(always),
    lastContactAtMs: String(lastContactAtMs ?? ''),
    problem: problem.slice(0, maxProblemLength),
    ...Object.fromEntries(
      newest.map(([revision, text]) => [verdictPrefix + revision, text.slice(0, maxProblemLength)]),
    ),
  };
}

export function reportOf({ metadata }: Pick<Instance, 'metadata'>): ReplicaReport {
  const { services = '', excluded = '', unmatched } = metadata;
  const patternsIn = (texts: string) => texts.split(',').flatMap((text) => parsePattern(text) ?? []);
  const verdicts = Object.entries(metadata).filter(([key]) => key.startsWith(verdictPrefix));
  return {
    patterns: patternsIn(services),
    excluded: patternsIn(excluded),
    unmatched: unmatched ? unmatched.split(',').map(Number) : [],
    verdicts: new Map(verdicts.map(([key, text]) => [Number(key.slice(verdictPrefix.length)), text])),
    ...replicaHealthOf(metadata),
  };
}

/** Tells a region sync's replica from a Kubernetes sync's. */
export function isReplica({ origin }: Instance): boolean {
  return origin?.kind === regionOriginKind;
}

/** Resolves to a region sync's live replicas, oldest first. */
export async function replicasOf(registry: RegistryClient, name: string, options?: CallOptions): Promise<Instance[]> {
  return liveReplicas(await registry.listInstances(syncNamespace, name, options)).filter(isReplica);
}
