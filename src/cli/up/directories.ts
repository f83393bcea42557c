/**
 * Checks that the data directories form one cluster, before `quorate up` starts any member. Empty members start fastest,
 * so they could otherwise bootstrap a second cluster while the first one loads its data.
 */
import { ExitCode, FatalError } from '../../base/errors.js';
import { joinCommand, renameAdvice, twoClustersGuide } from '../../base/text/history-advice.js';
import { shellWord } from '../../base/text/shell-word.js';
import { namesOf, neverJoined } from '../../member/ignored-edits.js';
import type { Label } from '../../member/repair/label.js';
import type { MemberSettings, Settings } from '../../member/settings/settings.js';
import { checkUnlistedData, databaseBytes } from '../../member/unlisted-data.js';
import { areSeparateClusters, type ClusterHistory, committedHistory } from '../../replica/transport/history.js';
import { type Terminal, withCommandPath } from '../../terminal/terminal.js';

/** Larger directories are slow to read, and none of them is empty. Their members compare them when they connect. */
const smallBytes = 2 ** 20;

type Holder = MemberSettings & NonNullable<Label['applied']>;

/** @throws FatalError */
export async function assertOneCluster(settings: Settings, terminal: Terminal): Promise<void> {
  const { members, file } = settings;
  const sizes = await Promise.all(members.map(({ dataDirectory }) => databaseBytes(dataDirectory)));
  if (sizes.every((size) => size === undefined)) {
    const warning = await checkUnlistedData(settings);
    if (warning) terminal.writeError(`warning: ${warning}`);
    return;
  }
  if (members.length === 1 || sizes.every((size = 0) => size > smallBytes)) return;
  const { readLabel } = await import('../../member/repair/label.js');
  const holders: Holder[] = [];
  const empty: MemberSettings[] = [];
  for (const [at, member] of members.entries()) {
    // A member explains best why its directory is unreadable.
    const label =
      sizes[at] === undefined ? { isUsed: false } : await readLabel(member.dataDirectory).catch(() => undefined);
    if (label?.applied?.membership.records) holders.push({ ...member, ...label.applied });
    else if (label?.isUsed === false) empty.push(member);
  }
  const [newest] = holders.toSorted((a, b) => b.index - a.index);
  if (!newest) return;
  const { records = [], voters } = newest.membership;
  const unknown = neverJoined(empty, newest.membership);
  const others = holders.filter(
    (each) => each.era.restoreId === newest.era.restoreId && areSeparateClusters(historyOf(each), historyOf(newest)),
  );
  if (others.length > 0) throw separateError([holders.filter((each) => !others.includes(each)), others], file);
  if (unknown.length > 0) {
    const starts = holders.map(({ name }) => `quorate member --name ${name} --settings ${shellWord(file)}`);
    const joins = unknown.map((member) => joinCommand(member, file, newest.clientAddress));
    for (const command of [...starts, ...joins]) terminal.writeError(withCommandPath(terminal, `  ${command}`));
    const unlisted = records.flatMap(({ name }) => (members.some((each) => each.name === name) ? [] : name));
    throw unknownMembersError(unknown, unlisted, newest, file);
  }
  // A member that has joined has another ID than the one in the settings.
  const lost = empty.filter(({ name }) => records.some((each) => each.name === name && voters.includes(each.id)));
  if (2 * lost.length > voters.length) throw lostError(lost, newest, file);
}

function historyOf({ membership, era }: Holder): ClusterHistory {
  return committedHistory(membership, era);
}

function separateError(sides: readonly (readonly Holder[])[], file: string): FatalError {
  const described = sides.map(
    (side) =>
      `${namesOf(side)} (a cluster of ${namesOf(side[0]?.membership.records ?? [])}, at log index ${Math.max(...side.map(({ index }) => index))})`,
  );
  return new FatalError(
    `the data directories belong to different clusters with the same name: ${described.join(' versus ')}. Nothing was started or deleted. Choose a side, which need not be the larger one; "quorate data check DIRECTORY" describes each. Then move the other side's data directories aside, and run "quorate up --settings ${shellWord(file)}" again. See ${twoClustersGuide}`,
    ExitCode.DATA,
  );
}

function unknownMembersError(
  unknown: readonly MemberSettings[],
  unlisted: readonly string[],
  { membership }: Holder,
  file: string,
): FatalError {
  return new FatalError(
    `${file} lists ${namesOf(unknown)}, but the data directories hold a cluster of ${namesOf(membership.records ?? [])}, and editing the file does not add a member. Nothing was started. ${renameAdvice(unlisted)}To add ${unknown.length === 1 ? 'it' : 'them'}, run the commands above, each in its own terminal. Once "quorate status" shows all members, stop them, and "quorate up" runs them together`,
    ExitCode.SETTINGS,
  );
}

function lostError(empty: readonly MemberSettings[], { name, dataDirectory }: Holder, file: string): FatalError {
  return new FatalError(
    `the data directories of ${namesOf(empty)} are empty, so no majority has the data of ${name}. Nothing was started. Put them back if you have a copy. To continue with the data of ${name}, run "quorate data rescue ${shellWord(dataDirectory)} FILE", move all data directories aside, run "quorate backup restore FILE --settings ${shellWord(file)}", and start the members`,
    ExitCode.DATA,
  );
}
