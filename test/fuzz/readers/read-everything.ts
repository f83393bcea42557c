/** After the mutated requests, other callers must still be able to read everything through every protocol. */
import * as z from 'zod';
import { present } from '../../../src/base/assert.js';
import { abridged, Failure } from '../failure.js';
import { readConsul } from './consul.js';
import { readNacos } from './nacos.js';
import { readQuorate } from './quorate.js';
import { parseReply, type Reader } from './reader.js';
import { readZooKeeper } from './zookeeper.js';

const text = z.string();
const EurekaInstance = z.object({ instanceId: text, hostName: text, ipAddr: text, port: z.object({ $: z.int() }) });
const EurekaList = z.object({
  applications: z.object({ application: z.array(z.object({ name: text, instance: z.array(EurekaInstance) })) }),
});
const TargetGroups = z.array(z.object({ targets: z.array(text), labels: z.record(text, text) }));

async function readEureka(reader: Reader): Promise<void> {
  for (const path of ['/eureka/apps', '/eureka/apps/delta']) {
    parseReply(path, await reader.get(path, { accept: 'application/json' }), EurekaList);
    await reader.get(path, { accept: 'application/xml' });
  }
}

async function readEtcd(reader: Reader): Promise<void> {
  await reader.call('etcdserverpb.KV/RangeStream', { key: '\0', rangeEnd: '\0' });
  for (const method of ['Lease/LeaseLeases', 'Auth/UserList', 'Auth/RoleList'])
    await reader.call(`etcdserverpb.${method}`);
  const body = Buffer.from('{"key":"AA==","range_end":"AA==","keys_only":true}');
  const { status, text } = await reader.send({ method: 'POST', path: '/v3/kv/range', body });
  if (status !== 200) throw new Failure(`etcd's JSON gateway cannot list the keys: ${status} ${abridged(text)}`);
}

async function readPrometheus(reader: Reader): Promise<void> {
  parseReply('/sd/prometheus', await reader.get('/sd/prometheus'), TargetGroups);
}

/** Error boundaries must not hide bugs from the fuzzer. */
async function checkAlarms(reader: Reader): Promise<void> {
  const fault = /^quorate_faults_total(?:\{.*\})? [1-9].*/m.exec((await reader.get('/metrics')) ?? '');
  if (fault) throw new Failure(`${reader.link.address} has caught exceptions: ${fault[0]}`);
  // The alarm follows a scan that may not have run yet, and does not name the records.
  const invalid = await reader.call('quorate.v1.ClusterService/ListInvalidRecords');
  if (invalid.includes('"records"')) throw new Failure(`invalid records were stored: ${abridged(invalid)}`);
  const alarm = /\{"kind":"(?:fault|record)".*?\}/.exec(await reader.call('quorate.v1.ClusterService/Status'));
  if (alarm) throw new Failure(`${reader.link.address} has an alarm: ${abridged(alarm[0])}`);
}

/** Reads each protocol from one member. `turn` rotates the assignment. */
export async function readEverything(readers: readonly Reader[], turn: number): Promise<void> {
  const protocols = [readQuorate, readConsul, readZooKeeper, readEureka, readNacos, readEtcd, readPrometheus];
  await Promise.all(
    protocols.map((read, at) => read(present(readers[(turn + at) % readers.length], 'it is a member'))),
  );
  await Promise.all(readers.map(checkAlarms));
}
