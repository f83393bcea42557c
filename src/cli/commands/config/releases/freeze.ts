import type { Command } from 'commander';
import { omissions } from '../../../../base/change-kinds.js';
import { parseDuration } from '../../../../base/text/duration.js';
import { describeInstant, parseInstant } from '../../../../base/text/instant.js';
import { callCommand } from '../../../../terminal/call.js';
import { freezeText } from '../../../../terminal/output/release-text.js';
import { namespaceName } from '../../../../terminal/parse.js';
import { withClient } from '../../../../terminal/session.js';
import type { Terminal } from '../../../../terminal/terminal.js';
import { Risks } from '../../../risks.js';

interface Options {
  readonly until: string;
  readonly comment: string;
  readonly yes?: boolean;
}

export function freezeCommand(terminal: Terminal): Command {
  return callCommand('freeze', 'stop changes, releases and scheduled changes in a namespace for a time')
    .argument('<namespace>', 'name of the namespace, such as prod', namespaceName)
    .requiredOption('--until <time>', 'when the freeze ends: +2h, or "2027-03-01 09:00 Europe/Paris"')
    .requiredOption('--comment <text>', 'the reason, shown to everyone whose change is rejected')
    .option('-y, --yes', 'shorten a longer freeze without asking')
    .addHelpText(
      'after',
      `
Only administrators can freeze a namespace. Freezing it again replaces the end and the reason. If that shortens the
freeze, you must confirm. A script needs --yes, or exits with 4.

Rollbacks, "quorate undo", registrations, drains and --override still work. "quorate status" shows the freeze. Raw keys
belong to no namespace, so etcd, Consul KV and ZooKeeper clients can still write them.

Example:
  quorate config freeze prod --until +2h --comment "incident 4711"`,
    )
    .action((namespace: string, { until, comment: reason, yes }: Options, self: Command) =>
      withClient(self, terminal, async (session) => {
        const { client, format, currentUser, printResult } = session;
        const end = parseDuration(until) === undefined ? until : `+${until}`;
        const endMs = parseInstant(end, 'until', Date.now());
        const longer = (await client.config.policies.freezes()).find(
          (each) => each.namespace === namespace && each.untilMs > endMs,
        );
        if (longer) {
          terminal.writeError(`warning: this shortens the current freeze: ${freezeText(longer)}`);
          const risks = new Risks(session, terminal);
          risks.block('this would shorten the current freeze');
          await risks.review(`End it at ${describeInstant(endMs, Date.now())} instead?`, { yes });
        }
        const freeze = await client.config.policies.freeze(namespace, {
          reason,
          until: end,
          author: await currentUser(),
        });
        printResult({ namespace, freeze }, () => (freeze ? freezeText(freeze) : 'the freeze has already ended'));
        if (!format) terminal.writeError(`note: a freeze does not cover ${omissions.rawKeys}`);
        if (!(await client.config.namespaces()).some(({ name }) => name === namespace))
          terminal.writeError(`warning: ${namespace} has no documents or instances; check its name`);
      }),
    );
}

export function unfreezeCommand(terminal: Terminal): Command {
  return callCommand('unfreeze', 'end the freeze of a namespace')
    .argument('<namespace>', 'name of the namespace, such as prod', namespaceName)
    .addHelpText(
      'after',
      `
Releases and scheduled changes that the freeze has held continue within seconds.

Example:
  quorate config unfreeze prod`,
    )
    .action((namespace: string, _options: unknown, self: Command) =>
      withClient(self, terminal, async ({ client, printResult }) => {
        await client.config.policies.unfreeze(namespace);
        printResult({ namespace }, () => `${namespace} is no longer frozen`);
      }),
    );
}
