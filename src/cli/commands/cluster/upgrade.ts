import type { Command } from 'commander';
import { MIN_LEVEL } from '../../../base/levels.js';
import { reasonOf } from '../../../client/errors.js';
import { type CallSettings, callCommand, callSettings } from '../../../terminal/call.js';
import { memberViews, withConnection } from '../../../terminal/connect/member-views.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { clusterService, type UpgradeResponse } from '../../../wire/proto/gen/quorate.js';

export function upgradeCommand(terminal: Terminal): Command {
  return callCommand('upgrade', "raise the cluster's feature level after all members run the new version")
    .addHelpText(
      'after',
      `
Until the feature level is raised, members behave like the old version and you can downgrade. Afterward, the
cluster rejects older versions. Without this command, the feature level is raised automatically one day after
the last member was upgraded.

Example:
  quorate cluster upgrade`,
    )
    .action((_options: object, command: Command) =>
      withClient(command, terminal, async ({ client, printResult }) => {
        const { level } = await client.cluster.upgrade().catch(async (error: unknown) => {
          if (reasonOf(error) !== 'LEVEL_NOT_KNOWN') throw error;
          return (await raiseToMinimum(callSettings(command, terminal))) ?? Promise.reject(error);
        });
        printResult({ level }, () => `the cluster is at feature level ${level}`);
      }),
    );
}

/**
 * A member of the previous release asks for the highest level that any member supports, which it may lack itself. An
 * upgraded member that waits for the minimum level asks only for that. Returns undefined if no member is waiting.
 */
async function raiseToMinimum({ timeoutMs, format, ...servers }: CallSettings): Promise<{ level: number } | undefined> {
  const views = await memberViews(servers, timeoutMs, false).catch(() => []);
  const waiting = views.find(({ status }) => status && status.level < MIN_LEVEL && status.knownLevel > MIN_LEVEL);
  if (!waiting) return undefined;
  const upgrade = {
    method: clusterService.upgrade,
    writes: true,
    convert: ({ level }: UpgradeResponse) => ({ level }),
  };
  return withConnection({ ...servers, endpoints: [waiting.address] }, (_client, connection) =>
    connection.unary(upgrade, {}, { timeoutMs }, connection.endpointAt(waiting.address)),
  );
}
