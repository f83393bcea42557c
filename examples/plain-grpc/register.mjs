/** Registers an instance, and keeps its lease alive. */
import { setTimeout as sleep } from 'node:timers/promises';
import { status } from '@grpc/grpc-js';
import { messagesOf, requestTimeoutMs } from './cluster.mjs';

const ttlMs = 10_000;

/** Keeps the instance registered until `signal` aborts, and then deregisters it. */
export async function stayRegistered(cluster, instance, signal) {
  const { namespace, service, id } = instance;
  const name = { namespace, service, id };
  let lease;
  do {
    ({ lease } = await cluster.write('registry', 'register', { instance, ttlMs }));
    console.log(`registered ${namespace}/${service}/${id}`);
    // The lease belongs to the cluster, so any member can renew it.
    await cluster.withFailover(({ registry }) =>
      renew(registry.keepAlive(cluster.metadata), { lease, instance: name }, signal),
    );
  } while (!signal.aborted);

  // With the lease, this cannot remove a newer process that has registered the same ID.
  await cluster.write('registry', 'deregister', { ...name, lease }).catch((error) => {
    if (error.code !== status.NOT_FOUND && error.code !== status.FAILED_PRECONDITION) throw error;
  });
}

/** Returns when the registration is gone, or `signal` aborts. */
async function renew(stream, request, signal) {
  stream.write(request);
  for await (const response of messagesOf(stream, requestTimeoutMs)) {
    // Registering again would make the two processes replace each other forever.
    if (response.replaced) throw new Error(`another process has registered ${request.instance.id}`);
    if (Number(response.ttlMs) === 0) return;
    // The other two thirds of the TTL leave time for a failover.
    await sleep(ttlMs / 3, undefined, { signal }).catch(() => {});
    if (signal.aborted) return;
    stream.write(request);
  }
}
