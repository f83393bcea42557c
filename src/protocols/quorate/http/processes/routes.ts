import { limits } from '../../../../base/limits.js';
import { lineageHeader, lineageOf } from '../../../../base/lineage.js';
import { checkCounts } from '../../../../core/model/consumer.js';
import { need } from '../../../../core/model/grant.js';
import { checkLabel, checkLimit, invalidField } from '../../../../core/model/validate.js';
import type { Access } from '../../../../server/call/access.js';
import type { Calls } from '../../../../server/call/calls.js';
import { SharedJobs } from '../../../../server/call/shared-jobs.js';
import { WakeQueue } from '../../../../server/call/wake-queue.js';
import { json, type RouteHandlers } from '../router.js';
import { FollowedServices, type InstanceList } from './followed-services.js';
import { Poll } from './poll.js';
import { Process } from './process.js';
import type { PollInput } from './selection.js';
import type { Updates } from './updates.js';

const maxWokenPerTurn = 64;

export function processRoutes({ replica, longWork, budgets, freshness }: Calls) {
  const host = { replica, followed: new FollowedServices(replica), wakeQueue: new WakeQueue(maxWokenPerTurn) };
  const jobs = new SharedJobs<InstanceList>(longWork);
  const processes = new Map<string, Process>();
  freshness.cutOffListeners.add((isNew) => {
    if (isNew) for (const process of processes.values()) process.onChange();
  });
  const onPoll = json<PollInput, Updates>((input, call, { socket }) => {
    const key = keyOf(call, input.id);
    checkLabel(input.zone ?? '', 'zone');
    checkLimit(input.documents?.length ?? 0, 'documents.length', 0, limits.documentsPerProcess);
    checkLimit(input.services?.length ?? 0, 'services.length', 0, limits.servicesPerProcess);
    checkLimit(input.waitMs ?? 0, 'waitMs', 0, limits.httpWaitMs);
    checkCounts({ calls: input.calls ?? 0, errors: input.errors ?? 0, outcomes: input.outcomes });
    const known = processes.get(key);
    if (known && !known.isDescribedBy(input))
      throw invalidField('id', 'belongs to a process with another consumer or zone; give each process a random ID');
    const process = known ?? new Process(host, call.caller, input, () => processes.delete(key));
    process.reserve(budgets.calls.accountOf(socket), input);
    processes.set(key, process);
    new Poll(call, process, input, jobs).run();
  });
  return {
    'POST /processes/{id}/poll': (exchange) => {
      // Errors carry it too, because they are what makes a process fall back to its cache.
      const lineage = lineageOf(replica);
      if (lineage) exchange.transport.response.setHeader(lineageHeader, lineage);
      onPoll(exchange, (updates) => updates.encode());
    },
    'POST /processes/{id}/wake': json(({ id }, call) => {
      const process = processes.get(keyOf(call, id));
      process?.wake();
      call.reply({ known: process !== undefined });
    }),
  } satisfies Partial<RouteHandlers>;
}

/** Authenticates the caller. The user is part of the key, so that one user cannot report for another. */
function keyOf(call: Access, id: string): string {
  call.require(need.status);
  if (!/^[\w.:-]{1,64}$/.test(id)) throw invalidField('id', 'must be 1 to 64 letters, digits and . _ : -');
  return `${id} ${call.caller.userName ?? ''}`;
}
