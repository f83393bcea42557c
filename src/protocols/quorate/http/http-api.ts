/** `/api/v1`: the native API as JSON, plus endpoints for the console. The route table defines the paths and schemas. */

import type { Calls } from '../../../server/call/calls.js';
import { ChangeReader } from '../../../server/changes/change-reader.js';
import type { Conditions } from '../../../server/conditions/conditions.js';
import type { HttpServer } from '../../../server/http/http-server.js';
import type { Issuers } from '../../../server/issuers/issuers.js';
import type { ClusterSurvey } from '../../../server/peer-query/cluster-survey.js';
import type { CheckRunner } from '../../../server/registry/check-change.js';
import type { ServiceIndex } from '../../../server/registry/service-index.js';
import { openApi } from '../../../wire/http/openapi.js';
import type { WebhookTester } from '../webhooks.js';
import { auditRoutes } from './audit.js';
import { changeLogRoutes } from './change-log.js';
import { clusterRoutes } from './cluster.js';
import { compareRoutes } from './compare.js';
import { configRuleRoutes } from './config-rules.js';
import { documentRoutes } from './documents.js';
import { EventFeed } from './event-feed.js';
import { eventRoutes } from './events.js';
import { hostRoutes } from './hosts.js';
import { instanceRoutes } from './instances.js';
import { issuerRoutes } from './issuers.js';
import { keyRoutes } from './keys.js';
import { overviewRoutes } from './overview.js';
import { onDocument } from './plain-document.js';
import { onService } from './plain-service.js';
import { processRoutes } from './processes/routes.js';
import { proposalRoutes } from './proposals.js';
import { protectionRoutes } from './protection.js';
import { quotaRoutes } from './quotas.js';
import { releaseRoutes } from './releases.js';
import { bindRoutes, json } from './router.js';
import { searchRoutes } from './search.js';
import { secretRoutes } from './secrets.js';
import { serviceRoutes } from './services.js';
import { type SessionOptions, sessionRoutes } from './session.js';
import { subscriberRoutes } from './subscribers.js';
import { tokenRoutes } from './tokens.js';
import { undoRoutes } from './undo.js';
import { userRoutes } from './users.js';
import { webhookRoutes } from './webhooks.js';

export interface HttpApiOptions extends SessionOptions {
  readonly survey: ClusterSurvey;
  readonly conditions: Conditions;
  readonly instances: ServiceIndex;
  readonly checks?: CheckRunner;
  readonly issuers: Issuers;
  readonly webhooks: WebhookTester;
}

export function serveHttpApi(side: HttpServer, calls: Calls, options: HttpApiOptions): void {
  const { instances: index, checks, issuers, webhooks, survey } = options;
  let description: ReturnType<typeof openApi> | undefined;
  bindRoutes(side, calls, {
    'GET /config/{namespace}/{key...}': { plain: (call) => onDocument(call, side.originCheck) },
    'GET /services/{namespace}/{service}': { plain: onService },
    ...clusterRoutes(survey, options.conditions),
    ...overviewRoutes(calls, index),
    ...changeLogRoutes(new ChangeReader(calls.replica)),
    ...searchRoutes(index),
    ...eventRoutes(new EventFeed(calls, index, survey)),
    ...serviceRoutes(index, checks),
    ...instanceRoutes(calls, index),
    ...processRoutes(calls),
    ...hostRoutes(index),
    ...configRuleRoutes,
    ...documentRoutes,
    ...undoRoutes(checks),
    ...releaseRoutes,
    ...protectionRoutes(index),
    ...proposalRoutes,
    ...compareRoutes,
    ...subscriberRoutes(calls, index),
    ...keyRoutes(calls),
    ...sessionRoutes(options),
    ...userRoutes,
    ...tokenRoutes,
    ...secretRoutes,
    ...quotaRoutes,
    ...issuerRoutes(issuers),
    ...webhookRoutes(webhooks),
    ...auditRoutes(calls),
    'GET /openapi.json': json((_input, call) => {
      call.require();
      description ??= openApi(calls.version);
      call.reply(description);
    }),
  });
}
