/** The state of the cluster, in words. */
import type { Cluster, Member } from '../../wire/http/cluster.js';
import { duration } from '../text/times.js';
import { count, list, number } from '../text/words.js';

/** The share of the quota from which members warn in their logs. */
export const quotaWarning = 0.8;

/** One that an etcd client added has no name until it starts. */
export function memberName({ name, peerAddress }: Member): string {
  return name || peerAddress;
}

export function names(members: readonly Member[]): string {
  return list(members.map(memberName));
}

export function isUnwell({ state, report }: Member): boolean {
  return state === 'silent' || state === 'behind' || report?.recovering === true;
}

export function votes({ learner, state, report }: Member): boolean {
  return !learner && state !== 'silent' && !report?.recovering;
}

export function memberHeading(member: Member): string {
  const name = memberName(member);
  if (member.state === 'silent') return `${name} does not answer`;
  if (member.report?.recovering) return `${name} lost its data and is being restored`;
  if (member.state === 'behind') return `${name} is ${count(member.behind, 'entry', 'entries')} behind`;
  return member.state === 'unknown' ? `${name} is connected` : `${name} is up to date`;
}

export function clusterHeading({ hasQuorum, members, alarms }: Cluster): string {
  if (!hasQuorum) return 'Nothing can be written. Reads may be old';
  const silent = members.filter(({ state }) => state === 'silent');
  if (silent.length > 1) return `${names(silent)} do not answer`;
  const unwell = silent.length > 0 ? silent : members.filter(isUnwell);
  if (unwell.length > 1) return `${names(unwell)} are behind`;
  if (unwell[0]) return memberHeading(unwell[0]);
  if (alarms.length > 0) return 'An alarm is raised';
  if (members.some(({ state }) => state === 'unknown')) return 'All members are connected';
  return members.length === 1 ? `${names(members)} is the only member` : 'All members are up to date';
}

/** Whether it works, and if not who is needed. */
export function quorumText({ hasQuorum, members, voters, majority, servedBy }: Cluster): string {
  const voting = members.filter(votes);
  const away = members.filter((member) => !member.learner && !votes(member));
  if (hasQuorum) {
    if (voters === 1) return `The cluster works: ${names(voting)} decides alone.`;
    if (away.length === 0)
      return `The cluster works: all ${voters} voters take part, and ${majority} are ${majority < voters ? 'enough' : 'needed'}.`;
    if (voting.length >= majority) return `The cluster works: ${names(voting)} are a majority.`;
    return `${servedBy} still has a leader, but does not reach ${names(away)}.`;
  }
  const lacking = majority - voting.length;
  if (lacking <= 0) return `${servedBy} has no leader. ${names(voting)} can elect one.`;
  const needed = lacking === away.length ? names(away) : `${lacking === 1 ? 'one' : lacking} of ${names(away)}`;
  return `${servedBy} counts ${voting.length} of ${voters} voters, and a majority is ${majority}: ${needed} must come back.`;
}

/** How many more it can lose. */
export function marginText({ hasQuorum, canLose, members, voters }: Cluster): string {
  if (!hasQuorum) return '';
  const more = members.filter(votes).length < voters ? ' more' : '';
  if (canLose === 0) return `If ${voters === 1 ? 'it' : `one${more}`} fails, nothing can be written.`;
  return `It survives the loss of ${canLose === 1 ? 'one' : canLose}${more}.`;
}

export function connectionText({ connection, peerAddress }: Member, { servedBy }: Cluster): string {
  return {
    refused: `${servedBy} gets no connection to ${peerAddress} (refused): the machine answers, the member does not run.`,
    none: `${servedBy} gets no connection to ${peerAddress}: the machine, the member or the network between them is down.`,
    open: `${servedBy} has a connection to ${peerAddress} and hears nothing on it: the member hangs, or the network is cut.`,
  }[connection];
}

/** Below this a sync holds nobody up, however much faster the others are. */
const noticeableSyncMs = 50;

/** Empty unless its disk is much slower than all others. */
export function slowDiskText(member: Member, { members }: Cluster): string {
  const own = member.report?.syncMs ?? 0;
  const others = members.flatMap((other) => (other.id === member.id ? [] : (other.report?.syncMs ?? [])));
  const slowest = Math.max(...others);
  if (others.length === 0 || own < noticeableSyncMs || own < 5 * slowest) return '';
  return `Its disk needs ${duration(own)} to sync; the others need ${duration(slowest)}.`;
}

/** @param gain entries a second by which its lag shrinks; undefined: not seen yet */
export function catchUpText({ behind }: Member, gain: number | undefined): string {
  if (gain === undefined || behind === 0) return '';
  if (gain < 1) return 'At the moment it does not gain on the others.';
  return `It gains ${number(gain)} entries a second: about ${duration(Math.ceil(behind / gain) * 1000)} to go.`;
}

/** Alarms that share their message are one matter. */
export function alarmsOf({ alarms }: Cluster): { key: string; title: string; message: string }[] {
  return [...new Map(alarms.map((alarm) => [alarm.message, alarm])).values()].map(({ kind, message }) => {
    const members = list(alarms.filter((alarm) => alarm.message === message).map(({ member }) => member));
    return { key: `alarm ${kind} ${members}`, title: `Alarm “${kind}” on ${members}`, message };
  });
}
