/** Human-readable descriptions of the cluster's state. */
import { memberTitle } from '../../base/conditions/members.js';
import type { Cluster, Member } from '../../wire/http/cluster.js';
import { duration } from '../text/times.js';
import { count, list, number } from '../text/words.js';

/** Falls back to the peer address, because a member added by an etcd client has no name until it starts. */
export function memberName({ name, peerAddress }: Member): string {
  return name || peerAddress;
}

export function names(members: readonly Member[]): string {
  return list(members.map(memberName));
}

export function isUnhealthy({ state, report }: Member): boolean {
  return state === 'silent' || state === 'behind' || report?.recovering === true;
}

export function votes({ learner, state, report }: Member): boolean {
  return !learner && state !== 'silent' && !report?.recovering && !report?.steppedAside && !report?.diskStalled;
}

export function hasStalledDisk({ state, report }: Member): boolean {
  return state !== 'silent' && report?.diskStalled === true;
}

export function clusterHeading({ hasQuorum, members, alarms }: Cluster): string {
  if (!hasQuorum) return 'No quorum: writes fail and reads may be stale';
  const unreachable = members.filter(({ state }) => state === 'silent');
  if (unreachable.length > 1) return `${names(unreachable)} are unreachable`;
  const unhealthy = unreachable.length > 0 ? unreachable : members.filter(isUnhealthy);
  if (unhealthy.length > 1) return `${names(unhealthy)} are behind`;
  if (unhealthy[0]) return memberTitle(unhealthy[0]);
  if (alarms.length > 0) return 'An alarm is active';
  if (members.some(({ state }) => state === 'unknown')) return 'All members are connected';
  return members.length === 1 ? `${names(members)} is the only member` : 'All members are up to date';
}

/** Describes whether the cluster has a quorum and, if not, which members must return. */
export function quorumText({ hasQuorum, members, voters, majority, servedBy }: Cluster): string {
  const voting = members.filter(votes);
  const away = members.filter((member) => !member.learner && !votes(member));
  if (hasQuorum) {
    if (voters === 1) return `The cluster is available: ${names(voting)} is the only voter.`;
    if (away.length === 0) return `The cluster is available: all ${voters} voters are up, and a quorum is ${majority}.`;
    if (voting.length >= majority) return `The cluster is available: ${names(voting)} form a quorum.`;
    return `${servedBy} still has a leader, but cannot reach ${names(away)}.`;
  }
  const stalled = away.filter(hasStalledDisk);
  if (stalled.length > 0 && voting.length < majority)
    return `${names(stalled)} cannot write to disk, which leaves ${voting.length} of ${count(voters, 'voter')}, and a quorum is ${majority}.`;
  const lacking = majority - voting.length;
  if (lacking <= 0) return `${servedBy} has no leader. ${names(voting)} can elect one.`;
  const needed = lacking === away.length ? names(away) : `${lacking === 1 ? 'one' : lacking} of ${names(away)}`;
  return `${servedBy} sees ${voting.length} of ${voters} voters, and a quorum is ${majority}: ${needed} must come back.`;
}

/** Describes how many more failures the cluster can tolerate. */
export function faultToleranceText({ hasQuorum, canLose, members, voters }: Cluster): string {
  if (!hasQuorum) return '';
  const more = members.filter(votes).length < voters ? ' more' : '';
  if (canLose === 0) return `If ${voters === 1 ? 'it' : `one${more} member`} fails, writes will fail.`;
  return `It can tolerate ${canLose === 1 ? 'one' : canLose}${more} ${canLose === 1 ? 'failure' : 'failures'}.`;
}

export function connectionText({ connection, peerAddress }: Member, { servedBy }: Cluster): string {
  return {
    refused: `${servedBy} cannot connect to ${peerAddress} (connection refused): the host is up, but the member is not running.`,
    none: `${servedBy} cannot connect to ${peerAddress}: the host, the member or the network is down.`,
    open: `${servedBy} is connected to ${peerAddress} but receives nothing: the member is hung or the network is partitioned.`,
  }[connection];
}

/** Sync latency below this is harmless, even if the other members are much faster. */
const noticeableSyncMs = 50;

/** A starved member notices late that a sync has completed, so its percentile says little about its disk. */
function diskSyncMs({ report }: Member): number | undefined {
  return report?.cpuStarved ? report.recentSyncMs : report?.syncMs;
}

export function starvationText({ report }: Member): string {
  return report?.cpuStarved ? 'It is short of CPU time.' : '';
}

/** Returns a warning if the member's disk is much slower than all others, or an empty string. */
export function slowDiskText(member: Member, { members }: Cluster): string {
  const own = diskSyncMs(member) ?? 0;
  const others = members.flatMap((other) => (other.id === member.id ? [] : (diskSyncMs(other) ?? [])));
  const slowest = Math.max(...others);
  if (others.length === 0 || own < noticeableSyncMs || own < 5 * slowest) return '';
  return `Its disk takes ${duration(own)} to sync; the others take ${duration(slowest)}.`;
}

/** @param gain How fast the lag is shrinking, in entries per second. Undefined if not measured yet. */
export function catchUpText({ behind }: Member, gain: number | undefined): string {
  if (gain === undefined || behind === 0) return '';
  if (gain < 1) return 'It is not catching up at the moment.';
  return `It is catching up at ${number(gain)} entries per second: about ${duration(Math.ceil(behind / gain) * 1000)} remaining.`;
}
