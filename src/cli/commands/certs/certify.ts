import type { Command } from 'commander';
import { answer, formatOf, localCommand } from '../../call.js';
import type { CertificatePaths } from '../../pki/folder.js';
import type { Terminal } from '../../terminal.js';
import { hosts, type LastingOptions, memberName, nodeName, openAuthority, withDays } from './folder.js';

export function memberCertificateCommand(terminal: Terminal): Command {
  return withDays(localCommand('member', 'make the certificate of a member'))
    .argument('<name>', 'as the settings name it', memberName)
    .argument('<addresses...>', 'host names and IP addresses by which it is called, without ports', hosts)
    .addHelpText(
      'after',
      `
localhost and its addresses are always in it. Its files are where "tls: {}" in cluster.yml looks for them. A running member takes a new
certificate within seconds.

Examples:
  quorate certs member n1 10.0.0.1
  quorate certs member n1 10.0.0.1 n1.internal`,
    )
    .action(async (name: string, addresses: string[], options: LastingOptions, command: Command) => {
      const { folder } = await openAuthority(options);
      tell(await folder.addMember(name, addresses, options.days), command, terminal);
    });
}

export function clientCommand(terminal: Terminal): Command {
  return withDays(localCommand('client', 'make a certificate for a program, where members ask for one'))
    .argument('<name>', 'whose it is', nodeName)
    .addHelpText(
      'after',
      `
Examples:
  quorate certs client billing
  quorate status --endpoints https://10.0.0.1:7101 --cacert certs/ca.crt --cert certs/client-billing.crt --key certs/client-billing.key`,
    )
    .action(async (name: string, options: LastingOptions, command: Command) => {
      const { folder } = await openAuthority(options);
      tell(await folder.addClient(name, options.days), command, terminal);
    });
}

function tell(files: CertificatePaths, command: Command, terminal: Terminal): void {
  answer(terminal, formatOf(command), files, () => `${files.cert}\n${files.key}`);
}
