/** The client as a whole. */

import { AuditClient } from './audit.js';
import { AuthClient } from './auth.js';
import { BulkWriter } from './bulk/bulk-writer.js';
import type { BulkOptions } from './bulk/options.js';
import { ClusterClient } from './cluster.js';
import { ConfigClient } from './config.js';
import type { Connection } from './connection.js';
import { RegistryClient } from './registry.js';
import { SecretsClient } from './secrets.js';

export class QuorateClient {
  readonly config: ConfigClient;
  readonly registry: RegistryClient;
  readonly cluster: ClusterClient;
  readonly secrets: SecretsClient;
  readonly auth: AuthClient;
  readonly audit: AuditClient;
  private closing: Promise<void> | undefined;

  /** Made by connect(). */
  constructor(private readonly connection: Connection) {
    this.config = new ConfigClient(connection);
    this.registry = new RegistryClient(connection);
    this.cluster = new ClusterClient(connection);
    this.secrets = new SecretsClient(connection);
    this.audit = new AuditClient(connection);
    this.auth = new AuthClient(connection);
  }

  /** Many small writes, acknowledged in order. */
  bulk(options?: BulkOptions): BulkWriter {
    return new BulkWriter(this.connection, options);
  }

  /**
   * Closes registrations (which removes their instances, for two seconds at most), then ends every call, watch, timer and connection, so
   * that the process can exit. Never fails.
   */
  close(): Promise<void> {
    this.closing ??= this.shutDown();
    return this.closing;
  }

  private async shutDown(): Promise<void> {
    // Without registrations and views everything has ended when close() returns.
    const registrations = this.registry.closeRegistrations(this.connection.ring.tuning.closeMs);
    if (registrations !== undefined) await registrations;
    const partings = this.connection.close();
    if (partings !== undefined) await partings;
  }
}
