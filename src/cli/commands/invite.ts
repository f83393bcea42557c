import { existsSync } from 'node:fs';
import type { Command } from 'commander';
import { limits } from '../../base/limits.js';
import { formatAddress } from '../../base/settings/address.js';
import { replaceFile } from '../../base/system/replace-file.js';
import { joinFileText } from '../../member/settings/join-file.js';
import { signJoinTicket } from '../../net/tls/join-ticket.js';
import { formatOf, localCommand, printResult } from '../../terminal/call.js';
import { endpoints, filePath, port } from '../../terminal/parse.js';
import type { Terminal } from '../../terminal/terminal.js';
import { host, nodeName, openIssuer, type ValidityOptions, withDays } from './certs/folder.js';

interface Options extends ValidityOptions {
  readonly clientPort: number;
  readonly peerPort: number;
  readonly members: readonly string[] | undefined;
  readonly bootstrap: boolean | undefined;
  readonly stayLearner: boolean | undefined;
  readonly out: string | undefined;
}

export function inviteCommand(terminal: Terminal): Command {
  return withDays(
    localCommand('invite', 'create a join file with the certificate and addresses that a new member needs'),
  )
    .argument('<name>', 'name of the member', nodeName)
    .argument('<address>', 'host name or IP address of the member, without a port', host)
    .option('--client-port <port>', 'port for client connections', port, 7101)
    .option('--peer-port <port>', 'port for connections from other members', port, 7201)
    .option(
      '--members <endpoints>',
      'client addresses of the members to join through (default: the members invited earlier)',
      endpoints,
    )
    .option('--bootstrap', 'bootstrap the cluster with this member; only if no member invited earlier has started')
    .option(
      '--stay-learner',
      'keep the member a non-voting learner that replicates and serves reads, for example at a remote site',
    )
    .option('--out <file>', 'file to write (default: NAME.join)', filePath)
    .addHelpText(
      'after',
      `
Copy the file to the member's host and run "quorate member --join-file NAME.join" there. Then delete the local
copy, because it contains the member's private key. The first member that you invite bootstraps the cluster, so
start it first. Use each file within a day. It needs no token, even if authentication is enabled.
To renew a member's certificate, invite the member again and replace its join file. The member reloads the file
within seconds.

Examples:
  quorate certs ca
  quorate invite n1 10.0.0.1
  quorate invite n2 10.0.0.2
  quorate invite n4 10.0.0.4 --members 10.0.0.1:7101,10.0.0.2:7101`,
    )
    .action(async (name: string, address: string, options: Options, command: Command) => {
      const { folder, authority } = await openIssuer(options, terminal);
      const { certifyMember } = await import('../pki/authority.js');
      const client = formatAddress({ host: address, port: options.clientPort });
      const others = folder.invited.filter((member) => member.name !== name).map((member) => member.client);
      const members = options.bootstrap ? [] : (options.members ?? others);
      if (options.stayLearner && members.length === 0)
        command.error(
          'error: a learner cannot bootstrap the cluster: invite a voter first, or specify one with --members',
        );
      const file = options.out ?? `${name}.join`;
      const isRenewed = existsSync(file);
      const { cert, key } = await certifyMember(authority, authority.cluster, name, [address], options.days);
      const peer = formatAddress({ host: address, port: options.peerPort });
      const claims = { name, clientAddress: client, peerAddress: peer, stayLearner: options.stayLearner ?? false };
      const ticket = signJoinTicket({ cluster: authority.cluster, ...claims, issuedAtMs: Date.now() }, authority);
      const content = {
        cluster: authority.cluster,
        name,
        client,
        peer,
        members: members.map((member) => member.replace(/^https:\/\//, '')),
        ...(members.length === 0 && {
          foundsUntil: new Date(Date.now() + limits.joinFileMs).toISOString(),
          rootHash: folder.rootHash,
        }),
        ...(options.stayLearner && { stayLearner: true }),
        ...(members.length > 0 && { ticket }),
        ...{ cert, key, ca: folder.trusted },
      };
      await replaceFile(file, joinFileText(content));
      await folder.invite({ name, client });
      const founds = members.length === 0;
      printResult(terminal, formatOf(command), { file, member: name, founds }, () =>
        [
          `${file}  ${founds ? `bootstraps cluster ${authority.cluster}` : `joins through ${content.members.join(', ')}`}${isRenewed ? '; replaces the existing file' : ''}`,
          `next: copy it to ${address} and run there: quorate member --join-file ${name}.join`,
        ].join('\n'),
      );
    });
}
