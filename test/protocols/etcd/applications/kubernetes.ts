/**
 * `npm run verify -- kubernetes [--etcd]`: an API server creates, watches and lists objects while the store's leader is
 * killed.
 */
import assert from 'node:assert/strict';
import { createInterface } from 'node:readline';
import { ApiServer } from '../../../../examples/kubernetes/api-server.js';
import { onCluster } from '../../../../examples/on-cluster.js';
import { until } from '../../../support/until.js';
import { leaderPid, type Store } from '../store.js';

interface Resource {
  readonly metadata: { readonly name: string; readonly resourceVersion: string; readonly continue?: string };
  readonly items: readonly Resource[];
}

const maps = '/api/v1/namespaces/shop/configmaps';
/** More objects than fit in one RangeStream message. */
const creations = 1_200;
const server = new ApiServer();
const read = async (path: string) => JSON.parse(await server.call('GET', path)) as Resource;

await onCluster(server, async (store) => {
  await server.call('POST', '/api/v1/namespaces', { metadata: { name: 'shop' } });
  const watched = await watch();
  const created = await createThroughKill(await leaderPid(store));
  if (store.name === 'quorate') assert.equal(created.length, creations, 'some creations failed');

  const listed = await list();
  assert.deepEqual(
    created.filter((name) => !listed.includes(name)),
    [],
    'objects were lost',
  );
  await until('the watch has reported all objects', () => watched.length >= listed.length);
  assert.deepEqual(watched, listed);
  console.log('the watch reported each object once, in order');

  await server.restart();
  assert.deepEqual(await list(), listed);
  await changeAndDelete(`${maps}/${listed[0]}`);
  const streams = await streamedRanges(store);
  const { minor } = JSON.parse(await server.call('GET', '/version')) as { minor: string };
  assert(streams > 0 || Number.parseInt(minor, 10) < 37, 'the API server did not use RangeStream');
  console.log(`a new API server lists, changes and deletes them; ${streams} calls of RangeStream`);
});

/** Starts a watch and returns the growing list of reported object names. */
async function watch(): Promise<string[]> {
  const { resourceVersion } = (await read(maps)).metadata;
  const names: string[] = [];
  createInterface(await server.open('GET', `${maps}?watch&resourceVersion=${resourceVersion}`))
    .on('line', (line) => names.push((JSON.parse(line) as { object: Resource }).object.metadata.name))
    // The API server restart closes the stream.
    .on('error', () => {});
  return names;
}

/**
 * Creates objects sequentially and kills the leader between two requests, because a request in flight to a dying member
 * would fail on any store.
 */
async function createThroughKill(leader: number): Promise<string[]> {
  const created: string[] = [];
  const times: number[] = [];
  for (let i = 0; i < creations; i++) {
    if (i === creations / 2) await kill(leader);
    const name = `map-${String(i).padStart(4, '0')}`;
    const begun = performance.now();
    await server.call('POST', maps, { metadata: { name }, data: { text: 'x'.repeat(1_000) } }).then(
      () => created.push(name),
      (error: Error) => console.log(`${name}: ${error.message}`),
    );
    times.push(performance.now() - begun);
  }
  const longest = Math.max(...times.slice(creations / 2)).toFixed(0);
  console.log(`${created.length} of ${creations} created; the longest creation after the kill took ${longest} ms`);
  return created;
}

async function kill(pid: number): Promise<void> {
  process.kill(pid, 'SIGKILL');
  const isGone = () => {
    try {
      return !process.kill(pid, 0);
    } catch {
      return true;
    }
  };
  await until('the leader is gone', isGone, 10_000, 1);
}

async function list(from = ''): Promise<string[]> {
  const { items, metadata } = await read(`${maps}?limit=500&continue=${from}`);
  return [...items.map((item) => item.metadata.name), ...(metadata.continue ? await list(metadata.continue) : [])];
}

async function changeAndDelete(path: string): Promise<void> {
  const map = await read(path);
  await server.call('PUT', path, { ...map, data: { text: 'first' } });
  await assert.rejects(server.call('PUT', path, { ...map, data: { text: 'second' } }), { message: /^409/ });
  await server.call('DELETE', path);
  await assert.rejects(read(path), { message: /^404/ });
}

/** Returns the number of RangeStream calls that the surviving members have handled. */
async function streamedRanges({ endpoints }: Store): Promise<number> {
  let sum = 0;
  for (const endpoint of endpoints) {
    const page = await fetch(`http://${endpoint}/metrics`).then(
      (response) => response.text(),
      () => '',
    );
    sum += Number(/grpc_code="OK",grpc_method="RangeStream".* (\d+)/.exec(page)?.[1] ?? 0);
  }
  return sum;
}
