/** A member in a scripted scenario: a Raft node with a disk and a state machine. It logs each event as text. */

import { assert, present } from '../../../src/base/assert.js';
import type { Index, MemberId, Term } from '../../../src/base/ids.js';
import { Raft } from '../../../src/core/raft/raft.js';
import type { Entry, RaftMessage, RaftOptions, Ready, SnapshotMeta } from '../../../src/core/raft/types.js';
import { checkState, checkStep, type Observation, observe } from '../../support/raft-invariants.js';
import { type DiskWrite, emptyMachine, type MachineState, SimDisk } from './disk.js';
import { jsonCodec } from './harness.js';
import { applyTo, type Oracle } from './oracle.js';
import { formatEntries, formatState, formatWrite } from './scenario-format.js';

/** A Raft snapshot in flight to a follower. */
export interface SentSnapshot {
  readonly from: MemberId;
  readonly to: MemberId;
  readonly term: Term;
  readonly meta: SnapshotMeta;
  readonly machine: MachineState;
}

/** The scenario services that a member uses. */
export interface ScenarioContext {
  readonly oracle: Oracle;
  log(line: string): void;
  send(message: RaftMessage): void;
  sendSnapshot(snapshot: SentSnapshot): void;
  /** Reports to the sender whether the snapshot was installed. */
  report(image: SentSnapshot, ok: boolean): void;
}

interface QueuedWrite {
  readonly write: DiskWrite;
  readonly token: number | undefined;
  readonly messages: readonly RaftMessage[];
  readonly image: SentSnapshot | undefined;
}

export class ScenarioMember {
  readonly disk: SimDisk;
  raft: Raft | undefined;
  /** If true, writes stay pending until the script completes them. */
  slowDisk = false;
  private machine: MachineState = emptyMachine;
  private writes: QueuedWrite[] = [];
  private staged: SentSnapshot | undefined;
  private before: Observation | undefined;
  private words = '';

  constructor(
    private readonly context: ScenarioContext,
    private readonly options: RaftOptions,
    membership: SnapshotMeta['membership'],
  ) {
    this.disk = new SimDisk(membership);
  }

  get id(): MemberId {
    return this.options.id;
  }

  get isWriting(): boolean {
    return this.writes.length > 0;
  }

  get core(): Raft {
    return present(this.raft, `member ${this.id} is not running`);
  }

  start(): void {
    assert(this.raft === undefined, `member ${this.id} is running`);
    this.raft = new Raft(this.options, this.disk.restored(0));
    this.machine = this.disk.machine;
    this.before = undefined;
    this.words = formatState(this.core);
  }

  /** Crashes and loses pending writes. With `torn`, the oldest write reaches the disk but is never acknowledged. */
  crash(torn: boolean): void {
    assert(this.raft !== undefined, `member ${this.id} is not running`);
    if (torn) this.disk.write(present(this.writes.shift(), 'no write is in flight').write);
    const lost = this.writes;
    this.raft = undefined;
    this.writes = [];
    for (const { write, image } of lost) {
      this.context.log(`${this.id} loses ${formatWrite(write)}`);
      if (image) this.context.report(image, false);
    }
    this.staged = undefined;
  }

  /** Feeds an input to the node, checks invariants, and processes its Readies. */
  input(run: (raft: Raft) => void): void {
    const raft = this.core;
    run(raft);
    this.check(raft);
    for (let rounds = 0; raft.hasReady(); rounds++) {
      assert(rounds < 1000, 'the Ready loop does not terminate');
      this.handle(raft, raft.ready());
      this.check(raft);
    }
  }

  private check(raft: Raft): void {
    checkState(raft);
    const after = observe(raft);
    if (this.before) checkStep(this.before, after);
    this.before = after;
    if (after.role === 'leader') this.context.oracle.onLeader(raft);
    this.context.oracle.checkLog(raft);
    const words = formatState(raft);
    if (words !== this.words) this.context.log(words);
    this.words = words;
  }

