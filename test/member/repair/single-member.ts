/** A single member without networking or elections. It writes the same data to its directory as a real member. */
import { readdir, stat } from 'node:fs/promises';
import path from 'node:path';
import { type ClusterId, clusterTime, index, type Key, type MemberId, term } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import type { Command } from '../../../src/core/machine/commands/all.js';
import type { StateMachine } from '../../../src/core/machine/state-machine.js';
import type { Entry, Membership } from '../../../src/core/raft/types.js';
import { decodeBatch, encodeBatch } from '../../../src/replica/codec/batch-codec.js';
import { encodeCommand } from '../../../src/replica/codec/command-codec.js';
import { loadMachine } from '../../../src/replica/snapshots/installer.js';
import type { AppliedWrites, Identity, Store } from '../../../src/storage/store.js';
import { range, text } from '../../core/machine/builders.js';
import { levelStore } from '../../storage/directories.js';
import { write } from '../../storage/samples.js';

export const identity: Identity = { clusterId: 77 as ClusterId, memberId: 1 as MemberId, memberName: 'n1' };
const membership: Membership = {
  voters: [identity.memberId],
  outgoing: [],
  learners: [],
  records: [
    {
      id: identity.memberId,
      name: 'n1',
      clientAddress: '127.0.0.1:7101',
      peerAddress: '127.0.0.1:7201',
      promote: false,
      replaces: undefined,
    },
  ],
};

/** Every live key, with its value and modification revision. */
export type State = ReadonlyMap<string, { readonly value: string; readonly revision: number }>;

export function stateOf(machine: StateMachine): State {
  const { items } = machine.range(range('\0', '\0'));
  return new Map(items.map(({ key, value, modRevision }) => [key, { value: text(value), revision: modRevision }]));
}

export class SingleMember {
  private sequence = 0;
  private clock: number;
  private applied: AppliedWrites[] = [];

  private constructor(
    readonly directory: string,
    readonly store: Store,
    readonly machine: StateMachine,
    private readonly incarnation: number,
  ) {
    this.clock = Math.max(1_000, machine.clock);
  }

  static async open(directory: string, owner = identity): Promise<SingleMember> {
    const store = levelStore(directory);
    const stored = await store.open(owner);
    const machine = await loadMachine(store, stored, limits.valueCacheBytes);
    return new SingleMember(directory, store, machine, stored.boots);
  }

  /** Persists and then applies one entry. Its state changes are written together with the next entry. */
  async apply(...commands: Command[]): Promise<void> {
    const { memberId: member } = identity;
    const run = {
      member,
      incarnation: this.incarnation,
      firstSequence: this.sequence + 1,
      commands: commands.map((command) => encodeCommand(command, '')),
    };
    this.sequence += commands.length;
    this.clock += 10;
    const at = index(this.machine.appliedIndex + 1);
    const data = encodeBatch(clusterTime(this.clock), 0, [run]);
    const entry: Entry = { index: at, term: term(1), kind: 'commands', data };
    const hardState = { term: term(1), votedFor: member, commit: at, recovering: false };
    await write(this.store, { entries: [entry], hardState, applied: this.applied });
    this.machine.persisted(index(at - 1));
    const { writes, meta } = this.machine.apply(decodeBatch(entry), () => false);
    this.applied = [{ writes, meta, membership }];
  }

  /** Trims all log entries covered by the persisted state. */
  async trim(): Promise<void> {
    await this.flush();
    await this.store.trimLog({ index: this.machine.appliedIndex, term: term(1), membership });
  }

  /** @param flushed if false, simulates a kill that leaves the last entry only in the log */
  async close(flushed = true): Promise<void> {
    if (flushed) await this.flush();
    await this.store.close();
  }

  /** Returns the size of the current write-ahead log. */
  async logBytes(): Promise<number> {
    const names = (await readdir(this.directory)).filter((name) => name.endsWith('.log')).sort();
    return (await stat(path.join(this.directory, names.at(-1) ?? ''))).size;
  }

  private async flush(): Promise<void> {
    await write(this.store, { applied: this.applied });
    await this.store.sync();
    this.applied = [];
    this.machine.persisted(this.machine.appliedIndex);
  }
}

export const documentKey = (name: string): Key => `/quorate/config/${name}` as Key;
