import { existsSync, readdirSync } from 'node:fs';
import path from 'node:path';
import type { Command } from 'commander';
import { formatOf, localCommand, printResult } from '../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { table } from '../../../terminal/output/table.js';
import type { Terminal } from '../../../terminal/terminal.js';
import type { Inspected } from '../../pki/inspect.js';
import { type FolderOptions, openFolder, withFolder } from './folder.js';

export function showCommand(terminal: Terminal): Command {
  return withFolder(localCommand('show', 'show the names, expiry dates and problems of certificates'))
    .argument('[files...]', 'PEM certificates or join files (default: all certificates in the CA directory)')
    .addHelpText(
      'after',
      `
The exit code is 4 if any certificate has a problem.

Examples:
  quorate certs show
  quorate certs show n2.join /etc/quorate/n1.crt`,
    )
    .action(async (files: string[], options: FolderOptions, command: Command) => {
      const folder = await openFolder(options);
      const { inspect } = await import('../../pki/inspect.js');
      const trusted = existsSync(folder.file('ca.crt')) ? folder.trusted : undefined;
      const found = (files.length > 0 ? files : certificatesOf(options.dir)).map((file) => inspect(file, trusted));
      printResult(terminal, formatOf(command), { certificates: found }, () => textOf(found));
      if (found.some(({ problems }) => problems.length > 0))
        throw new CommandError('some of these certificates have problems', CommandExit.PRECONDITION);
    });
}

function certificatesOf(directory: string): string[] {
  const names = existsSync(directory) ? readdirSync(directory).filter((name) => name.endsWith('.crt')) : [];
  if (names.length === 0)
    throw new CommandError(
      `no certificates found in ${directory}: specify files, or the CA directory with --dir`,
      CommandExit.NOT_FOUND,
    );
  return names.sort().map((name) => path.join(directory, name));
}

function textOf(found: readonly Inspected[]): string {
  return table(
    ['FILE', 'EXPIRES', 'NAMES', 'PROBLEMS'],
    found.map(({ file, expires, names, problems }) => [file, expires, names.join(', '), problems.join('; ')]),
  );
}
