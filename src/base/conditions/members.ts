/** Conditions of single members. The console's first view loads this file, so it imports little. */
import type { Occurrence } from './condition.js';
import { counted } from './text.js';

export interface MemberFacts {
  /** Empty if the member has never started. */
  readonly name: string;
  readonly peerAddress?: string;
  readonly state: 'upToDate' | 'behind' | 'silent' | 'unknown';
  readonly behind?: number;
  /** A silent member may have an outdated one. */
  readonly report?: MemberReportFacts | undefined;
}

export interface MemberReportFacts {
  readonly recovering?: boolean | undefined;
  readonly steppedAside?: boolean | undefined;
  readonly diskStalled?: boolean | undefined;
  readonly unprotected?: boolean | undefined;
  readonly cpuStarved?: boolean | undefined;
  readonly appliedIndex?: number;
  readonly knownLevel?: number;
  readonly dataBytes?: number;
  readonly certificateEndMs?: number | undefined;
  readonly caEndMs?: number | undefined;
}

interface Members {
  readonly members: readonly MemberFacts[];
}

/** The fraction of the memory quota from which it is a condition. */
export const quotaWarning = 0.8;

export function membersDown({ members }: Members): Occurrence[] {
  const down = members.filter(({ state }) => state === 'silent');
  return down.map((each) =>
    ofMember(each, 'start it, check its network, or replace it with "quorate cluster replace"'),
  );
}

export function membersNotVoting({ members }: Members): Occurrence[] {
  return members.filter(isNotVoting).map((each) => {
    const { steppedAside, diskStalled } = each.report ?? {};
    const remedy = steppedAside || diskStalled ? 'its alarm names the cause' : 'it votes again once it has caught up';
    const { message, ...rest } = ofMember(each, remedy);
    return { ...rest, message: `${message}, so it does not count toward the quorum` };
  });
}

export function membersBehind({ members }: Members): Occurrence[] {
  const behind = members.filter((each) => each.state === 'behind' && !isNotVoting(each));
  return behind.map((each) =>
    ofMember(
      each,
      each.report?.cpuStarved
        ? 'it is short of CPU time: raise its CPU limit, or move other work off its host'
        : 'if it does not catch up, check its disk and its network',
    ),
  );
}

function isNotVoting({ state, report }: MemberFacts): boolean {
  return state !== 'silent' && Boolean(report?.recovering || report?.steppedAside || report?.diskStalled);
}

function ofMember(member: MemberFacts, remedy: string): Occurrence {
  const title = memberTitle(member);
  return { subject: nameOf(member), title, message: title, remedy };
}

function nameOf({ name, peerAddress }: MemberFacts): string {
  return name || peerAddress || 'a member that has never started';
}

export function memberTitle(member: MemberFacts): string {
  const { state, report, behind = 0 } = member;
  const name = nameOf(member);
  if (state === 'silent') return `${name} is unreachable`;
  if (report?.diskStalled) return `${name} has a stalled disk`;
  if (report?.steppedAside) return `${name} has stepped aside`;
  if (report?.recovering) return `${name} lost its data and is recovering`;
  if (state === 'behind') return `${name} is ${counted(behind, 'entry', 'entries')} behind`;
  return state === 'unknown' ? `${name} is connected` : `${name} is up to date`;
}