  private handle(raft: Raft, ready: Ready): void {
    const { context, id } = this;
    for (const message of ready.messages) context.send(message);
    for (const { token, index, failed } of ready.readStates)
      context.log(`${id} ${failed ? `fails read ${token}` : `answers read ${token} at ${index}`}`);
    assert(
      ready.messagesAfterPersist.length === 0 || ready.persistToken !== undefined,
      'messagesAfterPersist without a write',
    );
    if (ready.persistToken !== undefined || ready.hardState) this.queue(ready);
    this.apply(raft, ready.committed);
    for (const to of ready.snapshotsWanted) this.sendSnapshot(raft, to);
    for (const wanted of ready.entriesWanted)
      raft.entriesLoaded(wanted, this.disk.read(wanted.first, wanted.last, wanted.maxBytes));
  }

  private apply(raft: Raft, entries: readonly Entry[]): void {
    if (entries.length === 0) return;
    for (const entry of entries) {
      this.context.oracle.onDelivered(entry, raft.status().term);
      assert(entry.index === this.machine.applied + 1, 'entries are applied out of order');
      const membership = entry.kind === 'membership' ? jsonCodec.decode(entry.data) : this.machine.membership;
      this.machine = { applied: entry.index, membership, hash: applyTo(this.machine.hash, entry) };
    }
    assert(this.machine.hash === this.context.oracle.hashAt(this.machine.applied), 'state machines diverged');
    this.context.log(`${this.id} applies ${formatEntries(entries)}`);
    raft.applied(this.machine.applied);
  }

  private queue(ready: Ready): void {
    const { hardState, entries, install: meta, persistToken: token, messagesAfterPersist: messages } = ready;
    const snapshot = meta && present(this.staged, 'installing a snapshot that was not staged');
    if (snapshot) {
      this.staged = undefined;
      this.machine = snapshot.machine;
    }
    const install = snapshot && { meta: snapshot.meta, machine: snapshot.machine };
    const machine = install ? undefined : this.machine;
    this.writes.push({ write: { hardState, entries, install, machine }, token, messages, image: snapshot });
    if (!this.slowDisk) this.finish(this.writes.length);
    else this.context.log(`${this.id} writes ${formatWrite(this.writes[this.writes.length - 1]?.write)}`);
  }

  /** Completes the next `count` writes. */
  persist(count: number): void {
    assert(this.writes.length > 0, `member ${this.id} has no write in flight`);
    this.input(() => this.finish(count));
  }

  private finish(count: number): void {
    for (const { write, token, messages, image } of this.writes.splice(0, count)) {
      this.disk.write(write);
      if (token !== undefined) this.core.persisted(token);
      for (const message of messages) this.context.send(message);
      if (image) this.context.report(image, true);
    }
  }

  /** Persists the state machine and discards the log up to `index`. */
  trim(index: Index): void {
    this.disk.write({ hardState: undefined, entries: [], install: undefined, machine: this.machine });
    const start = present(this.disk.trim(index), 'this part of the log cannot be trimmed');
    this.input((raft) => raft.trimmed(start));
  }

  private sendSnapshot(raft: Raft, to: MemberId): void {
    const { machine, applied: membership } = this.disk;
    const term = present(this.disk.termAt(machine.applied), 'the snapshot has no term');
    const meta: SnapshotMeta = { index: machine.applied, term, membership };
    this.context.sendSnapshot({ from: this.id, to, term: raft.status().term, meta, machine });
  }

  receiveSnapshot(snapshot: SentSnapshot): void {
    this.staged = snapshot;
    let wanted = false;
    this.input((raft) => {
      wanted = raft.snapshotReceived(snapshot.from, snapshot.term, snapshot.meta);
      if (wanted) this.context.log(`${this.id} installs the snapshot`);
    });
    if (wanted) return;
    this.context.log(`${this.id} does not want the snapshot`);
    this.context.report(snapshot, false);
  }
}
