import { tmpdir } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { present } from '../../src/base/assert.js';
import { Cluster, type MemberPlan } from '../cluster/cluster.js';
import { type QuorateOptions, quorateWith } from '../cluster/quorate.js';
import { usage } from '../usage.js';

export interface Member extends MemberPlan {
  readonly pid: number;
  stop(): Promise<void>;
}

/** Starts a cluster of one member. */
export async function startMember(options: QuorateOptions): Promise<Member> {
  const cluster = await Cluster.start(quorateWith(options), tmpdir(), 1);
  const member = present(cluster.members[0], 'the cluster has a member');
  return { ...member, pid: cluster.pid(member), stop: () => cluster.stop() };
}

const pollMs = 30;
/** A process that uses less CPU time than this between two polls is idle. */
const idleMs = 1;
const maxPolls = 500;

/** Waits until a process is idle, and returns its CPU time so far, in milliseconds. */
export async function cpuMsWhenIdle(pid: number): Promise<number> {
  let last = Number.NEGATIVE_INFINITY;
  for (let poll = 0; poll < maxPolls; poll++) {
    const now = (await usage(pid)).cpuSeconds * 1_000;
    if (now - last < idleMs) return now;
    last = now;
    await sleep(pollMs);
  }
  throw new Error(`process ${pid} does not become idle`);
}

/** Returns a process's CPU time from the start of an action until the process is idle again, in milliseconds. */
export async function cpuMsOf(pid: number, action: () => Promise<unknown>): Promise<number> {
  const before = await cpuMsWhenIdle(pid);
  await action();
  return (await cpuMsWhenIdle(pid)) - before;
}

/** Runs the rest of a fixture's setup, and closes the fixture if that fails. */
export async function orClose<T>(close: () => Promise<void>, setUp: () => Promise<T>): Promise<T> {
  try {
    return await setUp();
  } catch (error) {
    await close();
    throw error;
  }
}
