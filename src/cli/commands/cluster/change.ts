/** Commands that change the cluster membership. */
import type { Command } from 'commander';
import { QuorateError } from '../../../base/errors.js';
import { type Address, formatAddress } from '../../../base/settings/address.js';
import { lostQuorumAdvice } from '../../../base/text/lost-quorum.js';
import { removedMemberAdvice } from '../../../base/text/removed-member.js';
import type { QuorateClient } from '../../../client/index.js';
import { callCommand } from '../../../terminal/call.js';
import { escapeControls } from '../../../terminal/output/table.js';
import { address } from '../../../terminal/parse.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';

interface Addresses {
  readonly client: Address;
  readonly peer: Address;
}

export function addCommand(terminal: Terminal): Command {
  return withAddresses(callCommand('add', 'add a member as a learner; it becomes a voter once it has caught up'))
    .argument('<name>', 'name of the new member')
    .option(
      '--stay-learner',
      'keep the member a non-voting learner: it serves reads and watches, and does not count toward quorum',
    )
    .addHelpText(
      'after',
      `
"quorate member --join" adds and starts a member in one step.

Example:
  quorate cluster add n4 --client 127.0.0.1:7104 --peer 127.0.0.1:7204`,
    )
    .action((name: string, options: Addresses & { stayLearner?: boolean }, command: Command) =>
      withClient(command, terminal, async ({ client, printResult }) => {
        const stayLearner = options.stayLearner ?? false;
        const member = await client.cluster.addMember({ name, ...formatAddresses(options) }, { stayLearner });
        printResult(
          { member },
          () => `${name} is a learner${stayLearner ? '' : ' and becomes a voter once it has caught up'}`,
        );
        await adviseKeyFile(client, terminal, name);
      }),
    );
}

export function readReplicaCommand(terminal: Terminal): Command {
  return callCommand('read-replica', 'make a learner share the clients and the health checks with the voters')
    .argument('<name>', 'name of the learner')
    .option('--off', 'make it a plain learner again; clients that were moved to it return gradually')
    .addHelpText(
      'after',
      `
Use this only for a learner at the voters' site. Add one with "quorate member --join ENDPOINTS --stay-learner".

Example:
  quorate cluster read-replica n4`,
    )
    .action((name: string, { off }: { off?: boolean }, command: Command) =>
      withClient(command, terminal, async ({ client, printResult }) => {
        await client.cluster.setReadReplica(name, !off);
        printResult({ name, readReplica: !off }, () => `${name} is ${off ? 'not ' : ''}a read replica`);
      }),
    );
}

export function promoteCommand(terminal: Terminal): Command {
  return callCommand('promote', 'promote a learner to a voter')
    .argument('<name>', 'name of the learner')
    .addHelpText('after', '\nExample:\n  quorate cluster promote n4')
    .action((name: string, _options: object, command: Command) =>
      withClient(command, terminal, async ({ client, printResult }) => {
        await client.cluster.promoteMember(name);
        printResult({ promoted: name }, () => `${name} is a voter`);
      }),
    );
}

export function removeCommand(terminal: Terminal): Command {
  return callCommand('remove', 'remove a member, even the leader or a failed member; a running member then shuts down')
    .argument('<name>', 'name of the member, or its ID if it never started and so has no name')
    .addHelpText('after', '\nExample:\n  quorate cluster remove n3')
    .action((name: string, _options: object, command: Command) =>
      withClient(command, terminal, async ({ client, printResult }) => {
        await client.cluster.removeMember(name).catch(explainLostQuorum);
        printResult({ removed: name }, () => `${name} is removed`);
        adviseClients(terminal, `remove ${name} from`);
        advise(terminal, `on the host of ${name}:`);
      }),
    );
}

export function replaceCommand(terminal: Terminal): Command {
  return withAddresses(callCommand('replace', 'replace a member with a new one in a single membership change'))
    .argument('<name>', 'name of the member to replace')
    .argument('<successor>', 'name of the new member; may be the same name')
    .addHelpText(
      'after',
      `
The old member is removed once the new member, started with "quorate member --join", has caught up.

Example:
  quorate cluster replace n3 n4 --client 127.0.0.1:7104 --peer 127.0.0.1:7204`,
    )
    .action((name: string, successor: string, options: Addresses, command: Command) =>
      withClient(command, terminal, async ({ client, printResult }) => {
        const member = await client.cluster
          .replaceMember(name, { name: successor, ...formatAddresses(options) })
          .catch(explainLostQuorum);
        printResult({ member, replaces: name }, () => `${successor} will replace ${name} once it has caught up`);
        adviseClients(terminal, `unless ${name} had the same address, put ${member.clientAddress} in its place in`);
        await adviseKeyFile(client, terminal, successor);
        const exception = successor === name ? `, unless the new ${name} runs there and uses the same files` : '';
        advise(terminal, `once the old ${name} is removed, on its host${exception}:`);
      }),
    );
}

/** Neither a join nor the log carries the master key, so a new member would fail its requests for secrets. */
async function adviseKeyFile(client: QuorateClient, terminal: Terminal, name: string): Promise<void> {
  // Only an administrator may ask, whereas `members` is enough for the change.
  const status = await client.secrets.status().catch(() => undefined);
  if (status && !status.keys.some(({ inUse }) => inUse)) return;
  const condition = status ? 'the cluster has secrets, so' : 'if the cluster has secrets,';
  terminal.writeError(escapeControls(`${condition} copy secrets.keys from another member to ${name} before it starts`));
}

/** Most clients know only the addresses that they were given, and lose the cluster once all of those are gone. */
function adviseClients(terminal: Terminal, action: string): void {
  terminal.writeError(
    escapeControls(`${action} the endpoints of all clients (QUORATE_ENDPOINTS), or in their DNS name:`),
  );
  terminal.writeError("  - Python, Go and Java programs, and other systems' clients, do not discover members");
  terminal.writeError(
    '  - TypeScript programs and agents do while they run, but need a current address when they restart',
  );
}

/** Removing or replacing the lost members is the first thing that an operator tries, and it needs a quorum too. */
function explainLostQuorum(error: unknown): never {
  if (error instanceof QuorateError && ['NO_QUORUM', 'OUTCOME_UNKNOWN', 'DEADLINE_EXCEEDED'].includes(error.reason))
    error.message += `; ${lostQuorumAdvice}`;
  throw error;
}

function advise(terminal: Terminal, heading: string): void {
  terminal.writeError(escapeControls(heading));
  for (const step of removedMemberAdvice()) terminal.writeError(`  - ${step}`);
}

function withAddresses(command: Command): Command {
  return command
    .requiredOption('--client <address>', 'client address of the new member (host:port)', address)
    .requiredOption('--peer <address>', 'peer address of the new member (host:port)', address);
}

function formatAddresses({ client, peer }: Addresses): { clientAddress: string; peerAddress: string } {
  return { clientAddress: formatAddress(client), peerAddress: formatAddress(peer) };
}
