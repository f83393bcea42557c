/** Explains why a listed member without data neither bootstraps nor catches up, if that needs a person. */
import { namesText } from '../base/conditions/text.js';
import { joinCommand, renameAdvice, replaceCommand } from '../base/text/history-advice.js';
import { disasterRecoveryGuide } from '../base/text/lost-quorum.js';
import { shellWord } from '../base/text/shell-word.js';
import type { BootstrapGate } from '../replica/transport/bootstrap-gate.js';
import type { Summary } from '../replica/transport/summary.js';
import type { MemberInfo } from '../replica/types.js';

interface Outsider {
  readonly self: MemberInfo;
  /** The settings file, and the members that it lists. */
  readonly file: string;
  readonly listed: readonly MemberInfo[];
  readonly gate: Pick<BootstrapGate, 'objections' | 'witnesses'>;
}

/** A member with data, whose cluster has a member with this one's name. */
interface Holder extends Summary {
  /** False if that member has another ID, because it joined. */
  readonly knowsId: boolean;
}

export function stayingOutMessage(outsider: Outsider): string | undefined {
  const reason = wrongAddress(outsider) ?? lostData(outsider) ?? unknownMember(outsider);
  return reason && `${outsider.self.name} has no data, and does not start a new cluster, because ${reason}`;
}

function wrongAddress({ self, file, listed, gate }: Outsider): string | undefined {
  const remedy = `Correct the names and addresses in ${file}; a member cannot be renamed`;
  for (const { id, name, peerAddress } of listed) {
    const { cause, summary } = gate.objections.get(id) ?? {};
    if (cause === 'addressee' && summary?.name !== name)
      return `${name}'s address ${peerAddress} belongs to ${summary?.name ?? 'another member'}, which has data. ${remedy}`;
  }
  const caller = gate.witnesses.find(({ to, summary }) => to !== self.id && !summary?.members.includes(self.name));
  return (
    caller &&
    `${caller.summary?.name ?? 'a member'}, which has data, expects another member at ${self.peerAddress}. ${remedy}. If it belongs to another cluster, stop it, and restart ${self.name}`
  );
}

function lostData(outsider: Outsider): string | undefined {
  const { self, file } = outsider;
  const [holder] = holdersOf(outsider).sort(
    (a, b) => Number(b.hasQuorum) - Number(a.hasQuorum) || b.revision - a.revision,
  );
  if (!holder) return undefined;
  const { name, members, revision, clientAddress, learners = [] } = holder;
  const target = ['--settings', file, '--endpoints', clientAddress];
  if (!holder.hasQuorum)
    return `it belongs to a cluster of ${namesText(members)}, which has no quorum. ${name} has that cluster's data (revision ${revision}, at ${clientAddress}). Start any members that are down. If a majority has lost its data, run "quorate backup save FILE --stale --settings ${shellWord(file)} --endpoints ${shellWord(clientAddress)}", and see ${disasterRecoveryGuide}`;
  if (holder.knowsId) return undefined;
  const replace = learners.includes(self.name) ? '' : `run "${replaceCommand(self, ...target)}", `;
  return `it once joined the cluster of ${namesText(members)}, and has lost its identity with its directory. Unless ${self.name} runs elsewhere, ${replace}stop ${self.name}, and start it once with "${joinCommand(self, file, clientAddress)}"`;
}

function holdersOf({ self, gate }: Outsider): Holder[] {
  const rejecting = [...gate.objections.values()].flatMap(({ cause, status, summary }) =>
    summary && status.bootstrapped && ['sender', 'addressee', 'removed'].includes(cause)
      ? { ...summary, knowsId: summary.memberIds?.includes(self.id) ?? cause === 'addressee' }
      : [],
  );
  const calling = gate.witnesses.flatMap(({ to, bootstrapped, summary }) =>
    summary && bootstrapped && to !== self.id
      ? { ...summary, knowsId: summary.memberIds?.includes(self.id) ?? false }
      : [],
  );
  return [...rejecting, ...calling].filter(({ members }) => members.includes(self.name));
}

function unknownMember({ self, file, listed, gate }: Outsider): string | undefined {
  for (const peer of listed) {
    const { cause, status, summary } = gate.objections.get(peer.id) ?? {};
    if (cause !== 'sender' && cause !== 'addressee') continue;
    if (status?.bootstrapped === false && cause === 'sender')
      return `the settings of ${peer.name} do not list ${self.name}. Start all members with the same list`;
    if (summary?.members.includes(self.name)) continue;
    const unlisted = summary?.members.filter((name) => !listed.some((each) => each.name === name)) ?? [];
    const members = summary ? ` of ${namesText(summary.members)}` : '';
    return `${peer.name} already belongs to a cluster${members}, which does not know this member. Editing ${file} does not add a member. ${renameAdvice(unlisted)}To add ${self.name}, stop it, and start it once with "${joinCommand(self, file, peer.clientAddress)}"`;
  }
  return undefined;
}
