/**
 * Measures how long this process and the members that it started were kept waiting, so that a failure on a starved host
 * says so. It does not depend on Vitest.
 */
import { readFileSync } from 'node:fs';
import { performance } from 'node:perf_hooks';

// Tests may replace the global timers and clocks later.
const now = performance.now.bind(performance);
const every = setInterval;

/** A stall is understated by at most this much. */
const tickMs = 100;
/** How often the members are sampled, in case one exits by itself. */
const sampleMs = 1_000;
const maxListed = 8;
const notePrefix = 'kept waiting in ';

/** Returns for how long a process's main thread has been runnable without a CPU. Only Linux reports that. */
export function runQueueMs(pid: number): number | undefined {
  try {
    const nanoseconds = Number(readFileSync(`/proc/${pid}/schedstat`, 'latin1').split(' ')[1]);
    return Number.isFinite(nanoseconds) ? nanoseconds / 1e6 : undefined;
  } catch {
    return undefined;
  }
}

interface Member {
  readonly name: string;
  readonly pid: number;
  /** The last sample, which outlasts the process. */
  queuedMs: number | undefined;
}

const members: Member[] = [];
const running = new Set<Member>();
/** The event loop's stalls in order, without those that a later one has matched. So each is shorter than the last. */
const stalls: { readonly endedAt: number; readonly ms: number }[] = [];
let tickedAt: number | undefined;
let sampledAt = 0;

/** Ends the current tick. A stall that has just ended is recorded even if the timer has not fired yet. */
function tick(): number {
  const endedAt = now();
  const ms = Math.max(0, endedAt - (tickedAt ?? endedAt) - tickMs);
  while ((stalls.at(-1)?.ms ?? Number.POSITIVE_INFINITY) <= ms) stalls.pop();
  if (ms > 0) stalls.push({ endedAt, ms });
  tickedAt = endedAt;
  return endedAt;
}

/** Starts the one timer of this module. A process that starts no member never has it. */
function watchEventLoop(): void {
  if (tickedAt !== undefined) return;
  tickedAt = now();
  every(() => {
    if (tick() - sampledAt >= sampleMs) sampleMembers();
  }, tickMs).unref();
}

/** Call this before ending a member, because its statistics disappear with it. */
export function sampleMembers(): void {
  sampledAt = now();
  for (const member of running) member.queuedMs = runQueueMs(member.pid) ?? member.queuedMs;
}

/** Includes a member's process in every measurement that overlaps its life. */
export function trackMember(name: string, pid: number, exited: Promise<unknown>): void {
  const member = { name, pid, queuedMs: undefined };
  members.push(member);
  running.add(member);
  void exited.then(() => running.delete(member));
  watchEventLoop();
}

export interface Waits {
  readonly elapsedMs: number;
  /** The longest stall of this process's event loop since it started its first member. Its own work counts too. */
  readonly stallMs: number;
  /** This process's time in the run queue, if known. */
  readonly queuedMs: number | undefined;
  /** One entry per process, so a member that was restarted has several. */
  readonly members: readonly Pick<Member, 'name' | 'queuedMs'>[];
}

/** Returns a function that reports the waits since this call. A measurement holds no resources. */
export function measureWaits(): () => Waits {
  sampleMembers();
  const startedAt = tickedAt === undefined ? now() : tick();
  const ownBefore = runQueueMs(process.pid);
  const before = new Map([...running].map((member) => [member, member.queuedMs]));
  const known = members.length;
  const since = (total: number | undefined, earlier = 0) => (total === undefined ? undefined : total - earlier);
  return () => {
    sampleMembers();
    const endedAt = tickedAt === undefined ? now() : tick();
    return {
      elapsedMs: endedAt - startedAt,
      stallMs: stalls.find((stall) => stall.endedAt > startedAt)?.ms ?? 0,
      queuedMs: since(runQueueMs(process.pid), ownBefore),
      members: [...before.keys(), ...members.slice(known)].map((member) => ({
        name: member.name,
        queuedMs: since(member.queuedMs, before.get(member)),
      })),
    };
  };
}

/**
 * Adds a line about the waits to a message or a stack trace, unless it has one. It becomes the second line, because
 * reports print only the first few.
 */
export function withWaits(text: string, waits: Waits): string {
  if (text.includes(`\n${notePrefix}`)) return text;
  const [first, ...rest] = text.split('\n');
  return [first, describeWaits(waits), ...rest].join('\n');
}

function describeWaits({ elapsedMs, stallMs, queuedMs, members: all }: Waits): string {
  const ms = (time: number) => `${Math.round(time)} ms`;
  const stall = `${notePrefix}${ms(elapsedMs)}: longest stall of the test's event loop ${ms(stallMs)}`;
  if (queuedMs === undefined) return stall;
  const longestFirst = all.toSorted((a, b) => (b.queuedMs ?? 0) - (a.queuedMs ?? 0));
  const listed = [{ name: 'test', queuedMs }, ...longestFirst.slice(0, maxListed)].map(
    (each) => `${each.name} ${each.queuedMs === undefined ? 'unknown' : ms(each.queuedMs)}`,
  );
  if (all.length > maxListed) listed.push(`${all.length - maxListed} more`);
  return `${stall}; waiting for a CPU: ${listed.join(', ')}`;
}
