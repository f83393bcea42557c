/**
 * The xDS port. A gRPC client whose stream fails retries on the same connection forever, and moves to another member
 * only if it cannot connect. So xDS has its own port, which is closed while this member cannot serve. A member that is
 * cut off serves its stale lists, but regularly makes its clients try the other members.
 *
 * A member avoids ending a stream whose client still waits for a resource. The client would fail its calls, and the one
 * for Node also leaves that resource's timer running, and drops the service for good when it fires.
 */

import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { limits } from '../../base/limits.js';
import type { Log } from '../../base/log.js';
import { sharedLookup } from '../../base/system/host-lookup.js';
import { ThrottledLog } from '../../base/throttled-log.js';
import { DRILL_MESSAGE } from '../../core/model/era.js';
import type { Connections, Slot } from '../../net/connections/connections.js';
import type { GrpcServer } from '../../net/grpc/server.js';
import type { MetricsPage } from '../../net/http/metrics-page.js';
import { PortSecurity, type PortTls } from '../../net/tls/port-security.js';
import type { RequestHandle } from '../../replica/types.js';
import type { Calls } from '../../server/call/calls.js';
import { clientGrpcServer } from '../../server/grpc/client-server.js';
import { Listener } from '../../server/listener.js';
import type { ServiceIndex } from '../../server/registry/service-index.js';
import { serveAds } from './ads.js';
import { Directory } from './directory.js';
import { addXdsMetrics, XdsCounts } from './metrics.js';
import { Scheduler } from './scheduler.js';

export interface XdsOptions {
  /** The host:port to bind. */
  readonly address: string;
  /** The namespace of targets that do not name one. */
  readonly namespace: string;
  readonly tls: PortTls | undefined;
  readonly calls: Calls;
  readonly instances: ServiceIndex;
  readonly connections: Connections;
  readonly log: Log;
}

/** The pause between the read barriers that test whether this member can reach a quorum. */
const checkEveryMs = 1_000;
/** How often a member that is cut off makes its clients try the others. Must be below `memberUnreachableMs`. */
const redirectEveryMs = 5_000;
/** A client reconnects at once. A later connection from its address is more likely another program that is starting. */
const refuseMs = 300;
const settlePollMs = 50;

export class XdsPort {
  private readonly grpc: GrpcServer;
  private readonly security: PortSecurity;
  private readonly directory: Directory;
  private readonly scheduler: Scheduler;
  private readonly counts = new XdsCounts();
  private readonly throttledLog: ThrottledLog;
  /** Undefined while the member cannot serve. */
  private listener: Listener | undefined;
  private nextCheck: RequestHandle | undefined;
  private isClosed = false;
  /** When each connection opened, or last changed its subscriptions. */
  private readonly subscribedAt = new Map<Socket, number>();
  /** When clients were last sent to other members, and how many connections from each address are still to be refused. */
  private redirectedAt = Number.NEGATIVE_INFINITY;
  private readonly toRefuse = new Map<string | undefined, number>();

  constructor(private readonly options: XdsOptions) {
    const { calls, instances, namespace, tls } = options;
    const { replica } = calls;
    const log = new ThrottledLog(options.log);
    const boundary = replica.faults.boundary('xds');
    const shared = { log, counts: this.counts };
    this.throttledLog = log;
    this.scheduler = new Scheduler(boundary.wrap('publishing', () => this.directory.publish()));
    this.directory = new Directory({
      ...shared,
      replica,
      instances,
      boundary,
      lookup: (host, wanted, done) => {
        const guarded = boundary.wrap('a lookup', done);
        if (replica.machine.era.isDrill) setImmediate(() => guarded(new Error(DRILL_MESSAGE), []));
        else sharedLookup(host, wanted, guarded);
      },
      requestRound: () => this.scheduler.requestRound(),
    });
    this.security = new PortSecurity({ port: 'xds', tls, log: options.log, plainSetting: 'tls.xds.plain' });
    this.grpc = clientGrpcServer(calls, limits.xdsRequestBytes, limits.xdsStreamsPerConnection);
    serveAds(this.grpc, calls, {
      ...shared,
      directory: this.directory,
      scheduler: this.scheduler,
      namespace,
      onSubscribing: (socket) => {
        if (this.subscribedAt.has(socket)) this.subscribedAt.set(socket, performance.now());
      },
    });
  }

