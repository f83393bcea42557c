/** Quorate's native API (proto/quorate/v1), served over gRPC and as JSON under /api/v1. */

import type { GrpcServer } from '../../net/grpc/server.js';
import type { Calls } from '../../server/call/calls.js';
import type { RecordScan } from '../../server/call/record-scan.js';
import { ChangeReader } from '../../server/changes/change-reader.js';
import { HandlerTable } from '../../server/grpc/handlers.js';
import type { HttpServer } from '../../server/http/http-server.js';
import { protectionService } from '../../wire/proto/gen/quorate.js';
import { serveAudit } from './audit.js';
import { serveUsers } from './auth.js';
import { serveBulk } from './bulk.js';
import { serveChanges } from './changes.js';
import { type ClusterOptions, serveCluster } from './cluster.js';
import { serveCompare } from './config/compare/compare.js';
import { serveConfig } from './config/config.js';
import { serveProposals } from './config/proposals/proposals.js';
import { serveConfigRules } from './config/rules.js';
import { serveSecrets } from './config/secrets.js';
import { serveDirectories } from './directories/directories.js';
import type { HttpApiOptions } from './http/http-api.js';
import { serveInvalidRecords } from './invalid-records.js';
import { serveIssuers } from './issuers.js';
import { serveKeys } from './keys/keys.js';
import { serveLocks } from './locks/locks.js';
import { serveQuotas } from './quotas.js';
import { serveRegion } from './region.js';
import { serveRegistry } from './registry.js';
import { onListProtection } from './releases/protection.js';
import { serveReleases } from './releases/releases.js';
import { serveUndo } from './undo.js';
import { serveWebhooks } from './webhooks.js';

export const nativeServices = [
  'quorate.v1.ConfigService',
  'quorate.v1.RegistryService',
  'quorate.v1.ReleaseService',
  'quorate.v1.ProposalService',
  'quorate.v1.CompareService',
  'quorate.v1.ClusterService',
  'quorate.v1.BulkService',
  'quorate.v1.SecretService',
  'quorate.v1.AuthService',
  'quorate.v1.IssuerService',
  'quorate.v1.AuditService',
  'quorate.v1.QuotaService',
  'quorate.v1.WebhookService',
  'quorate.v1.KeyService',
  'quorate.v1.LockService',
  'quorate.v1.DirectoryService',
  'quorate.v1.ProtectionService',
  'quorate.v1.ChangeService',
  'quorate.v1.UndoService',
  'quorate.v1.RegionService',
];

interface NativeOptions extends HttpApiOptions, ClusterOptions {
  readonly records: RecordScan;
}

export function serveQuorate(grpc: GrpcServer, http: HttpServer, calls: Calls, options: NativeOptions): void {
  const { instances, records, webhooks } = options;
  const table = new HandlerTable(grpc, calls);
  serveConfigRules(table);
  serveConfig(table);
  serveReleases(table);
  table.unary(protectionService.list, (request, call) => onListProtection(request, call, instances));
  serveProposals(table);
  serveCompare(table);
  serveRegistry(table, calls.replica, instances, options.checks);
  serveUndo(table, options.checks);
  serveCluster(table, calls.replica, options);
  serveInvalidRecords(table, records);
  serveChanges(table, new ChangeReader(calls.replica));
  serveRegion(table);
  serveBulk(table);
  serveSecrets(table);
  serveQuotas(table);
  serveWebhooks(table, webhooks);
  serveKeys(table);
  serveLocks(table);
  serveDirectories(table);
  serveAudit(table, calls.audit);
  serveUsers(table, calls.anonymous, options);
  serveIssuers(table, options.issuers);
  http.routeLazily('/api/v1/', async () => {
    const { serveHttpApi } = await import('./http/http-api.js');
    serveHttpApi(http, calls, options);
  });
}
