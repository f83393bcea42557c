/**
 * Derives an instance's health from the check results stored in its `agent` field. This deliberately avoids the model's
 * validating reader, because the result is replicated state and may change only with a feature level.
 */

import { isObject, type JsonObject } from '../../../base/json/json-object.js';
import { wellFormed } from '../../../base/text/well-formed.js';
import { lostHostCheck } from '../../model/agent-record.js';

const maxReasonLength = 256;

/** Returns the reason why the stored check results make the instance fail, or undefined if they do not. */
export function reportedFault(instance: JsonObject): string | undefined {
  const { agent } = instance;
  if (!isObject(agent)) return undefined;
  const ofNode = isHeldOnLostHost(instance) ? undefined : textOf(agent.nodeFault);
  const fault = textOf(agent.problem) ?? faultOfChecks(agent.checks) ?? ofNode;
  return fault && oneLine(fault);
}

/** Whether self-preservation overrides the node's fault. No instance has a hold below feature level `replaySince.agents`. */
export function isHeldOnLostHost({ agent }: JsonObject): boolean {
  if (!isObject(agent) || typeof agent.heldUntilMs !== 'number' || agent.heldUntilMs <= 0) return false;
  return agent.nodeFault === faultOfChecks([lostHostCheck]);
}

/** Returns the name and output of the first critical check, or undefined if there is none. */
export function faultOfChecks(checks: unknown): string | undefined {
  const critical = Array.isArray(checks) ? checks.filter(isObject).find(isCritical) : undefined;
  if (!critical) return undefined;
  return oneLine(`${textOf(critical.name) ?? ''}: ${textOf(critical.output) ?? textOf(critical.notes) ?? 'critical'}`);
}

/**
 * Returns the instance with the reason why its Consul node is out of service set to `fault`. Returns undefined if the
 * reason is unchanged or the instance has no Consul node.
 */
export function withNodeFault(instance: JsonObject, fault: string): JsonObject | undefined {
  const { agent } = instance;
  if (!isObject(agent) || (agent.nodeFault ?? '') === fault) return undefined;
  return { ...instance, agent: { ...agent, nodeFault: fault || undefined } };
}

function isCritical({ status }: JsonObject): boolean {
  return status !== 'passing' && status !== 'warning';
}

function textOf(value: unknown): string | undefined {
  return typeof value === 'string' && value !== '' ? value : undefined;
}

function oneLine(text: string): string {
  // Truncation may split a surrogate pair.
  return wellFormed(text.replace(/[\p{Cc}\p{Zl}\p{Zp}]+/gu, ' ').slice(0, maxReasonLength));
}
