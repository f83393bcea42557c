import { need } from '../../../model/grant.js';
import { clusterService } from '../../../proto/gen/quorate.js';
import { needing } from '../../../server/handlers.js';
import { onTransferLeadership } from '../cluster.js';
import type { ClusterSurvey } from './cluster-survey.js';
import { json, native, type RouteHandlers } from './router.js';

export function clusterRoutes(survey: ClusterSurvey) {
  return {
    'GET /cluster': json((_input, call) => {
      call.require(need.status);
      call.after(survey.read(), ({ cluster }) => call.reply(cluster));
    }),
    'POST /cluster/leader': native(
      clusterService.transferLeadership,
      needing(need.members, onTransferLeadership),
      (input) => input,
      ({ leaderName }) => ({ leader: leaderName }),
    ),
  } satisfies Partial<RouteHandlers>;
}
