import { Argument, type Command } from 'commander';
import type { ConsumerState, Uptake } from '../../../client/uptake.js';
import { callCommand } from '../../call.js';
import { type DocumentName, documentName } from '../../parse.js';
import { withClient } from '../../session.js';
import { escapeControls, table } from '../../table.js';
import type { Terminal } from '../../terminal.js';
import { requireAll, uptakeText, waitOption } from './uptake-text.js';

export function whoCommand(terminal: Terminal): Command {
  return callCommand('consumers', 'show who follows a document, and with which version')
    .addArgument(new Argument('<document>', 'namespace/key').argParser(documentName))
    .addOption(waitOption())
    .addHelpText(
      'after',
      `
Counts the open watches, views and bindings on all members, and names up to 100: first who has refused the document,
then who is behind. Who only reads it, or uses another protocol, is not known.

Examples:
  quorate config consumers prod/db/url
  quorate config consumers prod/db/url --wait 30s && ./drop-old-database`,
    )
    .action((name: DocumentName, { wait }: { wait?: number }, command: Command) =>
      withClient(command, terminal, async ({ client, answer }) => {
        const uptake = await client.config.consumers(name, { waitMs: wait });
        // Throws for a misspelt name, which must not pass as "all have it".
        if (uptake.total === 0) await client.config.history(name, { limit: 1, withoutValues: true });
        answer({ ...name, ...uptake }, () => `${name.namespace}/${name.key}: ${linesOf(uptake).join('\n')}`);
        if (wait !== undefined) requireAll(uptake);
      }),
    );
}

function linesOf(uptake: Uptake): string[] {
  const { total, versions, consumers, slowest } = uptake;
  if (total === 0) return [uptakeText(uptake)];
  const rows = consumers.map((each) => [each.name, each.member, each.version || undefined, stateText(each)]);
  return [
    uptakeText(uptake),
    versions.map((each) => `${each.consumers} with ${each.version ? `version ${each.version}` : 'none'}`).join(', '),
    ...(slowest ? [`slowest: ${escapeControls(slowest.name)}, ${slowest.tookMs} ms`] : []),
    '',
    table(['CONSUMER', 'MEMBER', 'VERSION', 'STATE'], rows),
    ...(total > rows.length ? [`and ${total - rows.length} more`] : []),
  ];
}

function stateText({ current, refusal, release }: ConsumerState): string {
  if (!current) return refusal === '' ? 'behind' : `refused: ${refusal}`;
  return release === 0 ? 'up to date' : `in release ${release}`;
}
