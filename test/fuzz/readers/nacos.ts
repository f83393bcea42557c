/** Reads the services of Nacos' default group. Lists must have the types that its clients decode them into. */
import * as z from 'zod';
import { present } from '../../../src/base/assert.js';
import { inParallel, parseReply, Reader } from './reader.js';

const text = z.string();
const Host = z.object({
  ip: text,
  port: z.int().min(0).max(65_535),
  weight: z.number().min(0),
  healthy: z.boolean(),
  clusterName: text,
  metadata: z.record(text, text),
  ipDeleteTimeout: z.int(),
});

export async function readNacos(member: Reader): Promise<void> {
  const reader = new Reader(present(member.link.nacos, 'the member has a Nacos port'), member.token);
  const get = async <T>(path: string, schema: z.ZodType<T>) =>
    parseReply(path, await reader.get(`/nacos/v1/ns/${path}`), schema);
  const services = await get('service/list?pageNo=1&pageSize=2147483647', z.object({ doms: z.array(text) }));
  await inParallel(services?.doms ?? [], (name) =>
    get(`instance/list?serviceName=${encodeURIComponent(name)}`, z.object({ hosts: z.array(Host) })),
  );
  member.reads += reader.reads;
}
