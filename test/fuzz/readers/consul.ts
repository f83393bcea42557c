/** Reads Consul's catalog over HTTP and DNS. Replies must have the types that Go's client decodes them into. */
import * as z from 'zod';
import { present } from '../../../src/base/assert.js';
import { inParallel, isAddressable, parseReply, type Reader } from './reader.js';

const text = z.string();
const texts = z.record(text, text).nullish();
const port = z.int().min(0).max(65_535);
const Node = z.object({ ID: text, Node: text, Address: text, TaggedAddresses: texts, Meta: texts });
const Check = z.object({ Node: text, CheckID: text, Name: text, Status: text, Notes: text, Output: text });
const Service = z.object({
  ID: text,
  Service: text,
  Kind: text.optional(),
  Tags: z.array(text).nullable(),
  Address: text,
  Port: port,
  Meta: texts,
  TaggedAddresses: z.record(text, z.object({ Address: text, Port: z.number() })).nullish(),
  Weights: z.object({ Passing: z.int(), Warning: z.int() }),
});
const Health = z.array(z.object({ Node, Service, Checks: z.array(Check) }));
const Sessions = z.array(z.object({ ID: text, Name: text, Node: text, NodeChecks: z.array(text).nullish() }));
const Pairs = z.array(z.object({ Key: text, Value: z.base64().nullable(), Flags: z.number() }));

export async function readConsul(reader: Reader): Promise<void> {
  const get = async <T>(path: string, schema: z.ZodType<T>) =>
    parseReply(path, await reader.get(`/v1/${path}`), schema);
  const { address, client } = present(reader.link.dns, 'members answer DNS');
  const resolve = async (name: string, type: 'SRV' | 'A' | 'TXT') => {
    if (!/^(?:[\w-]{1,63}\.)+consul$/.test(name) || name.length > 253) return;
    reader.reads++;
    await client.ask(address, 'udp', name, type);
  };
  await get('agent/services', z.record(text, Service));
  await get('agent/checks', z.record(text, Check));
  await get('health/state/any', z.array(Check));
  await get('session/list', Sessions);
  await get('event/list', z.array(z.object({ ID: text, Name: text })));
  await get('kv/?recurse', Pairs);
  const services = Object.keys((await get('catalog/services', z.record(text, z.array(text)))) ?? {});
  await inParallel(services.filter(isAddressable), async (name) => {
    await get(`health/service/${encodeURIComponent(name)}`, Health);
    await resolve(`${name}.service.consul`, 'SRV');
    // Mutations affect the node and address only of Consul registrations, so skip other services.
    if (/^(?:native|app)-/i.test(name)) return;
    await get(`catalog/service/${encodeURIComponent(name)}`, z.array(z.object({ ServiceID: text, Address: text })));
    await resolve(`${name}.service.consul`, 'A');
  });
  const nodes = ((await get('catalog/nodes', z.array(Node))) ?? []).map(({ Node: name }) => name);
  await inParallel(nodes.filter(isAddressable), async (name) => {
    await get(`catalog/node/${encodeURIComponent(name)}`, z.object({ Node }).nullable());
    await resolve(`${name}.node.consul`, 'A');
    await resolve(`${name}.node.consul`, 'TXT');
  });
  await client.ask(address, 'tcp', '1.0.0.127.in-addr.arpa', 'PTR');
}
