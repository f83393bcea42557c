/** Handles `peerreplication/batch`, by which a Eureka server replicates the changes from its own clients. */
import * as z from 'zod';
import { Serial } from '../../../base/async/serial.js';
import { QuorateError } from '../../../base/errors.js';
import { limits } from '../../../base/limits.js';
import type { Context } from '../context.js';
import type { Entry } from '../entry.js';
import { json } from '../formats.js';
import { type InstanceInfo, instanceInfo } from '../instance-info.js';
import { anyStatus, type Registration, readRegistration, timestamp } from '../registration.js';
import type { EurekaRequest } from '../request.js';
import { statusOverrideOf } from '../status.js';
import { type EurekaWriter, lacksStatusOverride } from '../writer.js';
import { peerNeed, write } from '../writes.js';

const task = z.object({
  action: z.enum(['Register', 'Heartbeat', 'Cancel', 'StatusUpdate', 'DeleteStatusOverride']),
  appName: z.string().toUpperCase(),
  id: z.string(),
  lastDirtyTimestamp: timestamp,
  status: anyStatus,
  overriddenStatus: anyStatus,
  instanceInfo: z.unknown().optional(),
});
export type Task = z.output<typeof task>;

interface TaskResponse {
  readonly statusCode: number;
  readonly responseEntity?: InstanceInfo;
}

export function onBatch(request: EurekaRequest, context: Context): void {
  request.call.require(peerNeed(context));
  const list = request.content('replicationList');
  if (!Array.isArray(list) || list.length > limits.eurekaBatchTasks)
    throw new QuorateError(
      'INVALID_FIELD',
      `replicationList must be a list of at most ${limits.eurekaBatchTasks} tasks`,
    );
  const respond = async (writer: EurekaWriter) => ({
    status: 200,
    headers: { 'content-type': json.contentType },
    body: JSON.stringify({ responseList: await runAll(list, writer, context) }),
  });
  write(request, context, respond, 'peer');
}

/** Parses an instance from a peer. Returns undefined if it fails the registry's validation. */
export function readPeersInstance(value: unknown, context: Context): Registration | undefined {
  try {
    return readRegistration(value);
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error;
    const app = z.object({ app: z.string().max(limits.labelLength) }).safeParse(value).data?.app;
    // Log this, because the instance's own client never sees the error.
    context.throttledLog.warn(
      'instance',
      { app, why: error.message },
      'skipping an invalid instance from a Eureka peer',
    );
    return undefined;
  }
}

/**
 * Runs the tasks of each instance in order, and different instances concurrently, because Eureka waits only 200 ms by
 * default.
 */
function runAll(list: readonly unknown[], writer: EurekaWriter, context: Context): Promise<TaskResponse[]> {
  const queues = new Map<string, Serial>();
  const responses = list.map((value) => {
    const { data } = task.safeParse(value);
    if (!data) return { statusCode: 400 };
    const name = `${data.appName}/${data.id}`;
    const queue = queues.get(name) ?? new Serial();
    queues.set(name, queue);
    return queue.run(() => run(data, writer, context));
  });
  return Promise.all(responses);
}

async function run(task: Task, writer: EurekaWriter, context: Context): Promise<TaskResponse> {
  const name = { app: task.appName, id: task.id };
  switch (task.action) {
    case 'Register': {
      const registration = readPeersInstance(task.instanceInfo, context);
      if (registration) await writer.register(registration);
      return { statusCode: registration ? 200 : 400 };
    }
    case 'Heartbeat': {
      const outcome = await writer.heartbeat(name, task.lastDirtyTimestamp);
      const entry = outcome === true ? writer.find(name) : undefined;
      // If the peer's status override differs from ours, a change was lost. Respond with 404, which makes the peer
      // resend the full instance.
      return responseOf(
        entry ? !lacksStatusOverride(entry, statusOverrideOf(task.overriddenStatus)) : outcome,
        context,
      );
    }
    case 'Cancel':
      return responseOf(await writer.cancel(name), context);
    case 'StatusUpdate':
      return task.status ? responseOf(await writer.overrideStatus(name, task.status), context) : { statusCode: 400 };
    case 'DeleteStatusOverride':
      return responseOf(await writer.endStatusOverride(name, task.status ?? 'UNKNOWN'), context);
  }
}

function responseOf(outcome: boolean | Entry, { sid, vips }: Context): TaskResponse {
  if (typeof outcome === 'boolean') return { statusCode: outcome ? 200 : 404 };
  return { statusCode: 409, responseEntity: instanceInfo(vips.filter(outcome), { sid }) };
}
