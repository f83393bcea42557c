/** Joins the cluster as this host and keeps its lease. Heartbeats also carry check results and fetch the checks. */
import { randomBytes } from 'node:crypto';
import { limits } from '../../base/limits.js';
import type { Log } from '../../base/log.js';
import { ThrottledLog } from '../../base/throttled-log.js';
import { errorMessage } from '../../base/thrown.js';
import { readCheck } from '../../core/model/agent-record-reader.js';
import { StoredFields } from '../../core/model/stored-fields.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { agentHeaders, agentPaths, unknownAgentReason } from '../../wire/agent.js';
import type { AgentCredentials } from './credentials.js';
import type { Definitions } from './definition-files.js';
import { LocalChecks } from './local-checks.js';
import { addressOf, ConnectionRejected, MemberError, type Members, type Reply } from './members.js';

export interface Host {
  readonly node: string;
  readonly address: string;
  readonly meta: Readonly<Record<string, string>> | undefined;
}

const heartbeatsPerLease = 5;
/** A member that takes longer is replaced, which leaves time to try several others within the lease. */
const requestMs = 2_500;
const retryMs = 250;
/** The longest pause between attempts, once every member has failed. */
const maxRetryMs = 2_000;
/** This many results fit in one request even if every byte of their output must be escaped. */
const resultsPerHeartbeat = 16;

export class HostSession {
  private readonly key = randomBytes(32).toString('base64url');
  /** The headers that identify this host on a forwarded request. */
  readonly headers: Readonly<Record<string, string>>;
  /** False until the first join. */
  hasJoined = false;
  private mustJoin = true;
  private isStopped = false;
  private readonly checks: LocalChecks;
  private readonly throttledLog: ThrottledLog;
  private checksHash = '';
  private intervalMs = limits.agentLeaseMs / heartbeatsPerLease;
  private failures = 0;
  private waiters: (() => void)[] = [];
  private wake = (): void => {};

  /** @param onJoined called after each join, when the cluster may not have the definitions */
  constructor(
    private readonly host: Host,
    private definitions: Definitions,
    private readonly members: Members,
    private readonly credentials: AgentCredentials,
    private readonly log: Log,
    private readonly onJoined: (definitions: Definitions) => void,
  ) {
    this.headers = { [agentHeaders.node]: host.node, [agentHeaders.key]: this.key };
    this.throttledLog = new ThrottledLog(log);
    this.checks = new LocalChecks(log, () => this.failures === 0 && this.wake());
    this.checks.setScripts(definitions.scripts);
  }

  /**
   * Resolves after stop().
   * @throws CommandError if the cluster rejects the first join
   */
  async run(): Promise<void> {
    while (!this.isStopped) {
      const { waiters } = this;
      this.waiters = [];
      const member = this.members.current;
      try {
        if (this.mustJoin) await this.join();
        await this.heartbeat();
        this.onSuccess(member);
      } catch (error) {
        if (!(error instanceof MemberError)) throw error;
        if (error instanceof ConnectionRejected && !this.hasJoined)
          throw new CommandError(`cannot join through ${error.message}`, CommandExit.DENIED);
        this.onFailure(member, error);
      }
      for (const resolve of waiters) resolve();
      await this.pause();
    }
  }

  stop(): void {
    this.isStopped = true;
    this.checks.setRecords([]);
    this.wake();
  }

  /**
   * Tells the cluster that the agent has stopped on purpose, trying each member once. Call it after run() has resolved.
   * @param keepsLease true for a restart: the host leaves only if no agent has joined when the lease expires
   * @throws MemberError
   */
  async leave(keepsLease: boolean): Promise<void> {
    if (!this.hasJoined) return;
    const timeoutMs = requestMs + (keepsLease ? 0 : limits.agentLeaveMs);
    // Retries must not use up the time that a restart has.
    const giveUpAt = performance.now() + timeoutMs;
    for (let attempt = 1; ; attempt++) {
      const member = this.members.current;
      try {
        const reply = await this.put(agentPaths.leave, { KeepLease: keepsLease }, timeoutMs);
        if (reply.status !== 200) throw this.rejection(reply);
        const services = StoredFields.parse(reply.body).texts('undrained') ?? [];
        if (services.length > 0) this.log.warn({ services }, 'consumers may still send requests to this host');
        if (!keepsLease) this.log.info({}, 'left the cluster');
        return;
      } catch (error) {
        if (attempt >= this.members.count || performance.now() >= giveUpAt) throw error;
        this.members.avoid(member);
      }
    }
  }

