/**
 * Validates that Consul, Eureka and ZooKeeper reads and writes are linearizable, acknowledged writes survive, and locks
 * are exclusive.
 */
import type { History } from '../history.js';
import { checkHistory } from '../linearizability/checker.js';
import type { Operation } from '../linearizability/model.js';
import { type RegisterInput, register } from '../linearizability/register.js';
import type { Protocol, RegisterCall } from '../protocol-history.js';
import type { Finding } from './finding.js';
import { checkExclusion } from './locks.js';

export function validateProtocol({ registerCalls, lockHolds, faults }: History, protocol: Protocol): Finding {
  // A member that is cut off serves its last instances, and Eureka has no way to ask for a consistent read.
  // The final read waits for the cluster to recover.
  const mayBeStale = ({ kind, begin, end, final }: RegisterCall) =>
    protocol === 'eureka' &&
    kind === 'read' &&
    !final &&
    faults.some((fault) => fault.begin <= end && begin <= fault.end);
  const all = registerCalls.filter((call) => call.protocol === protocol);
  const calls = all.filter((call) => !mayBeStale(call));
  const holds = lockHolds.filter((hold) => hold.protocol === protocol);
  const names = new Set(calls.map((call) => call.register));
  const violations = [
    ...[...names].flatMap((name) =>
      checkRegister(
        name,
        calls.filter((call) => call.register === name),
      ),
    ),
    ...checkExclusion(holds),
  ];
  const count = (kind: RegisterCall['kind']) => calls.filter((call) => call.kind === kind && call.acknowledged).length;
  if (count('write') === 0) violations.push(`no write through ${protocol} was acknowledged`);
  const checked = { writes: count('write'), reads: count('read') };
  return protocol === 'eureka'
    ? { violations, checked, excused: { staleRead: all.length - calls.length } }
    : { violations, checked: { ...checked, locks: holds.length } };
}

/** The final read makes a lost write show as a stale read. */
function checkRegister(name: string, calls: readonly RegisterCall[]): string[] {
  if (!calls.some(({ final }) => final)) return [`${name} could not be read at the end`];
  const verdict = checkHistory(
    register,
    calls.flatMap((call) => operationsOf(call, calls)),
  );
  if (verdict.kind === 'linearizable') return [];
  return [`${name} ${verdict.kind === 'violation' ? 'is not linearizable' : 'cannot be checked'}: ${verdict.problem}`];
}

/** Values are unique, so the reads show whether an unacknowledged write took effect, and by when. */
function operationsOf(call: RegisterCall, all: readonly RegisterCall[]): Operation<RegisterInput, true>[] {
  const { kind, value, begin } = call;
  const until = (end: number, input: RegisterInput = { kind, value }) => [
    { input, output: true as const, call: begin, return: Math.max(begin, end) },
  ];
  if (call.acknowledged) return until(call.end);
  if (value === '') return until(begin, { kind: 'pending deletion', value });
  const reads = all.filter((other) => other.kind === 'read' && other.value === value);
  return reads.length === 0 ? [] : until(Math.min(...reads.map(({ end }) => end)));
}
