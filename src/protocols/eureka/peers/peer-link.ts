/** Keeps one Eureka server up to date while this member leads. The others note the recent changes, too, so a new leader sends what the old one may not have. */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { QuorateError } from '../../../base/errors.js';
import type { Boundary } from '../../../base/faults.js';
import type { Key, Term } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { actionsOf } from '../../../server/audit/actions.js';
import type { Context } from '../context.js';
import { type Entry, keyOfName } from '../entry.js';
import { asMember, Registrar, type Submit } from '../registrar.js';
import { Backlog, type Note } from './backlog.js';
import { readPeersInstance, type Task } from './batch.js';
import { PeerClient, PeerError } from './peer-client.js';

/** After so long a silence an empty batch finds out whether the peer is still there: one that restarts has lost everything. */
const probeMs = 5_000;
const instancesAtOnce = 100;
const longestComparePauseMs = 300_000;
/** Eureka's list comes from a cache, and may have what was cancelled so long ago. */
const peersCacheMs = 30_000;

export class PeerLink {
  private readonly peer: PeerClient;
  private readonly backlog: Backlog;
  private readonly registrar: Registrar;
  private readonly boundary: Boundary;
  /** In which the peer was sent everything; undefined: not since it was last away. */
  private sentAllIn: Term | undefined;
  /** Of the next try to compare the lists; undefined: that is done. */
  private comparison: { readonly atMs: number; readonly pauseMs: number } | undefined;
  private sentAtMs = 0;
  private timer: NodeJS.Timeout | undefined;
  private isStopped = false;

  constructor(
    serviceUrl: string,
    private readonly context: Context,
  ) {
    this.peer = new PeerClient(serviceUrl);
    this.boundary = context.calls.replica.faults.boundary('eureka-peers', context.log);
    this.backlog = new Backlog(context);
    this.registrar = new Registrar(context, 'peer', this.submit);
  }

  start(): void {
    const { directory } = this.context;
    directory.listeners.add((now, before) => this.backlog.onChange(now, before));
    directory.start();
    this.schedule(0);
  }

  stop(): void {
    this.isStopped = true;
    clearTimeout(this.timer);
    this.peer.abort();
  }

  private get leads(): boolean {
    return !this.isStopped && this.context.calls.replica.status().role === 'leader';
  }

  private schedule(ms: number): void {
    if (!this.isStopped) this.timer = setTimeout(() => void this.tick(), ms);
  }

  private async tick(): Promise<void> {
    let pauseMs: number = limits.eurekaPeerRetryMs;
    await this.boundary.round(this.peer.url, async () => {
      if (await this.update()) pauseMs = limits.eurekaPeerTickMs;
    });
    this.schedule(pauseMs);
  }

  /** Returns false if the peer or the cluster failed. */
  private async update(): Promise<boolean> {
    const { directory, complaints } = this.context;
    try {
      directory.refresh();
      this.backlog.forgetOld(this.leads);
      if (this.leads && directory.isCurrent) await this.replicate();
      return true;
    } catch (error) {
      const { url } = this.peer;
      this.sentAllIn = undefined;
      const fields = { peer: url, why: expectedFailure(error) };
      if (this.leads) complaints.tell(url, fields, 'cannot replicate with an Eureka peer; trying on');
      return false;
    }
  }

  private async replicate(): Promise<void> {
    const { calls, complaints, log } = this.context;
    const { term } = calls.replica;
    const isNew = this.sentAllIn !== term;
    // Before the whole list is fetched, again and again, from a peer that takes no batches.
    if (isNew || performance.now() - this.sentAtMs >= probeMs) await this.send(0);
    if (isNew) this.comparison = { atMs: 0, pauseMs: limits.eurekaPeerRetryMs };
    await this.compareIfDue().catch((error: unknown) => this.boundary.report(`the list of ${this.peer.url}`, error));
    if (isNew) this.backlog.addEverything();
    this.backlog.addHeartbeats();
    for (let left = this.backlog.size; left > 0 && this.leads; left -= instancesAtOnce)
      await this.send(instancesAtOnce);
    if (!isNew) return;
    this.sentAllIn = term;
    complaints.settle(this.peer.url);
    log.info({ peer: this.peer.url }, 'replicating with an Eureka peer');
  }

