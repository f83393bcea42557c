/** Sends this member's commands to the leader, which may be this member. */
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { Raft } from '../../core/raft/raft.js';
import type { RaftStatus } from '../../core/raft/types.js';
import type { ReplicaOptions } from '../options.js';
import type { Persister } from '../persister.js';
import type { Leadership } from './leadership.js';
import type { PendingWrites } from './pending-writes.js';

export class Forwarding {
  constructor(
    private readonly options: ReplicaOptions,
    private readonly pendingWrites: PendingWrites,
    private readonly leadership: Leadership,
    private readonly persister: Persister,
  ) {}

  run(raft: Raft, { leader, role }: RaftStatus, machine: StateMachine, now: number): void {
    const { identity, incarnation, transport } = this.options;
    const { memberId } = identity;
    if (role === 'leader') {
      for (let run = this.pendingWrites.take(now); run; run = this.pendingWrites.take(now))
        this.leadership.add({ member: memberId, incarnation, ...run }, machine.originState(memberId));
      // While a disk write is in flight, let commands accumulate into fewer, larger log entries.
      if (!this.persister.busy) this.leadership.propose(raft, machine, now);
    } else if (leader !== undefined && transport.isConnected(leader)) {
      for (let run = this.pendingWrites.take(now); run; run = this.pendingWrites.take(now))
        transport.send({ kind: 'forward', from: memberId, to: leader, incarnation, ...run });
    }
  }
}
