/**
 * Below feature level `registryTxn` a transaction cannot change leases, so separate commands do that before and after
 * it.
 */
import type { Principal } from '../../base/ids.js';
import { since } from '../../base/levels.js';
import { limits } from '../../base/limits.js';
import type { Command } from '../../core/machine/commands/all.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { TxnCommand } from '../../core/machine/types.js';
import type { Replica } from '../../replica/types.js';
import type { CommandQueue } from '../../replica/writes/command-queue.js';
import { submitAsMember } from '../../replica/writes/submit.js';

export interface LeaseCommands {
  readonly machine: () => StateMachine;
  /** Queues a command after those already submitted. `done` is called whatever the outcome. */
  readonly submit: (command: Command, by: 'caller' | 'member', done?: () => void) => void;
}

export function leaseCommands(
  replica: Pick<Replica, 'machine' | 'submit'>,
  queue: CommandQueue,
  caller: Principal,
): LeaseCommands {
  return {
    machine: () => replica.machine,
    submit(command, by, done = () => {}) {
      if (by === 'member') void submitAsMember(replica, command, { queue, done });
      else replica.submit(command, '', performance.now() + limits.defaultDeadlineMs, done, queue, caller);
    },
  };
}

const noop: TxnCommand = { kind: 'txn', compares: [], success: [], failure: [] };

/** Submits a transaction with `send`. Its new leases are revoked if it does not commit, for any reason. */
export function sendWithLeases(
  { machine, submit }: LeaseCommands,
  txn: TxnCommand,
  send: (txn: TxnCommand) => void,
): void {
  const { registry, ...plain } = txn;
  if (!registry || machine().level >= since.registryTxn) {
    send(txn);
    return;
  }
  for (const grant of registry.grants) submit({ kind: 'leaseGrant', ...grant }, 'caller');
  if (registry.renewals.length > 0) submit({ kind: 'leaseKeepAlive', ids: registry.renewals }, 'member');
  const candidates = [...registry.grants.map(({ id }) => id), ...registry.releases];
  try {
    send(plain);
  } finally {
    // Revoke the new leases that have no keys, but only after a no-op command has been applied. The caller may have
    // disconnected before the transaction's outcome was known, and a later command proves that the outcome is final.
    if (candidates.length > 0)
      submit(noop, 'member', () => {
        for (const id of candidates)
          if (machine().lease(id)?.keys.length === 0) submit({ kind: 'leaseRevoke', id }, 'member');
      });
  }
}
