/** Sends a client's record txns, like `transact` in a member. */
import type { Key, LeaseId } from '../../src/base/ids.js';
import type { Random } from '../../src/base/random.js';
import { type RecordTxn, type Send, transactBy } from '../../src/server/call/record-txn.js';
import type { SimMember } from './members.js';
import type { WorkloadContext } from './traffic.js';

const deadlineMs = 2_000;

export class RecordTxns {
  constructor(
    private readonly around: WorkloadContext,
    private readonly random: Random,
  ) {}

  /** @param plan must write a value that starts with its tag, or nothing at all */
  transact<T>(member: SimMember, plan: (txn: RecordTxn, tag: string) => T, done: (result: T) => void = () => {}): void {
    const { replica, runs } = member;
    if (!replica) return;
    const { calls, nextTag } = this.around;
    let tag = '';
    const send: Send = (command, settled) => {
      calls.write(
        member,
        { tag, command, requestId: '' },
        deadlineMs,
        (response) => {
          if (response.kind !== 'done' || response.outcome.result.kind !== 'txn' || member.runs !== runs) return;
          settled(response.outcome.result.succeeded, response.outcome.revision);
        },
        this,
      );
    };
    const tagged = (txn: RecordTxn): T => {
      tag = nextTag();
      return plan(txn, tag);
    };
    transactBy(
      () => replica.machine,
      send,
      tagged,
      done,
      () => (1 + Math.floor(this.random() * 2 ** 48)).toString(16) as LeaseId,
    );
  }

  /** Like transact, for a plan that does not write its own tag. */
  transactTagged<T>(member: SimMember, plan: (txn: RecordTxn) => T, done?: (result: T) => void): void {
    const tagged = (txn: RecordTxn, tag: string): T => {
      txn.put('records' as Key, `${tag} `);
      return plan(txn);
    };
    this.transact(member, tagged, done);
  }
}
