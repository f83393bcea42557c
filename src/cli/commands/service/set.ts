import { Argument, type Command, InvalidArgumentError, Option } from 'commander';
import type { AllFields } from '../../../base/all-fields.js';
import { limits } from '../../../base/limits.js';
import { balancingPolicyNames } from '../../../base/registry/balancing-policy.js';
import type {
  BalancingPolicy,
  GuardSettings,
  HealthCheck,
  ServiceInfo,
  ServiceSettings,
} from '../../../client/index.js';
import { callCommand, hasOwnOptions } from '../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { duration, positive, type ServiceName, serviceName } from '../../../terminal/parse.js';
import { serviceWarnings } from '../../../terminal/service-warnings.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { addCheckOptions, type CheckOptions, checksOf, withOptions } from '../../check-options.js';
import { overrideOption } from '../../override-option.js';
import { addRoutingOptions, changedRouting, type RoutingOptions } from './routing.js';
import { serviceText } from './status.js';

interface Options extends CheckOptions, RoutingOptions {
  readonly policy?: BalancingPolicy;
  readonly selfPreservation?: 'on' | 'off';
  readonly selfPreservationPercent?: number;
  readonly selfPreservationMin?: number;
  readonly selfPreservationWindow?: number;
  readonly selfPreservationHold?: number;
  readonly minDrainTime?: number;
  readonly minUsable?: number;
  readonly removeChecks?: boolean;
  readonly force?: boolean;
  readonly comment?: string;
  readonly override?: string;
}

export function setCommand(terminal: Terminal): Command {
  const preservation = (flags: string, description: string) =>
    new Option(flags, description).helpGroup('Self-preservation:');
  const command = callCommand(
    'set',
    "configure a service's load balancing, routing, health checks and self-preservation",
  )
    .addArgument(new Argument('<service>', 'service name (namespace/service)').argParser(serviceName))
    .option(
      '--policy <policy>',
      `default load-balancing policy for consumers: ${balancingPolicyNames.join(', ')}`,
      policy,
    )
    .option('--comment <text>', 'reason for the change, shown by "quorate changes"')
    .addOption(overrideOption('change the settings during a freeze'))
    .option(
      '--min-drain-time <duration>',
      'make drains last at least this long, for consumers that cache instances; 0s removes it',
      minDrainTime,
    )
    .option(
      '--min-usable <n>',
      'reject drains and status overrides that leave fewer usable instances; 0 removes it',
      minUsable,
    )
    .addOption(
      preservation(
        '--self-preservation <on|off>',
        'keep instances listed as SUSPECT when many disappear at once',
      ).choices(['on', 'off']),
    )
    .addOption(
      preservation(
        '--self-preservation-percent <n>',
        'trigger when more than this percentage of the instances disappear',
      ).argParser(positive),
    )
    .addOption(
      preservation('--self-preservation-min <n>', 'trigger only if at least this many instances disappear').argParser(
        positive,
      ),
    )
    .addOption(
      preservation(
        '--self-preservation-window <duration>',
        'time window in which lost instances are counted',
      ).argParser(duration),
    )
    .addOption(
      preservation('--self-preservation-hold <duration>', 'maximum time that lost instances stay listed').argParser(
        duration,
      ),
    );
  return addCheckOptions(addRoutingOptions(command), 'default health check for instances that define none')
    .addOption(
      new Option('--remove-checks', "remove the service's default health checks")
        .conflicts(['check', 'checkInterval', 'checkTimeout', 'checkRise', 'checkFall'])
        .conflicts([
          'checkMethod',
          'checkHeader',
          'checkBody',
          'checkFollowRedirects',
          'checkVerifyTls',
          'checkServerName',
        ])
        .helpGroup('Health checks:'),
    )
    .addOption(new Option('--force', 'change the health checks without trying them first').helpGroup('Health checks:'))
    .addHelpText(
      'after',
      `
Settings that you do not specify are unchanged. For example, --check-interval without --check updates the
existing health checks. Versions that --split does not list share the remaining traffic.

A changed health check is first tried on the instances. If it would leave none usable, or fewer than --min-usable,
nothing changes and the exit code is 4.

Examples:
  quorate service set prod/compute --policy least_request --check http/ready --check-interval 5s
  quorate service set prod/compute --split v2=5%
  quorate service set prod/compute --policy consistent_hash --hash-header x-user-id --retry-attempts 3
  quorate service set prod/compute --remove-split --self-preservation off`,
    )
    .action((name: ServiceName, { force, comment, override, ...options }: Options, self: Command) =>
      withClient(self, terminal, async ({ client, currentUser, printResult }) => {
        if (!hasOwnOptions(options))
          throw new CommandError('specify at least one setting to change: see --help', CommandExit.USAGE);
        const before = await client.registry.getService(name.namespace, name.service);
        const settings = changed(before, options);
        await client.registry.putService(name.namespace, name.service, settings, {
          ifVersion: before.version,
          author: await currentUser(),
          comment,
          force,
          override,
        });
        const after = await client.registry.getService(name.namespace, name.service);
        printResult(after, () => serviceText(after));
        if (before.version === 0 && !Object.values(before.statuses).some(Boolean)) {
          terminal.writeError(
            `warning: ${name.namespace}/${name.service} had no instances or settings, so this created it; check the name, which is case-sensitive`,
          );
        }
        const warnings = await serviceWarnings(client, name, {
          ...after.routing,
          policy: after.policy,
          hasChecks: options.check !== undefined,
          minUsable: options.minUsable,
          selfPreservationMin: after.guard.off ? undefined : options.selfPreservationMin,
        });
        for (const warning of warnings) terminal.writeError(`warning: ${warning}`);
      }),
    );
}

