/**
 * The health that follows from check results stored in an instance (`agent` in its JSON). The JSON is read here without
 * the model's validating reader, because the outcome is replicated state and may only change with a feature level.
 */
import { wellFormed } from '../../../base/well-formed.js';
import { isObject, type JsonObject } from './json-object.js';

const maxReasonLength = 256;

/** Why stored results make the instance fail; undefined if they do not. */
export function reportedFault({ agent }: JsonObject): string | undefined {
  if (!isObject(agent)) return undefined;
  const fault = textOf(agent.problem) ?? faultOfChecks(agent.checks) ?? textOf(agent.nodeFault);
  return fault && oneLine(fault);
}

/** The name and output of the first critical check; undefined if there is none. */
export function faultOfChecks(checks: unknown): string | undefined {
  const critical = Array.isArray(checks) ? checks.filter(isObject).find(isCritical) : undefined;
  if (!critical) return undefined;
  return oneLine(`${textOf(critical.name) ?? ''}: ${textOf(critical.output) ?? textOf(critical.notes) ?? 'critical'}`);
}

/** The instance with another fault of its node; undefined if it has that fault already, or belongs to no node. */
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
  // The cut may split a surrogate pair.
  return wellFormed(text.replace(/[\p{Cc}\p{Zl}\p{Zp}]+/gu, ' ').slice(0, maxReasonLength));
}
