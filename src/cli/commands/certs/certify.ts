import type { Command } from 'commander';
import { formatOf, localCommand, printResult } from '../../../terminal/call.js';
import type { Terminal } from '../../../terminal/terminal.js';
import type { CertificatePaths } from '../../pki/folder.js';
import { hosts, memberName, nodeName, openIssuer, type ValidityOptions, withDays } from './folder.js';

export function memberCertificateCommand(terminal: Terminal): Command {
  return withDays(localCommand('member', 'issue a member certificate'))
    .argument('<name>', 'member name, as in the settings file', memberName)
    .argument('<addresses...>', 'host names and IP addresses of the member, without ports', hosts)
    .addHelpText(
      'after',
      `
The certificate always includes localhost and the loopback addresses. The files are written where "tls: {}" in
cluster.yml expects them. A running member reloads its certificate within seconds.

Examples:
  quorate certs member n1 10.0.0.1
  quorate certs member n1 10.0.0.1 n1.internal`,
    )
    .action(async (name: string, addresses: string[], options: ValidityOptions, command: Command) => {
      const { folder } = await openIssuer(options, terminal);
      printPaths(await folder.addMember(name, addresses, options.days), command, terminal);
    });
}

export function clientCommand(terminal: Terminal): Command {
  return withDays(localCommand('client', 'issue a client certificate for mutual TLS'))
    .argument('<name>', 'name of the client', nodeName)
    .addHelpText(
      'after',
      `
Examples:
  quorate certs client billing
  quorate status --endpoints https://10.0.0.1:7101 --cacert certs/ca.crt --cert certs/client-billing.crt --key certs/client-billing.key`,
    )
    .action(async (name: string, options: ValidityOptions, command: Command) => {
      const { folder } = await openIssuer(options, terminal);
      printPaths(await folder.addClient(name, options.days), command, terminal);
    });
}

function printPaths(files: CertificatePaths, command: Command, terminal: Terminal): void {
  printResult(terminal, formatOf(command), files, () => `${files.cert}\n${files.key}`);
}
