import { need } from '../../../core/model/grant.js';
import type { Conditions } from '../../../server/conditions/conditions.js';
import { withPermission } from '../../../server/grpc/handlers.js';
import type { ClusterSurvey } from '../../../server/peer-query/cluster-survey.js';
import { clusterService, regionService } from '../../../wire/proto/gen/quorate.js';
import { onTransferLeadership, plainCondition } from '../cluster.js';
import { onSetEvacuation } from '../region.js';
import { authorOf, written } from './fields.js';
import { json, native, type RouteHandlers } from './router.js';

export function clusterRoutes(survey: ClusterSurvey, conditions: Conditions) {
  return {
    'GET /cluster': json((_input, call) => {
      call.require(need.status);
      call.after(survey.read(), ({ cluster }) => call.reply(cluster));
    }),
    'GET /conditions': json((_input, call) => {
      call.require(need.status);
      call.after(conditions.list(call), (found) => call.reply({ conditions: found.map(plainCondition) }));
    }),
    'DELETE /evacuations/{namespace}/{pattern}': native(
      regionService.setEvacuation,
      onSetEvacuation,
      (input, call) => ({
        step: 'end',
        patterns: [`${input.namespace}/${input.pattern}`],
        operatorName: authorOf(input, call),
        requestId: input.requestId,
      }),
      written,
    ),
    'POST /cluster/leader': native(
      clusterService.transferLeadership,
      withPermission(need.members, onTransferLeadership),
      (input) => input,
      ({ leaderName }) => ({ leader: leaderName }),
    ),
  } satisfies Partial<RouteHandlers>;
}
