/** Conditions that hold up changes to the configuration. */

import { utcText } from '../text/instant.js';
import type { Occurrence } from './condition.js';

export interface FreezeFacts {
  readonly namespace: string;
  readonly author: string;
  readonly reason: string;
  readonly sinceMs: number;
  readonly untilMs: number;
}

/** A release that does not move until a person moves it. */
export interface ReleaseFacts {
  readonly namespace: string;
  readonly id: number;
  /** One of its documents. */
  readonly key: string;
  readonly waitsFor: 'decision' | 'approval' | 'resumption';
  readonly why: string;
  readonly sinceMs: number;
}

/** A scheduled proposal that is not published until a person acts. */
export interface ProposalFacts {
  readonly namespace: string;
  readonly id: number;
  readonly why: string;
  /** Set if it is only held. Otherwise it is outdated. */
  readonly heldAtMs?: number | undefined;
}

export function freezes(all: readonly FreezeFacts[]): Occurrence[] {
  return all.map(({ namespace, author, reason, sinceMs, untilMs }) => ({
    subject: namespace,
    title: `${namespace} is frozen`,
    message: `${namespace} is frozen until ${utcText(untilMs)}${author && ` by ${author}`}: ${reason}`,
    remedy: `a freeze rejects changes until it ends, or an administrator runs "quorate config unfreeze ${namespace}"`,
    namespace,
    author,
    reason,
    sinceMs,
    untilMs,
  }));
}

export function waitingReleases(all: readonly ReleaseFacts[]): Occurrence[] {
  return all
    .filter(({ waitsFor }) => waitsFor !== 'resumption')
    .map((each) => ({
      ...ofRelease(each, 'is paused and needs a decision', each.waitsFor === 'approval' ? 'advance' : 'resume'),
      severity: each.waitsFor === 'approval' ? 'planned' : 'warning',
    }));
}

export function pausedReleases(all: readonly ReleaseFacts[]): Occurrence[] {
  return all.filter(({ waitsFor }) => waitsFor === 'resumption').map((each) => ofRelease(each, 'is paused', 'resume'));
}

function ofRelease({ namespace, id, key, why, sinceMs }: ReleaseFacts, state: string, verb: string): Occurrence {
  const name = `${namespace}/${key}`;
  return {
    subject: name,
    title: `The release of ${name} ${state}`,
    message: `the release of ${name} ${state}${why && `: ${why}`}`,
    remedy: `continue it with "quorate config ${verb} ${name}", or end it with "quorate config abort ${name}"`,
    namespace,
    id,
    reason: why,
    sinceMs,
  };
}

export function blockedProposals(all: readonly ProposalFacts[]): Occurrence[] {
  return all
    .filter(({ heldAtMs }) => heldAtMs === undefined)
    .map(({ namespace, id, why }) => ({
      subject: `proposal ${id}`,
      title: `Proposal ${id} is scheduled, but cannot be published`,
      message: `proposal ${id} is scheduled, but cannot be published: ${why}`,
      remedy: `renew it with "quorate config propose --renew ${id}", or end it with "quorate config withdraw ${id}"`,
      namespace,
      id,
      reason: why,
    }));
}

export function heldProposals(all: readonly ProposalFacts[]): Occurrence[] {
  return all
    .filter(({ heldAtMs }) => heldAtMs !== undefined)
    .map(({ namespace, id, why, heldAtMs }) => ({
      subject: `proposal ${id}`,
      title: `Proposal ${id} is held and needs a decision`,
      message: `proposal ${id} is held and needs a decision: ${why}`,
      remedy: `continue it with "quorate config resume ${id}", or end it with "quorate config withdraw ${id}"`,
      namespace,
      id,
      reason: why,
      sinceMs: heldAtMs,
    }));
}
