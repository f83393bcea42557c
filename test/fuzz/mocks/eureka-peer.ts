/** Eureka servers whose lists, batch responses and HTTP are mutated. */
import { createServer, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import fc from 'fast-check';
import { abridged } from '../failure.js';
import { corrupt, corruption, mutate, mutationsOf } from '../mutations.js';
import { eurekaInstance } from '../operations/eureka.js';
import type { TargetGuard } from '../targets.js';
import { fill, toJson, type Value } from '../value.js';
import { encodeReply, finish, mostly, peerReply } from './http-replies.js';
import { cycle, listen } from './mock-server.js';

/** A member backs off from a peer after a bad reply. Using several peers exercises more replies. */
export function peerUrls(port: number): string[] {
  return [1, 2, 3].map((peer) => `http://127.0.0.1:${port}/peer${peer}/eureka/`);
}

const mutated = (sample: Value, max: number) => mutationsOf(sample, max).map((each) => mutate(sample, each));
const list = { applications: { versions__delta: '1', application: [{ name: 'APP', instance: '$instances' }] } };
const batch = { responseList: '$responses' };
const conflict = { statusCode: 409, responseEntity: eurekaInstance };

export interface EurekaPeerOptions {
  readonly seed: number;
  readonly port: number;
  readonly guard: TargetGuard;
  readonly onReply: (reply: string) => void;
}

/** Starts the mock peers. Returns a function that stops them. */
export function startEurekaPeers({ seed, port, guard, onReply }: EurekaPeerOptions): Promise<() => void> {
  const draw = <T>(source: fc.Arbitrary<T>) => cycle(fc.sample(source, { seed, numRuns: 200, unbiased: true }));
  const instances = draw(mutated(eurekaInstance, 2));
  const responses = draw(
    mostly<Value>({ statusCode: 200 }, fc.oneof(mutated(conflict, 2), mutated({ statusCode: 404 }, 1))),
  );
  const replies = draw(
    fc.record({
      http: peerReply,
      list: mostly<Value>(list, mutated(list, 1)),
      batch: mostly<Value>(batch, mutated(batch, 1), 20),
      corruption: mostly(undefined, corruption, 20),
    }),
  );
  let filled = 0;
  const take = (source: Iterator<Value, never>, length: number) =>
    Array.from({ length }, () => fill(source.next().value, { n: `peer-${filled++ % 100}`, mock: `127.0.0.1:${port}` }));

  const respond = async (request: IncomingMessage): Promise<void> => {
    const sent = await text(request).catch(() => '');
    const reply = replies.next().value;
    const tree =
      request.method === 'GET'
        ? fill(reply.list, { instances: take(instances, 20) })
        : fill(reply.batch, { responses: take(responses, sent.match(/[{,]"appName":/g)?.length ?? 0) });
    const body = corrupt(Buffer.from(toJson(tree)), reply.corruption);
    const bytes = encodeReply(reply.http, body, port);
    onReply(`Eureka peer: ${abridged(JSON.stringify(reply.http), 300)} ${abridged(body.toString(), 300)}`);
    finish(request.socket, guard.allowsReply(bytes) ? bytes : Buffer.alloc(0), reply.http.ending);
  };
  return listen(
    createServer((request) => void respond(request)),
    port,
  );
}
