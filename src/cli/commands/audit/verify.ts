import type { Command } from 'commander';
import type { AuditFinding, AuditOptions, AuditVerification } from '../../../client/index.js';
import { answer, callCommand, callSettings } from '../../call.js';
import { CommandError } from '../../exit-codes.js';
import { escapeControls, table, time } from '../../table.js';
import type { Terminal } from '../../terminal.js';
import { askAll, failIfSilent } from './all-members.js';
import { since } from './since.js';

export function verifyCommand(terminal: Terminal): Command {
  return callCommand('verify', 'check that the audit files of all members are as they were written')
    .option('--since <time>', 'leave out older files: how long ago, such as 2d, or a time', since)
    .addHelpText(
      'after',
      `
The exit code is 1 if something was changed or removed, else 5 if a member is silent.

Examples:
  quorate audit verify
  quorate audit verify --since 7d`,
    )
    .action(async (_options: object, command: Command) => {
      const settings = callSettings(command, terminal);
      const { since } = command.optsWithGlobals<AuditOptions>();
      const { answers, silent } = await askAll(settings, terminal, (client, at) => client.audit.verify(at, { since }));
      if (answers.length > 0) answer(terminal, settings.format, { members: answers, silent }, () => report(answers));
      const damaged = answers.filter(({ findings }) => findings.length > 0).map(({ member }) => member);
      if (damaged.length > 0) throw new CommandError(`the audit of ${damaged.join(', ')} is not as it was written`);
      failIfSilent(silent);
    });
}

function report(members: readonly (AuditVerification & { member: string })[]): string {
  const rows = members.map(({ member, files, lines, since, findings }) => [
    member,
    files,
    lines,
    since && time(since.getTime()),
    findings.length,
  ]);
  const found = members.flatMap(({ member, findings }) => findings.map((each) => `${member}: ${findingText(each)}`));
  return [table(['MEMBER', 'FILES', 'LINES', 'SINCE (UTC)', 'FINDINGS'], rows), ...found.map(escapeControls)].join(
    '\n',
  );
}

const meanings = new Map([
  ['changed', 'a line was changed, added or cut out here'],
  ['cut', 'the end was cut off, or the file was rewritten with fewer lines'],
  ['added', 'they come after the end that the cluster knows'],
  ['rewritten', 'the file was rewritten: its chain does not lead to the head that the cluster keeps'],
  ['missing', 'the file was removed, and not by rotation'],
  ['unknown', 'the cluster knows no such file of this member'],
]);

function findingText({ file, kind, firstLine, lastLine }: AuditFinding): string {
  return `${file}${lastLine > 0 ? `, lines ${firstLine}-${lastLine}` : ''}: ${meanings.get(kind) ?? kind}`;
}