function changed(before: ServiceInfo, options: Options): ServiceSettings {
  const {
    policy: chosen = before.policy as BalancingPolicy,
    selfPreservationPercent: percent,
    selfPreservationMin: atLeast,
    selfPreservationWindow: windowMs,
    selfPreservationHold: holdMs,
  } = options;
  const selfPreservation: GuardSettings = {
    ...before.guard,
    ...(options.selfPreservation === undefined ? {} : { off: options.selfPreservation === 'off' }),
    ...(percent === undefined ? {} : { percent }),
    ...(atLeast === undefined ? {} : { atLeast }),
    ...(windowMs === undefined ? {} : { windowMs }),
    ...(holdMs === undefined ? {} : { holdMs }),
  };
  return {
    guard: selfPreservation,
    policy: chosen,
    checks: changedChecks(before.checks, options),
    routing: changedRouting(before.routing ?? {}, options),
    minDrainMs: options.minDrainTime,
    minUsable: options.minUsable,
  } satisfies AllFields<ServiceSettings>;
}

function changedChecks(before: readonly HealthCheck[], options: Options): readonly HealthCheck[] {
  if (options.removeChecks) return [];
  // With no existing checks to update, checksOf rejects --check-* options that come without --check.
  if (options.check || before.length === 0) return checksOf(options);
  return withOptions(before, options);
}

function policy(text: string): BalancingPolicy {
  const found = balancingPolicyNames.find((each) => each === text);
  if (!found) throw new InvalidArgumentError(`Expected one of ${balancingPolicyNames.join(', ')}.`);
  return found;
}

function minUsable(text: string): number {
  if (/^\d+$/.test(text) && Number(text) <= limits.maxMinUsable) return Number(text);
  throw new InvalidArgumentError(`Expected 0 to ${limits.maxMinUsable}.`);
}

function minDrainTime(text: string): number {
  const ms = /^0[a-z]*$/.test(text) ? 0 : duration(text);
  if (ms > limits.maxDrainWaitMs) throw new InvalidArgumentError('Expected at most 10m.');
  return ms;
}
