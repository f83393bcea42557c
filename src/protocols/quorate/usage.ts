/** The Usage RPC of `quorate.v1.QuotaService`. */
import { limits } from '../../base/limits.js';
import {
  groupOf,
  nearQuotaFirst,
  type OwnerUsage,
  ownerLabel,
  usageGroups,
  usageMeasures,
} from '../../base/quotas/usage.js';
import { need } from '../../core/model/grant.js';
import { checkLimit } from '../../core/model/validate.js';
import { headerOf } from '../../server/call/header.js';
import type { UnaryCall } from '../../server/call/unary-call.js';
import { PeerQuerier } from '../../server/peer-query/peer-querier.js';
import { isVisible, largestFirst, usageReport } from '../../server/usage/report.js';
import type { UsageRequest, UsageResponseIn } from '../../wire/proto/gen/quorate.js';
import { oneOf } from './one-of.js';

const defaultLimit = 100;

export function onUsage(request: UsageRequest, call: UnaryCall<UsageResponseIn>): void {
  const groups = request.by === '' ? usageGroups : [oneOf(usageGroups, request.by, 'by')];
  const bySize = largestFirst(oneOf(usageMeasures, request.sort || 'diskBytes', 'sort'));
  const order = (a: OwnerUsage, b: OwnerUsage) => (request.nearQuotaFirst && nearQuotaFirst(a, b)) || bySize(a, b);
  const search = request.search.toLowerCase();
  checkLimit(request.limit, 'limit', 0, limits.quotas);
  const limit = request.limit || defaultLimit;
  call.require(need.status);
  call.read(request.read, () => {
    call.after(
      new PeerQuerier(call.replica, 'usage').queryEach(() => null),
      ({ responses, unreachable }) => {
        const { machine, permissions, caller } = call;
        const rows = [caller.usage.meters.stored.read(machine), ...responses.values()].flat();
        const visible = usageReport(machine, rows).filter(
          (owner) => ownerLabel(owner).toLowerCase().includes(search) && isVisible(owner, permissions, caller.userName),
        );
        const sections = groups.map((group) => visible.filter((owner) => groupOf(owner) === group).sort(order));
        call.reply({
          header: headerOf(call.replica, machine.revision),
          owners: sections.flatMap((owners) => owners.slice(0, limit)),
          omitted: sections.reduce((sum, { length }) => sum + Math.max(0, length - limit), 0),
          silentMembers: unreachable,
        });
      },
    );
  });
}
