import { existsSync } from 'node:fs';
import type { Command } from 'commander';
import { formatAddress } from '../../base/address.js';
import { replaceFile } from '../../base/replace-file.js';
import { joinFileText } from '../../member/settings/join-file.js';
import { answer, formatOf, localCommand } from '../call.js';
import { endpoints, filePath, port } from '../parse.js';
import { RenamedOption } from '../renamed-option.js';
import type { Terminal } from '../terminal.js';
import { host, type LastingOptions, nodeName, openAuthority, withDays } from './certs/folder.js';

interface Options extends LastingOptions {
  readonly clientPort: number;
  readonly peerPort: number;
  readonly members: readonly string[] | undefined;
  readonly found: boolean | undefined;
  readonly stayLearner: boolean | undefined;
  readonly out: string | undefined;
}

/** For the first member to be started. */
const foundsWithinMs = 86_400_000;

export function inviteCommand(terminal: Terminal): Command {
  return withDays(localCommand('invite', 'write all that the machine of a new member needs into one file'))
    .argument('<name>', 'name of the member', nodeName)
    .argument('<address>', 'its host name or IP address, without a port', host)
    .option('--client-port <port>', 'where programs connect', port, 7101)
    .option('--peer-port <port>', 'where the other members connect', port, 7201)
    .option('--members <endpoints>', 'members that let it in (default: those that were invited before)', endpoints)
    .addOption(
      new RenamedOption(
        '--bootstrap',
        '--found',
        'bootstrap the cluster with this member; only if no member invited earlier has started',
      ),
    )
    .option('--stay-learner', 'it follows and serves reads, but never votes: for another site')
    .option('--out <file>', 'the file (default: NAME.join)', filePath)
    .addHelpText(
      'after',
      `
Copy the file to the machine, start "quorate member --join-file NAME.join" there, and delete it here: it has the member's private key. The
first member that is invited founds the cluster, so start it first. To give a member a new certificate, invite it again
and put the new file in the place of the old one: it is taken within seconds.

Examples:
  quorate certs ca
  quorate invite n1 10.0.0.1
  quorate invite n2 10.0.0.2
  quorate invite n4 10.0.0.4 --members 10.0.0.1:7101,10.0.0.2:7101`,
    )
    .action(async (name: string, address: string, options: Options, command: Command) => {
      const { folder, authority } = await openAuthority(options);
      const { certifyMember } = await import('../pki/authority.js');
      const client = formatAddress({ host: address, port: options.clientPort });
      const others = folder.invited.filter((member) => member.name !== name).map((member) => member.client);
      const members = options.found ? [] : (options.members ?? others);
      if (options.stayLearner && members.length === 0)
        command.error('error: a learner cannot found the cluster: invite a voter first, or name one with --members');
      const file = options.out ?? `${name}.join`;
      const isRenewed = existsSync(file);
      const { cert, key } = await certifyMember(authority, authority.cluster, name, [address], options.days);
      const content = {
        cluster: authority.cluster,
        name,
        client,
        peer: formatAddress({ host: address, port: options.peerPort }),
        members: members.map((member) => member.replace(/^https:\/\//, '')),
        ...(members.length === 0 && { foundsUntil: new Date(Date.now() + foundsWithinMs).toISOString() }),
        ...(options.stayLearner && { stayLearner: true }),
        ...{ cert, key, ca: folder.trusted },
      };
      await replaceFile(file, joinFileText(content));
      await folder.invite({ name, client });
      const founds = members.length === 0;
      answer(terminal, formatOf(command), { file, member: name, founds }, () =>
        [
          `${file}  ${founds ? `founds cluster ${authority.cluster}` : `joins by ${content.members.join(', ')}`}${isRenewed ? '; replaces the file that was there' : ''}`,
          `next: copy it to ${address}, and start there: quorate member --join-file ${name}.join`,
        ].join('\n'),
      );
    });
}
