import { type Command, InvalidArgumentError } from 'commander';
import { formatDuration } from '../../../../base/text/duration.js';
import type { Freeze, ReleasePolicy, ReleaseStep } from '../../../../client/index.js';
import { callCommand } from '../../../../terminal/call.js';
import { formatStepSize, freezeText } from '../../../../terminal/output/release-text.js';
import { type Cell, table } from '../../../../terminal/output/table.js';
import { namespaceName } from '../../../../terminal/parse.js';
import { policyWarnings } from '../../../../terminal/policy-warnings.js';
import { type Session, withClient } from '../../../../terminal/session.js';
import type { Terminal } from '../../../../terminal/terminal.js';
import { withSubcommands } from '../../../subcommands.js';
import { type InNamespace, inAllNamespaces } from '../all-namespaces.js';
import { addStepOptions, hasSteps, rethrowWithFlagNames, rolloutOptions, type StepOptions } from './rollout-options.js';

type PolicyOptions = StepOptions &
  Partial<Pick<ReleasePolicy, 'requireRelease' | 'requireSignal' | 'requireTraffic' | 'protectInUse'>>;

const nameHelp = "a namespace, a prefix ('namespace/prefix*') or a document (namespace/key)";

/** `quorate config policy …` */
export function policyCommands(): Command {
  return withSubcommands(callCommand('policy', 'manage release policies: defaults and rules for changing documents'), {
    put: async () => putCommand,
    list: async () => listCommand,
    delete: async () => deleteCommand,
  });
}

function policyName(text: string): string {
  if (!/^[^/*]+(?:\/|$)/.test(text))
    throw new InvalidArgumentError("Expected a name such as prod, 'prod/web/*' or prod/app.json.");
  return text.includes('/') ? text.replace(/\/$/, '/*') : `${text}/*`;
}

function putCommand(terminal: Terminal): Command {
  return addStepOptions(
    callCommand('put', 'create or replace a release policy').argument('<name>', nameHelp, policyName),
  )
    .option('--require-release', 'reject changes that would reach all consumers at once, except rollbacks')
    .option('--require-signal', 'reject manual and unverified releases, and manual promotions')
    .option('--require-traffic', 'like --require-signal, but each service needs requests or metrics, not only a check')
    .option('--protect-in-use', 'reject deleting a document that a consumer watches or polls')
    .addHelpText(
      'after',
      `
Only administrators can change policies. Omitted options are turned off. A document follows only its most specific
policy, so a policy without options exempts a prefix.

Examples:
  quorate config policy put 'prod/payments/*' --to 1 --to 25% --for 10m --bake 30m --require-release
  quorate config policy put prod --require-release --require-signal --protect-in-use`,
    )
    .action((name: string, options: PolicyOptions, self: Command) =>
      withClient(self, terminal, async (session) => {
        const { requireRelease, requireSignal, requireTraffic, protectInUse } = options;
        const { steps, conditions, bakeMs, tolerate } = rolloutOptions(options);
        const rules = {
          steps: hasSteps(options) ? steps : [],
          conditions,
          bakeMs,
          tolerate,
          requireRelease,
          requireSignal,
          requireTraffic,
          protectInUse,
        };
        const policies = await session.client.config.policies.put(name, rules);
        print(session, name, policies);
        const [namespace] = name.split('/');
        const names = policies.map(({ pattern }) => `${namespace}/${pattern}`);
        for (const warning of policyWarnings(name, rules, names, '--require-release'))
          terminal.writeError(`warning: ${warning}`);
      }).catch(rethrowWithFlagNames),
    );
}

function listCommand(terminal: Terminal): Command {
  return callCommand('list', 'list the release policies and freezes, in one namespace or in all')
    .argument('[namespace]', 'name of the namespace, such as prod (default: all)', namespaceName)
    .addHelpText('after', '\nExamples:\n  quorate config policy list\n  quorate config policy list prod')
    .action((namespace: string | undefined, _options: unknown, self: Command) =>
      withClient(self, terminal, async (session) => {
        const { policies } = session.client.config;
        const freezes = await policies.freezes();
        if (namespace === undefined) {
          const all = await inAllNamespaces(session, 'namespace', (each) => policies.list(each));
          return session.printResult({ policies: all, freezes }, () => listText(all, freezes));
        }
        const freeze = freezes.find((each) => each.namespace === namespace);
        print(session, namespace, await policies.list(namespace), freeze);
      }),
    );
}

function deleteCommand(terminal: Terminal): Command {
  return callCommand('delete', 'delete a release policy')
    .argument('<name>', nameHelp, policyName)
    .addHelpText('after', "\nExample:\n  quorate config policy delete 'prod/payments/*'")
    .action((name: string, _options: unknown, self: Command) =>
      withClient(self, terminal, async ({ client, printResult }) => {
        await client.config.policies.delete(name);
        printResult({ name }, () => `release policy ${name} is deleted`);
      }),
    );
}

function print({ printResult }: Session, name: string, policies: readonly ReleasePolicy[], freeze?: Freeze): void {
  const [namespace = ''] = name.split('/');
  const named = policies.map((policy) => ({ ...policy, namespace }));
  printResult({ namespace, policies, freeze }, () => listText(named, freeze ? [freeze] : []));
}

function listText(policies: readonly InNamespace<ReleasePolicy>[], freezes: readonly Freeze[]): string {
  const rows = policies.map((policy): Cell[] => [
    `${policy.namespace}/${policy.pattern}`,
    policy.steps.map(stepText).join(', ') || 'default',
    policy.bakeMs > 0 ? formatDuration(policy.bakeMs) : '',
    [
      policy.requireRelease && 'require-release',
      policy.requireSignal && (policy.requireTraffic ? 'require-traffic' : 'require-signal'),
      policy.protectInUse && 'protect-in-use',
      policy.tolerate && `tolerate=${policy.tolerate.join()}`,
    ]
      .filter(Boolean)
      .join(' '),
    policy.conditions.join('; '),
  ]);
  return [...freezes.map(freezeText), table(['POLICY', 'STEPS', 'BAKE', 'RULES', 'CONDITIONS'], rows)].join('\n');
}

function stepText(step: ReleaseStep): string {
  const { services = [], zones = [], versions = [], expressions = [], by, forMs = 0 } = step;
  const filters = [...services, ...zones, ...versions, ...expressions, ...(by ? [`by ${by}`] : [])].join(', ');
  return `${formatStepSize(step)}${filters && ` (${filters})`} for ${formatDuration(forMs)}${step.approval ? ' and approval' : ''}`;
}
