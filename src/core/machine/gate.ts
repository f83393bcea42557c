/** The one place that decides whether a freeze or a release policy stops a command, from the scope that it declares. */
import { message } from '../model/messages/message.js';
import type { ConfigChange } from '../model/publication.js';
import type { Release } from '../model/releases/release.js';
import type { Rollout } from '../model/releases/rollout.js';
import { failure } from './failure.js';
import type { Parts } from './parts.js';
import { analysisRequired, checkPolicy } from './releases/policy.js';
import type { ErrorResult } from './types.js';

export interface TouchedNamespace {
  readonly namespace: string;
  /** Set if the namespace changes only through a layer. */
  readonly derived?: boolean | undefined;
}

interface Ordinary {
  readonly mode: 'ordinary';
  readonly touches: readonly TouchedNamespace[];
  /** The documents whose release policies apply. Without `rollout`, all consumers get them at once. */
  readonly publishes?: { readonly changes: readonly ConfigChange[]; readonly rollout: Rollout | undefined };
  /** A release that advances without a healthy result. */
  readonly skipsAnalysisOf?: Release | undefined;
}

export type ChangeScope =
  | Ordinary
  /** A rollback ends an incident. An override needs its own permission, which the command must require. */
  | { readonly mode: 'rollback' | 'override' }
  /** The cluster's own work has no caller to reject. It asks `freezeError`, records that it waits, and continues later. */
  | { readonly mode: 'waits' }
  | { readonly mode: 'exempt'; readonly reason: string };

export const scopes = {
  ordinary: (touches: readonly TouchedNamespace[]): Ordinary => ({ mode: 'ordinary', touches }),
  publishing: (changes: readonly ConfigChange[], rollout?: Rollout): Ordinary => ({
    mode: 'ordinary',
    touches: changes,
    publishes: { changes, rollout },
  }),
  rollback: { mode: 'rollback' },
  override: { mode: 'override' },
  waits: { mode: 'waits' },
  exempt: (reason: string): ChangeScope => ({ mode: 'exempt', reason }),
  noNamespace: { mode: 'exempt', reason: 'it belongs to no namespace' },
  instances: { mode: 'exempt', reason: 'instances must come, go and shed traffic during an incident' },
} as const;

/** The order of the checks is part of the released feature levels, because errors are stored with request IDs. */
export function checkScope(parts: Parts, scope: ChangeScope): ErrorResult | undefined {
  if (scope.mode !== 'ordinary') return undefined;
  const { touches, publishes, skipsAnalysisOf: release } = scope;
  return (
    (publishes && checkPolicy(parts, publishes, publishes.rollout)) ??
    freezeError(parts, touches) ??
    (release && parts.rules.policyOfRelease(release).requireSignal ? analysisRequired(release.namespace) : undefined)
  );
}

/** Returns the error for the first frozen namespace, if there is one. */
export function freezeError(
  { rules, wallMs }: { readonly rules: Pick<Parts['rules'], 'freezeOf'>; readonly wallMs: number },
  touches: readonly TouchedNamespace[],
): ErrorResult | undefined {
  for (const { namespace, derived = false } of touches) {
    const freeze = rules.freezeOf(namespace, wallMs);
    if (!freeze) continue;
    // The owner of a layer may have no access to the namespaces that use it.
    const text = derived
      ? message('dependentFrozen', namespace, freeze.untilMs)
      : message('namespaceFrozen', namespace, freeze.untilMs, freeze.reason);
    return failure('NAMESPACE_FROZEN', text, { namespace, untilMs: String(freeze.untilMs) });
  }
  return undefined;
}
