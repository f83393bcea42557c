import type { Command } from 'commander';
import type { ClusterMember } from '../../../client/index.js';
import { callCommand, callSettings } from '../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { duration, list } from '../../../terminal/parse.js';
import { type Session, withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { type Observer, withObserver } from '../../rolling/observer.js';
import { inRestartOrder, RollingRestart } from '../../rolling/restart.js';
import { checkLines, lineFor, runLine } from '../../rolling/restart-program.js';

interface Options {
  readonly only?: readonly string[];
  readonly wait?: number;
  readonly settle?: number;
  readonly dryRun?: boolean;
}

export function restartCommand(terminal: Terminal): Command {
  return callCommand('restart', 'perform a rolling restart or upgrade, one member at a time')
    .argument(
      '<program...>',
      "command that restarts one member, after --; {name} and {host} are replaced with the member's name and host",
    )
    .option('--only <names>', 'restart only these members', list)
    .option(
      '--wait <duration>',
      'time allowed for a member to come back, and again to catch up (default: 5m)',
      duration,
    )
    .option(
      '--settle <duration>',
      'how long all members must be healthy before the next restart (default: 2s)',
      duration,
    )
    .option('--dry-run', 'check the cluster and print the commands without running them')
    .addHelpText(
      'after',
      `
Learners restart first. The leader restarts last, after transferring leadership. A member is restarted only
while all members are healthy, and the first failure stops the rolling restart. A member whose disk is stalled is
the exception: it restarts before all others. The command runs on this host, without a shell.

Examples:
  quorate cluster restart --dry-run -- systemctl restart quorate@{name}
  quorate cluster restart -- ssh {host} sudo systemctl restart quorate
  quorate cluster restart --only n2,n3 -- ./update.sh {host}`,
    )
    .action((program: string[], options: Options, command: Command) =>
      withClient(command, terminal, async (session) => {
        const settings = callSettings(command, terminal);
        const { members } = await session.client.cluster.members();
        const chosen = chosenOf(members, options.only);
        checkLines(program, chosen);
        await session.announceCluster();
        const needed = members.filter((member) => !member.learner || chosen.includes(member));
        await withObserver(settings, session.connection.endpoints.cluster, needed, async (observer) => {
          const { leader, stalled } = await observer.readyToRestart(chosen, performance.now() + settings.timeoutMs);
          if (members.filter(({ learner }) => !learner).length < 3)
            terminal.writeError('warning: with fewer than three voters, requests block while a voter restarts');
          const order = inRestartOrder(chosen, leader?.memberId, stalled);
          if (options.dryRun) return showPlan(session, program, order);
          // Transfer leadership to the current leader. This no-op makes a missing permission fail now, not at the last
          // member.
          if (leader) await observer.cluster.transferLeadership(leader.name);
          const restarted = await rollingRestart(observer, program, options, terminal).run(order);
          session.printResult({ restarted }, () => `restarted ${restarted.map(({ name }) => name).join(', ')}`);
        });
      }),
    );
}

function rollingRestart(observer: Observer, program: readonly string[], options: Options, terminal: Terminal) {
  return new RollingRestart(observer, {
    waitMs: options.wait ?? 300_000,
    settleMs: options.settle ?? 2_000,
    restart: (member) => runLine(lineFor(program, member)),
    report: (line) => terminal.writeError(line),
  });
}

function chosenOf(members: readonly ClusterMember[], only: readonly string[] | undefined): ClusterMember[] {
  const unknown = only?.find((name) => !members.some((member) => member.name === name));
  if (unknown !== undefined) throw new CommandError(`the cluster has no member '${unknown}'`, CommandExit.NOT_FOUND);
  return members.filter(({ name }) => name !== '' && (only?.includes(name) ?? true));
}

function showPlan({ printResult }: Session, program: readonly string[], order: readonly ClusterMember[]): void {
  const plan = order.map((member) => ({ name: member.name, program: lineFor(program, member) }));
  printResult({ plan }, () => plan.map((step) => `${step.name}: ${step.program.join(' ')}`).join('\n'));
}
