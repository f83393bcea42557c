import { need } from '../../../core/model/grant.js';
import { withPermission } from '../../../server/grpc/handlers.js';
import type { ClusterSurvey } from '../../../server/peer-query/cluster-survey.js';
import { clusterService } from '../../../wire/proto/gen/quorate.js';
import { onTransferLeadership } from '../cluster.js';
import { json, native, type RouteHandlers } from './router.js';

export function clusterRoutes(survey: ClusterSurvey) {
  return {
    'GET /cluster': json((_input, call) => {
      call.require(need.status);
      call.after(survey.read(), ({ cluster }) => call.reply(cluster));
    }),
    'POST /cluster/leader': native(
      clusterService.transferLeadership,
      withPermission(need.members, onTransferLeadership),
      (input) => input,
      ({ leaderName }) => ({ leader: leaderName }),
    ),
  } satisfies Partial<RouteHandlers>;
}
