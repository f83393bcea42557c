/** Of those that wait for the same, all but the first get their bytes before their calls are ended. */
import { connect, type Socket } from 'node:net';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { SharedWatches } from '../../../src/protocols/consul/shared-watches.js';
import { HttpCall } from '../../../src/server/http/http-call.js';
import { until } from '../../support/until.js';
import { Users } from '../../support/users.js';
import { ConsulApi } from './consul-api.js';

let consul: ConsulApi;
beforeEach(async () => {
  consul = await ConsulApi.start();
  await consul.put('kv/k', '1');
});
afterEach(() => {
  vi.restoreAllMocks();
  return consul.stop();
});

class Caller {
  readonly socket: Socket = connect(consul.api.server.port, '127.0.0.1').setEncoding('utf8');
  private text = '';

  constructor(private readonly headers = '') {
    onTestFinished(() => void this.socket.destroy());
    this.socket.on('data', (part: string) => {
      this.text += part;
    });
  }

  ask(path: string): void {
    this.socket.write(`GET /v1/${path} HTTP/1.1\r\nhost: 127.0.0.1\r\n${this.headers}\r\n`);
  }

  async waits(path = 'kv/k?raw'): Promise<this> {
    const { calls } = vi.spyOn(SharedWatches.prototype, 'add').mock;
    const before = calls.length;
    this.ask(`${path}&index=${consul.api.replica.machine.revision}`);
    await until('it waits', () => calls.length > before);
    return this;
  }

  /** Status and body of all that it got, once these are so many. */
  answers(count: number): Promise<string[]> {
    return until('it is answered', () => {
      const all = [...this.text.matchAll(/HTTP\/1.1 (\d+).*?\r\n\r\n(.+?)(?=HTTP\/1.1|$)/gs)];
      return all.length >= count ? all.map(([, status, body]) => `${status} ${body}`) : undefined;
    });
  }
}

const waiting = (headers?: string) => new Caller(headers).waits();
const showing = (secret: string) => `x-consul-token: ${secret}\r\n`;

/** @param afterFirst happens when the first has its answer, before the others get theirs */
function watchSends(afterFirst = () => {}): string[] {
  const steps: string[] = [];
  const { sendAhead, reply } = HttpCall.prototype;
  vi.spyOn(HttpCall.prototype, 'sendAhead').mockImplementation(function (this: HttpCall, ...given) {
    if (steps.length === 1) afterFirst();
    const isSent = sendAhead.apply(this, given);
    steps.push(isSent ? 'ahead' : 'not ahead');
    return isSent;
  });
  vi.spyOn(HttpCall.prototype, 'reply').mockImplementation(function (this: HttpCall, answer) {
    if (this.query.has('index')) steps.push('ended');
    reply.call(this, answer);
  });
  return steps;
}

it('writes to all before it ends their calls, counts their reads, and keeps their connections', async () => {
  const all = [await waiting(), await waiting(), await waiting()];
  const { calls } = consul.api.server;
  await consul.put('kv/other', '1');
  const [steps, reads] = [watchSends(), calls.reads];
  await consul.put('kv/other', '2');
  const ofPut = calls.reads - reads;
  await consul.put('kv/k', '2');
  for (const each of all) expect(await each.answers(1)).toEqual(['200 2']);
  expect(steps).toEqual(['ended', 'ahead', 'ahead', 'ended', 'ended']);
  expect([calls.reads - reads - 2 * ofPut, calls.open.size]).toEqual([3, 0]);
  for (const each of all) await each.waits();
  await consul.put('kv/k', '3');
  for (const each of all) expect(await each.answers(2)).toEqual(['200 2', '200 3']);
});

it('gives each the answer to its own question, in its own form', async () => {
  const all: Caller[] = [];
  for (const path of ['kv/k?raw', 'kv/k?', 'kv/k?pretty'])
    for (const _ of [1, 2, 3]) all.push(await new Caller().waits(path));
  const steps = watchSends();
  await consul.put('kv/k', '2');
  const got = await Promise.all(
    all.map(async (each) => /^200 2$|"Value": ?"Mg=="/.exec((await each.answers(1)).join())?.[0]),
  );
  expect(got).toEqual(['200 2', '"Value":"Mg=="', '"Value": "Mg=="'].flatMap((each) => [each, each, each]));
  expect(steps.filter((step) => step === 'ahead')).toHaveLength(6);
});

it('counts the bytes that it has sent', async () => {
  const all = [await waiting(), await waiting(), await waiting()];
  await consul.put('kv/k', 'x'.repeat(20_000));
  for (const each of all) await each.answers(1);
  const metrics = await (await fetch(new URL('/metrics', consul.url))).text();
  const sent = Number(/^etcd_network_client_grpc_sent_bytes_total (\d+)/m.exec(metrics)?.[1]);
  expect(Math.floor(sent / 20_000)).toBe(3);
});

it('keeps the order of requests that follow each other without waiting', async () => {
  await consul.put('kv/other', 'x');
  await waiting();
  const caller = await waiting();
  const before = consul.api.server.calls.budgets.calls.bytes;
  caller.ask('kv/other?raw');
  caller.ask(`kv/k?raw&index=${consul.api.replica.machine.revision}`);
  await until('both are queued', () => consul.api.server.calls.budgets.calls.bytes > before + 4_096);
  await consul.put('kv/k', '2');
  expect(await caller.answers(3)).toEqual(['200 2', '200 x', '200 2']);
});

it('closes the connection of one that has asked for that', async () => {
  await waiting();
  const caller = await waiting('connection: close\r\n');
  await consul.put('kv/k', '2');
  expect(await caller.answers(1)).toEqual(['200 2']);
  await until('it is closed', () => caller.socket.destroyed);
});

it('answers the others when one is gone and the member does not know yet', async () => {
  const [, gone, last] = [await waiting(), await waiting(), await waiting()];
  watchSends(() => gone.socket.resetAndDestroy());
  await consul.put('kv/k', '2');
  expect(await last.answers(1)).toEqual(['200 2']);
  expect(consul.api.server.calls.open.size).toBe(0);
});

it('sends nothing ahead from a member that has fallen behind', async () => {
  const [, second] = [await waiting(), await waiting()];
  const steps = watchSends(() => {
    consul.api.replica.isBehind = true;
  });
  await consul.put('kv/k', '2');
  await second.answers(1);
  expect(steps.slice(0, 2)).toEqual(['ended', 'not ahead']);
});

it('sends nothing ahead to one whose token has ended', async () => {
  const users = new Users(consul.api.replica).enable();
  const root = consul.showing({ 'x-consul-token': users.session('root') });
  const token = users.token(users.with('key read k').name, 't', [], 600_000);
  const [first, second] = [await waiting(showing(token)), await waiting(showing(token))];
  const later = Date.now() + 1_200_000;
  watchSends(() => vi.spyOn(Date, 'now').mockReturnValue(later));
  await root.put('kv/k', '2');
  expect([await first.answers(1), await second.answers(1)]).toEqual([['200 2'], ['403 ACL not found']]);
});

it('gives no second answer when a call fails after its first', async () => {
  const [, second] = [await waiting(), await waiting()];
  const { sendAhead } = HttpCall.prototype;
  vi.spyOn(HttpCall.prototype, 'sendAhead').mockImplementation(function (this: HttpCall, ...given) {
    const isSent = sendAhead.apply(this, given);
    this.fail(new Error('too late'));
    return isSent;
  });
  await consul.put('kv/k', '2');
  await second.answers(1);
  second.ask('kv/k?raw');
  expect(await second.answers(2)).toEqual(['200 2', '200 2']);
});
