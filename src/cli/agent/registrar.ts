/** Registers the services and checks from definition files through the agent API, as a local program would. */
import type { Log } from '../../base/log.js';
import { ThrottledLog } from '../../base/throttled-log.js';
import { messageOf } from '../../client/errors.js';
import type { AgentCredentials } from './credentials.js';
import type { Definition } from './definition-files.js';
import type { HostSession } from './host-session.js';
import type { Members } from './members.js';

const requestMs = 10_000;
const retryMs = 5_000;

export class Registrar {
  private pending = new Set<Definition>();
  private timer: NodeJS.Timeout | undefined;
  private work = Promise.resolve();
  private readonly throttledLog: ThrottledLog;

  constructor(
    private readonly members: Members,
    private readonly session: Pick<HostSession, 'headers' | 'sync'>,
    private readonly credentials: AgentCredentials,
    log: Log,
  ) {
    this.throttledLog = new ThrottledLog(log);
  }

  /** Resolves after one attempt for each definition. Those that fail are retried until they are replaced. */
  register(definitions: readonly Definition[]): Promise<void> {
    this.pending = new Set(definitions);
    return this.schedule();
  }

  stop(): void {
    this.pending.clear();
    clearTimeout(this.timer);
  }

  private schedule(): Promise<void> {
    this.work = this.work.then(() => this.attempt());
    return this.work;
  }

  private async attempt(): Promise<void> {
    const { pending } = this;
    clearTimeout(this.timer);
    if (pending.size === 0) return;
    for (const definition of pending) {
      if (pending !== this.pending) return;
      const { file, kind, id } = definition;
      const error = await this.send(definition).catch(messageOf);
      if (error === undefined) pending.delete(definition);
      else this.throttledLog.warn(`${kind} ${id}`, { file, id, error }, `failed to register a ${kind}; retrying`);
    }
    if (pending.size > 0) this.timer = setTimeout(() => void this.schedule(), retryMs);
    // The heartbeat fetches the new checks.
    void this.session.sync();
  }

  /** Returns the member's error message, or undefined on success. */
  private async send(definition: Definition): Promise<string | undefined> {
    const { kind, body, token, namespace } = definition;
    const headers = { ...this.session.headers, ...(token ? { 'x-consul-token': token } : this.credentials.headers()) };
    const query = namespace ? `?${new URLSearchParams({ ns: namespace })}` : '';
    const reply = await this.members.put(`agent/${kind}/register${query}`, headers, body, requestMs);
    if (reply.status === 200) return undefined;
    if (reply.status === 403 && !token && this.credentials.reload()) return this.send(definition);
    const advice = `: ${token ? 'the token in the file' : 'the agent'} needs the grant "service register" for the service`;
    return `${reply.body.toString().slice(0, 500)}${reply.status === 403 && reply.reason !== 'QUOTA_EXCEEDED' ? advice : ''}`;
  }
}
