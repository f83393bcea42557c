import * as z from 'zod';
import type { AllFields } from '../../../base/all-fields.js';
import { present } from '../../../base/assert.js';
import { concurrently } from '../../../base/async/concurrently.js';
import { balancingPolicyNames, defaultBalancingPolicy } from '../../../base/registry/balancing-policy.js';
import { retryCodes } from '../../../base/registry/traffic.js';
import type { GuardSettings, Routing, ServiceInfo, ServiceSettings } from '../../../client/index.js';
import { settingsMessage } from '../../../client/registry/service.js';
import { checkSettings, selfPreservationDefaults } from '../../../core/model/service-settings.js';
import { checkNamespace, checkServiceName } from '../../../core/model/validate.js';
import { serviceName } from '../../../terminal/parse.js';
import { serviceWarnings } from '../../../terminal/service-warnings.js';
import { registryService } from '../../../wire/proto/gen/quorate.js';
import { duration, durationMs, durationText, positive, withoutDefaults } from '../fields.js';
import type { ResourceKind } from '../resource-kind.js';
import { type Check, checkRequest, checkSpec, currentCheck, desiredCheck, hasAllSecrets } from './health-check.js';
import { namespaceOf } from './names.js';

const spec = z.strictObject({
  policy: z.enum(balancingPolicyNames).optional().describe('The load balancing policy.'),
  checks: z.array(checkSpec).optional().describe('The health checks of instances that define none.'),
  hashHeader: z.string().optional(),
  retry: z.strictObject({ maxAttempts: positive.optional(), codes: z.array(z.enum(retryCodes)).optional() }).optional(),
  split: z.array(z.strictObject({ version: z.string(), percent: z.number() })).optional(),
  minDrain: duration.optional(),
  minUsable: positive.optional().describe('The usable instances that drains and status overrides must leave.'),
  selfPreservation: z
    .strictObject({
      off: z.boolean().optional(),
      percent: positive.optional(),
      atLeast: positive.optional(),
      window: duration.optional(),
      hold: duration.optional(),
    } satisfies AllFields<GuardSettings, 'windowMs' | 'holdMs'>)
    .optional(),
});
type Spec = z.infer<typeof spec>;
type Service = Omit<Spec, 'checks'> & { readonly checks?: Check[] | undefined };

export const serviceKind: ResourceKind<Spec, Service> = {
  kind: 'service',
  section: 'services',
  description: 'Service settings by namespace/service.',
  spec,
  hasDefaults: true,
  isNamespaced: true,
  checkName(name) {
    checkNamespace(serviceName(name).namespace);
    checkServiceName(serviceName(name).service);
  },
  list: async (cluster, namespaces) =>
    (await cluster.configured())
      .filter(({ kind, name }) => kind === 'service' && namespaces.includes(namespaceOf(name)))
      .map(({ name }) => name),
  read: (cluster, names) =>
    concurrently(names, async (name) => [name, currentService(await cluster.service(name))] as const),
  desired(name, entry, { secret }) {
    const desired = canonical({ ...entry, checks: entry.checks?.map((check) => desiredCheck(check, secret)) });
    const { namespace, service } = serviceName(name);
    // Decoding fills in the omitted fields, which gives the message that a member would validate.
    const { request } = registryService.putService;
    const { settings } = request.decode(
      request.encode({ settings: settingsMessage(namespace, service, settingsOf(desired)) }),
    );
    checkSettings(present(settings, 'the settings were encoded'));
    return desired;
  },
  laneOf: ({ name }) => name,
  steps({ name, desired = {} }, { cluster, force, label }) {
    const { namespace, service } = serviceName(name);
    const run = () => cluster.client.registry.putService(namespace, service, settingsOf(desired), { force, ...label });
    // The member tries only checks that have changed. With --skip-secrets, a check may be incomplete.
    const needsTrial = !force && desired.checks?.every(hasAllSecrets);
    const dryRun = () => cluster.tryChecks(settingsMessage(namespace, service, settingsOf(desired)));
    return [{ phase: 'finish', run, ...(needsTrial && { dryRun }) }];
  },
  async warnings(outcome) {
    const found = await concurrently(outcome.changes(serviceKind), ({ name, desired = {} }) => {
      const { policy = defaultBalancingPolicy, checks, selfPreservation, ...others } = desired;
      return serviceWarnings(outcome.cluster.client, serviceName(name), {
        ...others,
        policy,
        hasChecks: checks !== undefined,
        selfPreservationMin: selfPreservation?.off ? undefined : selfPreservation?.atLeast,
      });
    });
    return found.flat();
  },
};

function canonical({
  policy,
  checks,
  hashHeader,
  retry,
  split,
  minDrain,
  minUsable,
  selfPreservation = {},
}: Service): Service {
  const codes = retryCodes.filter((code) => retry?.codes?.includes(code));
  return withoutDefaults<Service>(
    {
      policy,
      checks,
      hashHeader: hashHeader?.toLowerCase(),
      retry: retry && {
        maxAttempts: retry.maxAttempts ?? 3,
        codes: codes.length > 0 ? codes : ['UNAVAILABLE' as const],
      },
      split,
      minDrain,
      minUsable,
      selfPreservation: withoutDefaults(selfPreservation, selfPreservationOf(selfPreservationDefaults)),
    } satisfies AllFields<Service>,
    { policy: defaultBalancingPolicy },
  );
}

function selfPreservationOf({ windowMs, holdMs, ...rest }: ServiceInfo['guard']) {
  return { ...rest, window: durationText(windowMs), hold: durationText(holdMs) };
}

function currentService({
  policy,
  checks,
  routing,
  minDrainMs,
  minUsable,
  guard: selfPreservation,
}: ServiceInfo): Service {
  return canonical({
    policy: balancingPolicyNames.find((each) => each === policy),
    checks: checks.map(currentCheck),
    hashHeader: routing?.hashHeader,
    retry: routing?.retry && { ...routing.retry, codes: [...routing.retry.codes] },
    split: routing?.split.slice(),
    minDrain: durationText(minDrainMs),
    minUsable,
    selfPreservation: selfPreservationOf(selfPreservation),
  } satisfies AllFields<Service>);
}

/** Sets every field, because the cluster keeps some of those that a request omits. */
function settingsOf({
  policy,
  checks,
  hashHeader,
  retry,
  split,
  minDrain,
  minUsable = 0,
  selfPreservation,
}: Service): ServiceSettings {
  const { window, hold, ...preservation } = selfPreservation ?? {};
  return {
    policy,
    checks: checks?.map(checkRequest),
    routing: { hashHeader, retry, split } satisfies AllFields<Routing>,
    minDrainMs: durationMs(minDrain),
    minUsable,
    guard: { ...preservation, windowMs: durationMs(window), holdMs: durationMs(hold) },
  } satisfies AllFields<ServiceSettings>;
}
