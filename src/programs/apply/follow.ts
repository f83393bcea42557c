/** Waits for releases and proposals, and prints their progress. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ConfigClient } from '../../client/index.js';
import { CommandError, CommandExit, exitCodeOf } from '../../terminal/exit-codes.js';
import { releaseLine } from '../../terminal/output/release-text.js';
import { counted, escapeControls } from '../../terminal/output/table.js';
import type { Pending } from './change.js';

interface Progress {
  readonly line: string;
  /** Changes whenever the line is worth printing again. */
  readonly stage: string;
  readonly state: 'running' | 'paused' | 'done' | 'failed';
  /** The release that an approved proposal has started. */
  readonly next?: Pending;
}

/** A release or proposal has ended without publishing its changes. */
export class NotPublished extends CommandError {}

const pollMs = 500;

/**
 * Returns the releases and proposals that have not ended. They are polled until all have ended or paused, or the signal
 * aborts. With a signal that has already aborted, they are looked at once.
 * @throws NotPublished if one is rolled back, aborted, withdrawn or outdated
 */
export async function follow(
  config: ConfigClient,
  all: readonly Pending[],
  until: AbortSignal,
  print: (line: string) => void,
): Promise<Pending[]> {
  const stages = new Map<Pending, string>();
  for (let open = [...all]; ; await sleep(pollMs)) {
    const remaining: Pending[] = [];
    let isRunning = false;
    // A release that a proposal starts is appended, so this loop visits it too.
    for (const pending of open) {
      const progress = await progressOf(config, pending).catch(ignoreOutage);
      if (progress?.state === 'failed') throw new NotPublished(progress.line);
      if (progress && progress.stage !== stages.get(pending)) print(progress.line);
      if (progress) stages.set(pending, progress.stage);
      if (progress?.next) open.push(progress.next);
      if (progress?.state !== 'done') remaining.push(pending);
      isRunning ||= !progress || progress.state === 'running';
    }
    if (!isRunning || until.aborted) return remaining;
    open = remaining;
  }
}

async function progressOf(config: ConfigClient, pending: Pending): Promise<Progress> {
  if (pending.kind === 'release') {
    const release = await config.releases.get(pending);
    const { step, judgement } = release;
    const state = ({ RUNNING: 'running', WAITING: 'paused', FOR_ALL: 'done', TAKEN_BACK: 'failed' } as const)[
      release.awaitsApproval ? 'RUNNING' : release.state
    ];
    return {
      line: releaseLine(release),
      state,
      stage: [release.state, release.suspended, step, judgement?.verdict, judgement?.unverified].join(),
    };
  }
  const { id, namespace, state, why, approvers, approvalsNeeded, rollout, revision } = await config.proposals.get(
    pending.id,
  );
  if (state === 'WAITING') {
    const line = `proposal ${id}: has ${approvers.length} of ${counted(approvalsNeeded, 'approval')}: quorate config approve ${id}`;
    return { line, stage: line, state: 'running' };
  }
  const line = escapeControls(`proposal ${id}: ${state.toLowerCase()}${why && `: ${why}`}`);
  if (state !== 'PUBLISHED') return { line, stage: line, state: 'failed' };
  return {
    line,
    stage: line,
    state: 'done',
    next: rollout && revision ? { kind: 'release', namespace, id: revision } : undefined,
  };
}

/** A release outlives a failed leader, so the wait must too. */
function ignoreOutage(error: unknown): undefined {
  if (exitCodeOf(error) !== CommandExit.UNAVAILABLE) throw error;
}
