/** The top-level client object. */

import { AuditClient } from './admin/audit.js';
import { ChangesClient } from './admin/changes.js';
import { ClusterClient } from './admin/cluster.js';
import { QuotasClient } from './admin/quotas.js';
import { WebhooksClient } from './admin/webhooks.js';
import { AuthClient } from './auth/auth.js';
import { IssuersClient } from './auth/issuers.js';
import { BulkWriter } from './bulk/bulk-writer.js';
import type { BulkOptions } from './bulk/options.js';
import { ConfigClient } from './config/config.js';
import { type CloseOptions, exitOf } from './config/exit.js';
import { SecretsClient } from './config/secrets.js';
import type { Connection } from './connection/connection.js';
import type { Lock, LockOptions } from './locks/lock.js';
import { Locks } from './locks/locks.js';
import { RegistryClient } from './registry/registry.js';
import type { Service, ServiceOptions } from './service/service.js';
import { waitFor } from './waiters.js';

/** A client for a Quorate cluster. Create it with `connect`, and call `close` when you are done. */
export class QuorateClient {
  /** Configuration documents, canary releases, proposals and schemas. */
  readonly config: ConfigClient;
  /** Service registration and discovery. */
  readonly registry: RegistryClient;
  /** Cluster administration. */
  readonly cluster: ClusterClient;
  /** Manages the keys that encrypt secrets. */
  readonly secrets: SecretsClient;
  /** Manages the quotas of namespaces, key prefixes and users. */
  readonly quotas: QuotasClient;
  /** Manages webhooks. */
  readonly webhooks: WebhooksClient;
  /** Manages users, roles and tokens. */
  readonly auth: AuthClient;
  /** Manages the OpenID Connect issuers that the cluster trusts. */
  readonly issuers: IssuersClient;
  /** Reads and verifies the members' audit logs. */
  readonly audit: AuditClient;
  /** The timeline of changes. */
  readonly changes: ChangesClient;
  private readonly locks: Locks;
  private hasService = false;
  private closing: Promise<void> | undefined;

  /**
   * @internal Created by `connect()`.
   * @param services It loads grpc-js, so the CLI leaves it out.
   */
  constructor(
    private readonly connection: Connection,
    private readonly services?: Pick<typeof Service, 'create'>,
  ) {
    this.config = new ConfigClient(connection);
    this.registry = new RegistryClient(connection);
    this.cluster = new ClusterClient(connection);
    this.secrets = new SecretsClient(connection);
    this.quotas = new QuotasClient(connection);
    this.webhooks = new WebhooksClient(connection);
    this.changes = new ChangesClient(connection);
    this.audit = new AuditClient(connection);
    this.auth = new AuthClient(connection);
    this.issuers = new IssuersClient(connection);
    this.locks = new Locks(connection);
  }

  /**
   * Makes this program an instance of a service, and fixes its identity, address and port. Await it before any binding,
   * so that a restarted canary starts on the canary's value. A client has at most one service.
   * @param name The service's full name. QUORATE_SERVICE and `quorate run --service` override it.
   * @throws QuorateError INVALID_NAME, or INVALID_FIELD for an invalid variable
   * @example
   * const service = await quorate.service('prod/web');
   * await service.serve(createServer((_, response) => response.end('hello')));
   */
  async service(name: string, options: ServiceOptions = {}): Promise<Service> {
    if (!this.services) throw new Error('service() needs a client returned by connect()');
    if (this.hasService)
      throw new Error('this client already has a service; register further instances with registry.register()');
    this.hasService = true;
    return this.services.create(this, this.connection, name, options).catch((error: unknown) => {
      this.hasService = false;
      throw error;
    });
  }

  /** Creates a writer that streams many small writes and acknowledges them in order. */
  bulk(options?: BulkOptions): BulkWriter {
    return new BulkWriter(this.connection, options);
  }

  /**
   * Waits for a lock, in order of arrival. An election is the same call. Requires the permission `key readwrite NAME/*`.
   * @throws QuorateError LOCK_LOST if the waiter's lease expires, DEADLINE_EXCEEDED, CANCELLED
   * @example
   * await using lock = await quorate.lock('prod/cron');
   * console.log(lock.token, lock.signal.aborted);
   */
  lock(name: string, options?: LockOptions): Promise<Lock> {
    return this.locks.acquire(name, options);
  }

  /**
   * Deregisters this client's instances and releases its locks, waiting at most two seconds. Then closes all requests,
   * watches, timers and connections and finishes writing the cache files, so that the process can exit. Never rejects.
   */
  close(options?: CloseOptions): Promise<void> {
    this.connection.consumer.exit ??= exitOf(options?.cause);
    this.closing ??= this.shutDown(options?.signal);
    return options?.signal ? waitFor(this.closing, { signal: options.signal }).catch(() => {}) : this.closing;
  }

  /** Calls `close()` at the end of an `await using` block. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  private async shutDown(signal: AbortSignal | undefined): Promise<void> {
    // Await only if necessary, so that close() completes synchronously when there are no registrations, locks or views.
    const options = { timeoutMs: this.connection.tuning.closeMs, signal };
    const leaving = [this.registry.closeRegistrations(options), this.locks.close(options)];
    if (leaving.some((each) => each !== undefined)) await Promise.all(leaving);
    const finalRequests = this.connection.close();
    if (finalRequests !== undefined) await finalRequests;
  }
}
