/** Applies each service's self-preservation settings to its instances on lost hosts. */

import type { Key } from '../../../base/ids.js';
import { hasRecovered, wouldTrigger } from '../../../base/registry/self-preservation.js';
import type { OnLostHost } from '../../../core/machine/registry/unrenewed.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { parseInstanceKey } from '../../../core/model/registry-keys.js';

export interface LostInstance extends OnLostHost {
  /** See AgentRecord. */
  readonly heldUntilMs: number | undefined;
}

export interface Holds {
  /** The new `heldUntilMs` of each instance whose hold starts, is shortened or ends. */
  readonly changes: ReadonlyMap<Key, number>;
  /** False if no instance is held, or was lost recently enough to be held later. */
  readonly isActive: boolean;
}

/**
 * Returns the instances whose hosts have not renewed since an outage, while their service has a healthy instance on a
 * host that has. This is the rule of core/machine/registry/unrenewed.ts.
 */
export function replacedAmong(machine: StateMachine, lost: readonly LostInstance[]): Set<Key> {
  return new Set(machine.replacedOnLostHosts(lost.filter(({ heldUntilMs }) => heldUntilMs !== 0)));
}

/**
 * @param isPartitioned true to keep the last instances of a service, however few they are
 * @param replaced the instances that are neither kept nor counted
 */
export function planHolds(
  machine: Pick<StateMachine, 'service'>,
  lost: readonly LostInstance[],
  now: number,
  isPartitioned = false,
  replaced: ReadonlySet<Key> = new Set(),
): Holds {
  const byService = new Map<NonNullable<ReturnType<StateMachine['service']>>, LostInstance[]>();
  for (const instance of lost) {
    const name = parseInstanceKey(instance.key);
    const state = name && machine.service(name.namespace, name.service);
    if (state && !byService.get(state)?.push(instance)) byService.set(state, [instance]);
  }
  const changes = new Map<Key, number>([...replaced].map((key) => [key, 0]));
  let isActive = false;
  for (const [{ local, isCoveredRemotely, suspects, ended, settings }, instances] of byService) {
    const { guard: selfPreservation } = settings;
    const isOff = selfPreservation.off || isCoveredRemotely;
    const counted = instances.filter(({ key }) => !replaced.has(key));
    const held = counted.filter(({ heldUntilMs }) => heldUntilMs);
    const recent = counted.filter(
      (each) => each.heldUntilMs === undefined && now - each.lostAtMs < selfPreservation.windowMs,
    );
    // An instance that was lost long ago is still listed, as critical, but no longer counts.
    const alive = local - suspects - instances.length;
    const expired = held.length + recent.length + suspects + ended;
    const isHolding =
      held.some(({ heldUntilMs = 0 }) => heldUntilMs > now) || suspects > 0 || (isPartitioned && alive === 0);
    const holdMs = hasRecovered(selfPreservation, alive, alive + expired)
      ? Math.min(selfPreservation.windowMs, selfPreservation.holdMs)
      : selfPreservation.holdMs;
    if (!isOff && (isHolding || wouldTrigger(selfPreservation, expired, alive + expired)))
      for (const { key } of recent) changes.set(key, now + holdMs);
    for (const { key, heldUntilMs = 0 } of held) {
      if (isOff || heldUntilMs <= now) changes.set(key, 0);
      else if (heldUntilMs > now + holdMs) changes.set(key, now + holdMs);
    }
    isActive ||= held.length + recent.length > 0;
  }
  return { changes, isActive };
}
