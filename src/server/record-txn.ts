/**
 * How a protocol changes records of its own: it reads them as this member has them, and says what they are to be; the txn then takes effect only if all that was
 * read is still so, else it is made anew (software transactional memory, as in etcd's clientv3/concurrency). So the machine needs no rules for each protocol.
 */
import { QuorateError } from '../base/errors.js';
import { type Key, type LeaseId, MEMBER, NO_LEASE, type Revision, revision as revisionOf } from '../base/ids.js';
import { since } from '../base/levels.js';
import { limits } from '../base/limits.js';
import { current } from '../instances/range-query.js';
import type { TxnCommand } from '../machine/commands/txn.js';
import { asError } from '../machine/failure.js';
import type { Machine } from '../machine/machine.js';
import type { Compare, Operation } from '../machine/types.js';
import type { KeyVersion } from '../model/key-version.js';
import type { CommandQueue } from '../replica/command-queue.js';
import type { Replica } from '../replica/types.js';
import type { KeyRange } from '../watch/types.js';
import type { Call } from './call.js';
import { atLevel, levelNotKnown } from './level.js';

/** So often a txn is made anew when others change the same records in the same moment. */
const mostTries = 100;
/** A call starts no further attempt after this long. On a busy member, all attempts together could take minutes. */
const retryForMs = 15_000;

/** What a txn has read and is to write. Each key is written once. */
export class RecordTxn {
  private readonly compares = new Map<string, Compare>();
  private readonly writes = new Map<Key, Operation>();
  private abandoned = false;

  constructor(readonly machine: Machine) {}

  /** As this txn leaves it so far; its revision is not known yet where this txn has written it. Undefined: there is no such key. */
  get(key: Key): KeyVersion | undefined {
    const written = this.writes.get(key);
    if (written?.kind === 'deleteRange') return undefined;
    const found = current(this.machine, key);
    this.expect({ key, end: undefined }, 'equal', found?.modRevision ?? 0);
    if (written?.kind !== 'put') return found;
    const { value, lease } = written;
    const modRevision = revisionOf(this.machine.revision + 1);
    const { createRevision = modRevision, version = 0 } = found ?? {};
    return { key, value, lease, createRevision, modRevision, sub: 0, version: version + 1, deleted: false };
  }

  /** Nothing was put into the range since it was read. */
  unchanged(range: KeyRange): void {
    this.expect(range, 'less', this.machine.revision + 1);
  }

  /** @param lease that must exist */
  put(key: Key, value: string | Uint8Array, lease: LeaseId = NO_LEASE): void {
    const bytes = typeof value === 'string' ? Buffer.from(value) : value;
    this.writes.set(key, {
      kind: 'put',
      key,
      value: bytes,
      lease,
      prevKv: false,
      ignoreValue: false,
      ignoreLease: false,
    });
  }

  delete(key: Key): void {
    this.writes.set(key, { kind: 'deleteRange', key, end: undefined, prevKv: false });
  }

  /** No key of it may be put in the same txn. */
  deleteRange({ key, end }: KeyRange): void {
    this.writes.set(`${key}\0${end}` as Key, { kind: 'deleteRange', key, end, prevKv: false });
  }

  /** Nothing is to be written after all. */
  abandon(): void {
    this.abandoned = true;
  }

  /** @param writes false: only whether all is as it was read */
  command(writes: boolean): TxnCommand {
    const success = writes && !this.abandoned ? [...this.writes.values()] : [];
    return { kind: 'txn', compares: [...this.compares.values()], success, failure: [], ownsRecords: true };
  }

  private expect({ key, end }: KeyRange, operator: Compare['operator'], revision: number): void {
    const compare = { operator, key, end, target: { kind: 'modRevision', value: revision } } as const;
    this.compares.set(`${key}\0${end}`, compare);
  }
}

/** Sends a txn; `settled` hears whether it took effect. */
export type Send = (txn: TxnCommand, settled: (succeeded: boolean, revision: Revision) => void) => void;

/**
 * Makes a txn until it takes effect.
 * @param plan what is to be done; what it throws is thrown by the last step, once it is sure that what it has read was so
 * @param done gets what the plan has returned
 */
export function transactBy<T>(
  machine: () => Machine,
  send: Send,
  plan: (txn: RecordTxn) => T,
  done: (result: T, revision: Revision) => void,
  triesLeft = mostTries,
): void {
  if (machine().level < since.ownedRecords) throw levelNotKnown();
  if (triesLeft === 0) throw contended();
  const txn = new RecordTxn(machine());
  let finish: (revision: Revision) => void;
  let isRefused = false;
  try {
    const result = plan(txn);
    finish = (revision) => done(result, revision);
  } catch (thrown) {
    isRefused = true;
    finish = () => {
      throw thrown;
    };
  }
  send(txn.command(!isRefused), (succeeded, revision) => {
    if (succeeded) finish(revision);
    else transactBy(machine, send, plan, done, triesLeft - 1);
  });
}

/** For the member itself. */
export function transactAlone<T>(
  replica: Pick<Replica, 'machine' | 'submit'>,
  queue: CommandQueue,
  plan: (txn: RecordTxn) => T,
  done: (error: unknown, result: T | undefined) => void,
): void {
  const send: Send = (txn, settled) => {
    replica.submit(
      txn,
      '',
      performance.now() + limits.defaultDeadlineMs,
      (error, outcome) => {
        const result = outcome?.result;
        if (result?.kind !== 'txn') done(error ?? (result?.kind === 'error' && asError(result)), undefined);
        else catching(() => settled(result.succeeded, outcome?.revision ?? replica.machine.revision));
      },
      queue,
      MEMBER,
    );
  };
  const catching = (step: () => void): void => {
    try {
      step();
    } catch (thrown) {
      done(thrown, undefined);
    }
  };
  catching(() =>
    transactBy(
      () => replica.machine,
      send,
      plan,
      (result) => done(undefined, result),
    ),
  );
}

/** For a call: what `plan` and `done` throw is its answer. What the call has required, in `plan` too, is checked again when the txn is applied. */
export function transact<T, Answer>(
  call: Call<Answer>,
  plan: (txn: RecordTxn) => T,
  done: (result: T, revision: Revision) => void,
): void {
  const giveUpAt = performance.now() + retryForMs;
  const send: Send = (txn, settled) => {
    if (performance.now() > giveUpAt) throw contended();
    // The log of a cluster without users, roles and audit is spared them: should users come on meanwhile, the txn is refused.
    const { users, roles } = call.machine.auth;
    const needs = users.size + roles.size > 0 || call.audit ? call.needs : undefined;
    call.apply({ ...txn, needs }, '', 'txn', ({ succeeded }, revision) => settled(succeeded, revision));
  };
  atLevel(call, since.ownedRecords, () => transactBy(() => call.machine, send, plan, done));
}

function contended(): QuorateError {
  return new QuorateError('OVERLOADED', 'too many callers change the same records; ask again');
}
