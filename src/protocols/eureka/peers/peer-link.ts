/**
 * Replicates to one Eureka server while this member is the leader. Followers track recent changes too, so that a new
 * leader can send anything that the old one may have missed.
 */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { backoffMs } from '../../../base/async/backoff.js';
import { QuorateError } from '../../../base/errors.js';
import type { Boundary } from '../../../base/faults.js';
import type { Key, Term } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { submitAsMember } from '../../../replica/writes/submit.js';
import { actionsOf } from '../../../server/audit/actions.js';
import type { Submit } from '../../../server/registry/registrar.js';
import type { Context } from '../context.js';
import { type Entry, keyOfName } from '../entry.js';
import { EurekaWriter } from '../writer.js';
import { Backlog, type BacklogEntry } from './backlog.js';
import { readPeersInstance, type Task } from './batch.js';
import { PeerClient, PeerError } from './peer-client.js';

/**
 * After this much idle time, an empty batch probes the peer. An outage must be noticed, because a restarted Eureka
 * server has lost its registry.
 */
const probeMs = 5_000;
const instancesPerBatch = 100;
const maxComparePauseMs = 300_000;
/** Eureka serves its registry from a cache, which may still list an instance this long after it was canceled. */
const peersCacheMs = 30_000;

export class PeerLink {
  private readonly peer: PeerClient;
  private readonly backlog: Backlog;
  private readonly writer: EurekaWriter;
  private readonly boundary: Boundary;
  /** The Raft term of the last full sync, or undefined if there has been none since the last failure. */
  private syncedInTerm: Term | undefined;
  /** Schedule of the next attempt to compare registries, or undefined if none is pending. */
  private comparison: { readonly atMs: number; readonly rounds: number } | undefined;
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
    this.writer = new EurekaWriter(context, 'peer', this.submit);
  }

  start(): void {
    const { directory } = this.context;
    directory.listeners.add((now, before) => this.backlog.onChange(now, before));
    directory.feed.start();
    this.schedule(0);
  }

  stop(): void {
    this.isStopped = true;
    clearTimeout(this.timer);
    this.peer.abort();
  }

  /** Only a current leader replicates, and a drill's copy never does. */
  private get isReplicating(): boolean {
    const { replica } = this.context.calls;
    return !this.isStopped && !replica.machine.era.isDrill && replica.isCurrent && replica.status().role === 'leader';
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

  /**
   * Runs one pass of replication to the Eureka peer. Returns false if a request to the peer or to this cluster failed.
   */
  private async update(): Promise<boolean> {
    const { directory, throttledLog } = this.context;
    try {
      directory.refresh();
      this.backlog.dropExpired(this.isReplicating);
      if (this.isReplicating && directory.feed.isCurrent()) await this.replicate();
      return true;
    } catch (error) {
      const { url } = this.peer;
      this.syncedInTerm = undefined;
      const fields = { peer: url, why: expectedFailure(error) };
      if (this.isReplicating) throttledLog.warn(url, fields, 'failed to replicate with a Eureka peer; retrying');
      return false;
    }
  }

  private async replicate(): Promise<void> {
    const { calls, throttledLog, log } = this.context;
    const { term } = calls.replica;
    const isNew = this.syncedInTerm !== term;
    // Probe first, to avoid repeatedly fetching the full registry from a peer that rejects batches.
    if (isNew || performance.now() - this.sentAtMs >= probeMs) await this.send(0);
    if (isNew) this.comparison = { atMs: 0, rounds: 0 };
    await this.compareIfDue().catch((error: unknown) =>
      this.boundary.report(`the registry of ${this.peer.url}`, error),
    );
    if (isNew) this.backlog.addEverything();
    this.backlog.addHeartbeats();
    for (let left = this.backlog.size; left > 0 && this.isReplicating; left -= instancesPerBatch)
      await this.send(instancesPerBatch);
    if (!isNew) return;
    this.syncedInTerm = term;
    throttledLog.reset(this.peer.url);
    log.info({ peer: this.peer.url }, 'replicating with a Eureka peer');
  }

  /**
   * Compares registries if an attempt is due. A failure must not stop replication, or this cluster's instances would
   * expire on the peer.
   */
  private async compareIfDue(): Promise<void> {
    if (!this.comparison || performance.now() < this.comparison.atMs) return;
    const { rounds } = this.comparison;
    const pauseMs = backoffMs(limits.eurekaPeerRetryMs, maxComparePauseMs, rounds);
    try {
      await this.compare();
      this.comparison = undefined;
    } catch (error) {
      this.comparison = { atMs: performance.now() + pauseMs, rounds: rounds + 1 };
      const fields = { peer: this.peer.url, why: expectedFailure(error) };
      if (this.isReplicating)
        this.context.throttledLog.warn('list', fields, 'failed to fetch the registry of a Eureka peer; retrying');
    }
  }

  private async compare(): Promise<void> {
    const instances = await this.peer.instances();
    await this.catchUp();
    for (let at = 0; at < instances.length && this.isReplicating; at += instancesPerBatch) {
      await Promise.all(instances.slice(at, at + instancesPerBatch).map((each) => this.reconcile(each)));
      // Yield, because known and invalid instances cause no I/O and a long list of them would block the event loop.
      await nextTurn();
    }
  }

  /**
   * Reconciles one instance from the peer's registry. It is registered here if it is newer, or canceled on the peer if
   * it is a stale copy of ours.
   */
  private async reconcile(value: unknown): Promise<void> {
    const { namespace, sid, calls } = this.context;
    const registration = readPeersInstance(value, this.context);
    if (!registration) return;
    const { details } = registration;
    const key = keyOfName(namespace, details);
    const listed = this.writer.find(details);
    if (registration.sid === sid) {
      if (!listed) this.backlog.add(key, details, 'registration');
      return;
    }
    const known = listed ?? this.cancelledAt(key);
    const isNewer = !known || known.details.lastDirtyTimestamp < details.lastDirtyTimestamp;
    const isSelfPreserved = listed?.source === 'peer' && !calls.replica.machine.isClientLease(listed.lease);
    if (isNewer || isSelfPreserved) await this.writer.register(registration);
  }

  /**
   * Returns a recently removed instance that the Eureka peer may still list. An instance that came from the peer is
   * returned only while the peer's response cache may be stale. If the peer lists it after that, it is alive and merely
   * expired here during an outage.
   */
  private cancelledAt(key: Key): Entry | undefined {
    const gone = this.context.directory.removedAt(key);
    return gone?.source === 'peer' && performance.now() - gone.atMs > peersCacheMs ? undefined : gone;
  }

  private async send(maxCount: number): Promise<void> {
    const { backlog } = this;
    const notes = backlog.next(maxCount);
    // Confirm with a read barrier first, so that a deposed leader does not send stale changes.
    if (notes.length > 0) await this.catchUp();
    const sent: { readonly note: BacklogEntry; readonly task: Task }[] = [];
    for (const note of notes)
      this.boundary.attempt(note.key, () => sent.push(...backlog.tasksOf(note).map((task) => ({ note, task }))));
    const responses = await this.peer.send(sent.map(({ task }) => task));
    this.sentAtMs = performance.now();
    for (const note of notes) backlog.acknowledge(note);
    for (const [at, { note, task }] of sent.entries()) {
      const { statusCode = 0, responseEntity } = responses[at] ?? {};
      if (statusCode === 404 && task.action === 'Heartbeat') backlog.add(note.key, note.name, 'registration');
      else if (statusCode === 409) await this.reconcile(responseEntity);
      else if (statusCode >= 400 && statusCode !== 404) {
        const fields = { peer: this.peer.url, action: task.action, ...note.name, statusCode };
        this.context.throttledLog.warn('task', fields, 'a Eureka peer rejected a change');
      }
    }
  }

  private catchUp(): Promise<void> {
    return new Promise((resolve, reject) => {
      const deadline = performance.now() + limits.eurekaWaitMs;
      this.context.calls.replica.readBarrier(deadline, (error) => (error ? reject(error) : resolve()));
    });
  }

  /**
   * Submits a command and audits it here, because changes taken from a peer's registry have no request that would be
   * audited.
   */
  private readonly submit: Submit = async (command) => {
    const { replica, audit } = this.context.calls;
    const submission = await submitAsMember(replica, command, { deadlineMs: performance.now() + limits.eurekaWaitMs });
    if (audit.isOn && !submission.error && command.kind !== 'leaseKeepAlive') {
      const actor = audit.actor({
        via: 'member',
        from: new URL(this.peer.url).hostname,
        protocol: 'eureka',
        call: 'eureka.peers',
      });
      for (const action of actionsOf(command)) audit.record(actor, action, 'ok', submission.outcome.revision);
    }
    return submission;
  };
}

/** Returns the message of a failure of the peer or the cluster. Anything else is a bug, and is rethrown. */
function expectedFailure(error: unknown): string {
  if (error instanceof PeerError || error instanceof QuorateError) return error.message;
  throw error;
}
