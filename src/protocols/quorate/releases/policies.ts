import { limits } from '../../../base/limits.js';
import { formatDuration } from '../../../base/text/duration.js';
import { parseInstant } from '../../../base/text/instant.js';
import { wallNow } from '../../../base/wall-clock.js';
import type { PutNamespaceCommand } from '../../../core/machine/commands/put-namespace.js';
import { checkPattern, coveredBy } from '../../../core/model/config-schema.js';
import { need } from '../../../core/model/grant.js';
import { checkLabel, checkNamespace, checkRequestId, invalidField } from '../../../core/model/validate.js';
import type { Access } from '../../../server/call/access.js';
import { headerOf } from '../../../server/call/header.js';
import type { UnaryCall } from '../../../server/call/unary-call.js';
import { visibleFreezes } from '../../../server/conditions/change-facts.js';
import { checkQueries } from '../../../server/releases/metrics/check.js';
import {
  checkConditions,
  checkStepDuration,
  sideEffectsOf,
  stepMessage,
  stepsOf,
} from '../../../validation/rollout.js';
import type * as wire from '../../../wire/proto/gen/quorate.js';

type PolicyCall = UnaryCall<wire.PoliciesResponseIn>;

export function onListPolicies({ namespace, read }: wire.ListPoliciesRequest, call: PolicyCall): void {
  checkNamespace(namespace);
  call.require(need.some(need.documents('read', namespace, '')));
  call.read(read, ({ revision }) =>
    call.reply({ header: headerOf(call.replica, revision), ...policiesOf(call, namespace) }),
  );
}

export function onPutPolicy({ namespace, policy, requestId }: wire.PutPolicyRequest, call: PolicyCall): void {
  if (!policy) throw invalidField('policy', 'is missing');
  const { pattern, conditions, bakeMs, requireRelease, requireSignal, requireTraffic, protectInUse } = policy;
  authorize({ namespace, pattern, requestId }, call);
  checkConditions(conditions);
  checkStepDuration(bakeMs, 'bake_ms');
  const tolerate = sideEffectsOf(policy.tolerate);
  const rules = {
    requireRelease,
    requireSignal: requireSignal || requireTraffic,
    ...(requireTraffic && { requireTraffic }),
    protectInUse,
    ...(tolerate && { tolerate }),
    bakeMs,
    conditions,
    steps: stepsOf(policy.steps, false),
  };
  call.after(checkQueries(call.prometheus, conditions), () =>
    submit(call, namespace, { policy: { pattern, rules } }, requestId),
  );
}

export function onDeletePolicy(request: wire.DeletePolicyRequest, call: PolicyCall): void {
  authorize(request, call);
  submit(call, request.namespace, { policy: { pattern: request.pattern } }, request.requestId);
}

export function onFreeze({ namespace, reason, until, author, requestId }: wire.FreezeRequest, call: PolicyCall): void {
  checkNamespace(namespace);
  checkLabel(reason, 'reason');
  checkLabel(author, 'author');
  checkRequestId(requestId);
  if (reason.trim() === '') throw invalidField('reason', 'is missing: say why the namespace is frozen');
  const nowMs = wallNow();
  const untilMs = parseInstant(until, 'until', nowMs);
  if (untilMs <= nowMs || untilMs > nowMs + limits.freezeMs)
    throw invalidField('until', `must be in the future, and at most ${formatDuration(limits.freezeMs)} from now`);
  call.require(need.admin);
  submit(call, namespace, { freeze: { reason: reason.trim(), author, untilMs } }, requestId);
}

export function onUnfreeze({ namespace, requestId }: wire.UnfreezeRequest, call: PolicyCall): void {
  checkNamespace(namespace);
  checkRequestId(requestId);
  call.require(need.admin);
  submit(call, namespace, { freeze: null }, requestId);
}

export function onListFreezes({ read }: wire.ListFreezesRequest, call: UnaryCall<wire.ListFreezesResponseIn>): void {
  call.require(need.status);
  call.read(read, (machine) =>
    call.reply({
      header: headerOf(call.replica, machine.revision),
      freezes: visibleFreezes(machine, call.permissions),
    }),
  );
}

function authorize({ namespace, pattern, requestId }: wire.DeletePolicyRequest, call: PolicyCall): void {
  checkNamespace(namespace);
  checkPattern(pattern, 'pattern');
  checkRequestId(requestId);
  call.require(need.admin);
}

function submit(
  call: PolicyCall,
  namespace: string,
  rule: Pick<PutNamespaceCommand, 'policy' | 'freeze'>,
  requestId: string,
): void {
  call.executeAndReply(
    { kind: 'putNamespace', namespace, change: {}, ...rule },
    requestId,
    'configPublish',
    (_, header) => ({
      header,
      ...policiesOf(call, namespace),
    }),
  );
}

function policiesOf(call: PolicyCall, namespace: string): Omit<wire.PoliciesResponseIn, 'header'> {
  return { policies: visiblePolicies(call, namespace), freeze: freezeOf(call, namespace) };
}

function freezeOf({ machine }: Access, namespace: string) {
  const freeze = machine.rules.freezeOf(namespace, wallNow());
  return freeze && { namespace, ...freeze };
}

function visiblePolicies({ machine, permissions }: PolicyCall, namespace: string): wire.ReleasePolicyIn[] {
  return (machine.rules.settingsOf(namespace).policies ?? [])
    .filter(({ pattern }) => permissions.allows(need.some(coveredBy('read', { namespace, pattern }))))
    .map((policy) => ({
      ...policy,
      steps: policy.steps.map(stepMessage),
      conditions: [...policy.conditions],
      tolerate: policy.tolerate?.slice(),
    }));
}
