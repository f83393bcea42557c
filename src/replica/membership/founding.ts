/**
 * Enables authentication in a new cluster before any member serves. The leader holds back the entry that opens the level
 * gate (level-gate.ts) until the command is applied. Every step is decided from the replicated state, so the next leader
 * completes what a dead one has begun, and no leader repeats it once the cluster has had a command.
 *
 * It uses ordinary entries, so a member of the previous release derives the same state.
 */
import { isOriginal } from '../../base/history-id.js';
import { MEMBER } from '../../base/ids.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { Raft } from '../../core/raft/raft.js';
import type { Membership } from '../../core/raft/types.js';
import { Level } from '../../wire/proto/gen/internal.js';
import { encodeBatch } from '../codec/batch-codec.js';
import { encodeCommand } from '../codec/command-codec.js';
import type { ReplicaOptions } from '../options.js';
import { provesCluster } from '../transport/bootstrap-gate.js';

/**
 * The empty state's level has no users. This one has, and keeps the gate closed. It does not rise with the minimum level,
 * or a member of the previous release would serve before authentication is enabled. A cluster above it has already served.
 */
const foundingLevel = 22;

export class Founding {
  constructor(
    private readonly options: ReplicaOptions,
    private readonly applied: () => Membership,
  ) {}

  /**
   * True while this member cannot rule out that it is in a new cluster that has no root yet. A restored cluster, and one
   * of a release that gave its first entry no history ID, is not new even if it has never had a command.
   */
  isPending(machine: StateMachine): boolean {
    if (!this.options.enableAuth || machine.level > foundingLevel || machine.hasHadCommands) return false;
    return machine.appliedIndex === 0 || (isOriginal(this.applied().historyId) && machine.era.restoreId === undefined);
  }

  /** @throws FatalError if this member is about to found the cluster, and has no password for root */
  tick(raft: Raft, machine: StateMachine): void {
    const { enableAuth, identity, scheduler, log } = this.options;
    if (!enableAuth || !this.isPending(machine)) return;
    // Fails before the first election, so that every member reports its own mistake and no log is left behind.
    if (this.isAboutToBootstrap(raft)) enableAuth();
    // Unapplied entries may already hold the command.
    if (raft.status().role !== 'leader' || machine.appliedIndex < raft.lastIndex) return;
    const commands = [encodeCommand(enableAuth(), '', MEMBER)];
    // No process has this incarnation, so the sequence numbers of this member's requests stay unused.
    const run = { member: identity.memberId, incarnation: 0, firstSequence: 1, commands };
    if (raft.propose([Level.encode({ level: foundingLevel })], 'level') === undefined) return;
    raft.propose([encodeBatch(machine.clock, Math.floor(scheduler.wall()), [run])]);
    log.info({}, 'new cluster: enabling authentication with the user root');
  }

  private isAboutToBootstrap(raft: Raft): boolean {
    const { bootstraps, members, transport } = this.options;
    if (bootstraps === false || raft.lastIndex > 0 || raft.status().recovering) return false;
    return transport.mayBootstrap?.() === true && !members.some(({ id }) => provesCluster(transport.statusOf(id)));
  }
}