  /** A failure must not stop the sending, or this cluster's instances would expire at the peer. */
  private async compareIfDue(): Promise<void> {
    if (!this.comparison || performance.now() < this.comparison.atMs) return;
    const { pauseMs } = this.comparison;
    try {
      await this.compare();
      this.comparison = undefined;
    } catch (error) {
      this.comparison = { atMs: performance.now() + pauseMs, pauseMs: Math.min(2 * pauseMs, longestComparePauseMs) };
      const fields = { peer: this.peer.url, why: expectedFailure(error) };
      if (this.leads) this.context.complaints.tell('list', fields, 'cannot take the list of an Eureka peer; trying on');
    }
  }

  private async compare(): Promise<void> {
    const instances = await this.peer.instances();
    await this.catchUp();
    for (let at = 0; at < instances.length && this.leads; at += instancesAtOnce) {
      await Promise.all(instances.slice(at, at + instancesAtOnce).map((each) => this.take(each)));
      // Known and invalid instances cause no I/O, so a long list of them would block the event loop.
      await nextTurn();
    }
  }

  /** Registers an instance that the peer lists if it is news, and has the peer drop a copy of one that is gone. */
  private async take(value: unknown): Promise<void> {
    const { namespace, sid, calls } = this.context;
    const registration = readPeersInstance(value, this.context);
    if (!registration) return;
    const { details } = registration;
    const key = keyOfName(namespace, details);
    const listed = this.registrar.find(details);
    if (registration.sid === sid) {
      if (!listed) this.backlog.add(key, details, 'registration');
      return;
    }
    const known = listed ?? this.cancelledAt(key);
    const isNewer = !known || known.details.lastDirtyTimestamp < details.lastDirtyTimestamp;
    const isHeldByGuard = listed?.source === 'peer' && !calls.replica.machine.isOfClient(listed.lease);
    if (isNewer || isHeldByGuard) await this.registrar.register(registration);
  }

  /** What is gone here, though the peer may still list it. One of its own that went earlier has only expired while it was away. */
  private cancelledAt(key: Key): Entry | undefined {
    const gone = this.context.directory.removedAt(key);
    return gone?.source === 'peer' && performance.now() - gone.atMs > peersCacheMs ? undefined : gone;
  }

  private async send(most: number): Promise<void> {
    const { backlog } = this;
    const notes = backlog.next(most);
    // A leader that was deposed without knowing it must not speak.
    if (notes.length > 0) await this.catchUp();
    const sent: { readonly note: Note; readonly task: Task }[] = [];
    for (const note of notes)
      this.boundary.guard(note.key, () => sent.push(...backlog.tasksOf(note).map((task) => ({ note, task }))));
    const responses = await this.peer.send(sent.map(({ task }) => task));
    this.sentAtMs = performance.now();
    for (const note of notes) backlog.settle(note);
    for (const [at, { note, task }] of sent.entries()) {
      const { statusCode = 0, responseEntity } = responses[at] ?? {};
      if (statusCode === 404 && task.action === 'Heartbeat') backlog.add(note.key, note.name, 'registration');
      else if (statusCode === 409) await this.take(responseEntity);
      else if (statusCode >= 400 && statusCode !== 404) {
        const fields = { peer: this.peer.url, action: task.action, ...note.name, statusCode };
        this.context.complaints.tell('task', fields, 'an Eureka peer has refused a change');
      }
    }
  }

  private catchUp(): Promise<void> {
    return new Promise((resolve, reject) => {
      const deadline = performance.now() + limits.eurekaWaitMs;
      this.context.calls.replica.readBarrier(deadline, (error) => (error ? reject(error) : resolve()));
    });
  }

  /** What is taken from the peer's list comes with no call that would tell the audit. */
  private readonly submit: Submit = (command, done) => {
    const { replica, audit } = this.context.calls;
    asMember(replica)(command, (error, outcome) => {
      if (audit.isOn && outcome && outcome.result.kind !== 'error' && command.kind !== 'leaseKeepAlive') {
        const actor = audit.actor({
          via: 'member',
          from: new URL(this.peer.url).hostname,
          protocol: 'eureka',
          call: 'eureka.peers',
        });
        for (const action of actionsOf(command)) audit.record(actor, action, 'ok', outcome.revision);
      }
      done(error, outcome);
    });
  };
}

/** Returns the message of a failure of the peer or the cluster. Anything else is a bug, and is rethrown. */
function expectedFailure(error: unknown): string {
  if (error instanceof PeerError || error instanceof QuorateError) return error.message;
  throw error;
}