  /** Sends a heartbeat now, joining again if necessary. Resolves when it has succeeded or failed. */
  sync(): Promise<void> {
    return new Promise((resolve) => {
      this.waiters.push(resolve);
      if (this.failures === 0) this.wake();
    });
  }

  /** Joining again removes the services and checks that are no longer defined. */
  redefine(definitions: Definitions): void {
    this.definitions = definitions;
    this.checks.setScripts(definitions.scripts);
    this.mustJoin = true;
    void this.sync();
  }

  private pause(): Promise<void> | undefined {
    const { failures } = this;
    if (this.isStopped || (failures === 0 && (this.waiters.length > 0 || this.checks.hasResults))) return undefined;
    const backoffMs = Math.min(maxRetryMs, retryMs * Math.floor(failures / this.members.count));
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, failures > 0 ? backoffMs : this.intervalMs);
      this.wake = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }

  private async join(): Promise<void> {
    const { definitions, host } = this;
    const reply = await this.put(agentPaths.join, {
      Address: host.address,
      Meta: host.meta,
      Services: definitions.all.filter(({ kind }) => kind === 'service').map(({ id }) => id),
      Checks: definitions.checkIds,
      Restarted: !this.hasJoined,
    });
    if (reply.status !== 200) throw this.rejection(reply);
    this.hasJoined = true;
    this.mustJoin = definitions !== this.definitions;
    this.log.info({ address: host.address, member: addressOf(reply.member) }, 'joined the cluster');
    this.onJoined(definitions);
  }

  private async heartbeat(mayJoin = true): Promise<void> {
    const results = this.checks.takeResults(resultsPerHeartbeat);
    let reply: Reply;
    let isStored = false;
    try {
      const Results = results.map(({ id, status, output }) => ({ ID: id, Status: status, Output: output }));
      reply = await this.put(agentPaths.heartbeat, { Hash: this.checksHash, Results });
      isStored = reply.status === 200;
      if (isStored) this.accept(StoredFields.parse(reply.body));
    } finally {
      for (const { done } of results) done();
      if (!isStored) this.checks.putBack(results);
    }
    if (isStored) return;
    if (reply.reason !== unknownAgentReason || !mayJoin) throw this.rejection(reply);
    await this.join();
    // The cluster has discarded the results of a lost host. Restarting the checks makes them probe at once.
    this.checks.setRecords([]);
    this.checksHash = '';
    await this.heartbeat(false);
  }

  private accept(reply: StoredFields): void {
    this.intervalMs = (reply.integer('leaseMs', 500, 600_000) ?? limits.agentLeaseMs) / heartbeatsPerLease;
    this.members.learn(reply.texts('members') ?? []);
    this.checksHash = reply.text('hash') ?? '';
    const records = reply.objects('checks');
    if (records && !this.isStopped) this.checks.setRecords(records.map(readCheck));
  }

  private async put(endpoint: string, body: object, timeoutMs = requestMs): Promise<Reply> {
    const json = JSON.stringify({ ...body, Key: this.key });
    const send = () => this.members.put(endpoint + this.host.node, this.credentials.headers(), json, timeoutMs);
    const reply = await send();
    return reply.status === 403 && this.credentials.reload() ? send() : reply;
  }

  /** A rejection that retrying cannot fix is fatal at startup. A running agent keeps serving and retrying. */
  private rejection({ member, status, body }: Reply): Error {
    const text = body.toString().trim().slice(0, 500);
    let cause = text;
    if (text === 'ACL not found') cause = "the agent's credentials are invalid or have expired";
    else if (text === 'Permission denied')
      cause = `the agent needs a token, user or client certificate with the grant "node write ${this.host.node}"`;
    else if (status === 409) cause = `${text}: choose another name with --node, or wait until its lease has expired`;
    const isFinal = status < 500 && status !== 429;
    if (this.hasJoined || !isFinal) return new MemberError(member, cause, true);
    return new CommandError(
      `cannot join through ${addressOf(member)}: ${cause}`,
      status === 403 ? CommandExit.DENIED : undefined,
    );
  }

  private onSuccess(member: string): void {
    if (this.failures > 0) this.log.info({ member: addressOf(member) }, 'connected to the cluster');
    // Requests are abandoned only now: without a quorum every member fails, but each still serves stale reads.
    this.members.abandonUnresponsive(member);
    this.failures = 0;
    this.throttledLog.reset('heartbeat');
  }

  private onFailure(member: string, error: MemberError): void {
    if (this.isStopped) return;
    this.failures++;
    this.members.avoid(member);
    const message = this.hasJoined ? 'a heartbeat failed; retrying' : 'cannot join the cluster yet; retrying';
    this.throttledLog.warn('heartbeat', { error: errorMessage(error) }, message, addressOf(member));
  }
}