  /** @throws FatalError PORT */
  async open(): Promise<void> {
    await this.listen();
    this.check();
  }

  async finishSubscribing(deadlineMs: number): Promise<void> {
    this.close();
    const isRecent = (subscribedAt: number) => performance.now() - subscribedAt < limits.xdsSettledMs;
    while (performance.now() < deadlineMs && [...this.subscribedAt.values()].some(isRecent)) await sleep(settlePollMs);
  }

  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.nextCheck?.cancel();
    this.listener?.close();
    this.grpc.drain();
  }

  destroy(): void {
    this.listener?.destroy();
    this.grpc.destroy();
    this.scheduler.stop();
    this.directory.stop();
  }

  addMetrics(page: MetricsPage): void {
    addXdsMetrics(page, this.counts, this.listener !== undefined, this.directory.omittedInstances);
  }

  private async listen(): Promise<void> {
    const { address, connections } = this.options;
    const onConnection = (accepted: Socket, slot: Slot): void => {
      if (!this.admit(accepted)) return;
      this.security.accept(accepted, (socket, protocol) => {
        if (protocol !== 'http2') return void socket.destroy();
        this.subscribedAt.set(socket, performance.now());
        socket.on('close', () => this.subscribedAt.delete(socket));
        this.grpc.accept(
          socket,
          (connection) => slot.activate(connection),
          () => slot.rejection(),
        );
      });
    };
    const listener = new Listener(address, connections, onConnection, { servesLeases: false });
    await listener.open('xds');
    if (this.isClosed) listener.destroy();
    else this.listener = listener;
  }

  /** A read barrier proves both that a quorum is reachable and that this member has applied everything. */
  private check(): void {
    const { replica, freshness } = this.options.calls;
    this.nextCheck = freshness.barrier(performance.now() + limits.xdsCutOffMs, (error) => {
      // An overloaded member sheds reads, which says nothing about its connection to the others.
      if (error?.reason === 'OVERLOADED') this.checkLater();
      else if (error) this.cutOff(error.message);
      else if (replica.differsFromMajority) this.cutOff("this member's data has diverged from the majority");
      else if (replica.hasSteppedAside()) this.cutOff('this member has stepped aside');
      else {
        if (freshness.isCutOff && !freshness.isQuorumLost) this.redirect();
        void this.resume();
      }
    });
  }

  /**
   * Closes the connections and refuses each client's next attempt, so that it tries its other addresses. Closing the port
   * would also lock out the programs that are starting and have no other member.
   */
  private redirect(): void {
    if (performance.now() - this.redirectedAt < redirectEveryMs) return;
    this.redirectedAt = performance.now();
    this.toRefuse.clear();
    for (const [socket, subscribedAt] of this.subscribedAt) {
      // Its request may have waited this long for a quorum.
      if (this.redirectedAt - subscribedAt < limits.xdsCutOffMs) continue;
      this.toRefuse.set(socket.remoteAddress, (this.toRefuse.get(socket.remoteAddress) ?? 0) + 1);
      socket.destroy();
    }
  }

  private admit(socket: Socket): boolean {
    const isRecent = performance.now() - this.redirectedAt < refuseMs;
    const refusals = (isRecent && this.toRefuse.get(socket.remoteAddress)) || 0;
    if (refusals === 0) return true;
    this.toRefuse.set(socket.remoteAddress, refusals - 1);
    socket.destroy();
    return false;
  }

  private checkLater(): void {
    if (this.isClosed) return;
    const timer = setTimeout(() => this.check(), checkEveryMs);
    this.nextCheck = { cancel: () => clearTimeout(timer) };
  }

  private cutOff(cause: string): void {
    if (this.listener && !this.isClosed) {
      this.options.log.warn({ cause }, 'closing the xDS port, so that its clients move to another member');
      this.listener.destroy();
      this.listener = undefined;
    }
    this.checkLater();
  }

  private async resume(): Promise<void> {
    if (!this.listener && !this.isClosed)
      await this.listen().then(
        () => this.options.log.info({}, 'reopened the xDS port'),
        (error: unknown) => this.throttledLog.warn('listen', { cause: String(error) }, 'cannot reopen the xDS port'),
      );
    this.checkLater();
  }
}
