import type { Command } from 'commander';
import { formatOf, localCommand, printResult } from '../../../terminal/call.js';
import type { Terminal } from '../../../terminal/terminal.js';
import type { CertificateFolder } from '../../pki/folder.js';
import { type FolderOptions, openFolder, withFolder } from './folder.js';

export function passwordCommand(terminal: Terminal): Command {
  return withFolder(localCommand('password', "create root's password for a new cluster, and its hash for the members"))
    .addHelpText(
      'after',
      `
A new cluster that listens beyond loopback starts with the user root, who has this password. "quorate certs ca"
creates it too, so you need this command only with another CA or an older directory. An existing root.password
is kept and hashed again. To change the password in a running cluster, use "quorate user passwd".

Example:
  quorate certs password`,
    )
    .action(async (options: FolderOptions, command: Command) => {
      const folder = await openFolder(options);
      await folder.createRootPassword();
      printResult(terminal, formatOf(command), folder.rootFiles, () => rootFilesText(folder).join('\n'));
    });
}

export function rootFilesText({ rootFiles: { password, hash } }: CertificateFolder): string[] {
  return [
    `${password}  root's password; keep it secret, and log in with --user root --password-file`,
    `${hash}  its hash; the members in a cluster.yml need it beside the CA certificate`,
  ];
}
