/** The `v3electionpb.Election` service. Keys and messages match those observed on real etcd. */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { keyOfText, NO_LEASE } from '../../../src/base/ids.js';
import { Observer } from '../../../src/protocols/etcd/election-observer.js';
import { claimPrefix } from '../../../src/protocols/etcd/lock-steps.js';
import { electionService, type LeaderKeyIn, LeaderResponse, leaseService } from '../../../src/wire/proto/gen/etcd.js';
import { streamingCall } from '../../support/streaming-call.js';
import { until } from '../../support/until.js';
import { TestStream, turns } from '../quorate/watch-fixture.js';
import { compact, EtcdPort } from './watch-fixture.js';

let etcd: EtcdPort;

beforeEach(async () => {
  etcd = await EtcdPort.start();
  for (const id of ['255', '4096', '-2']) await etcd.grant(id);
});

afterEach(() => etcd.stop());

const name = Buffer.from('E');

interface Won {
  readonly leader: LeaderKeyIn;
  readonly revision: string;
}

async function campaign(lease: string, value = 'v', options = {}): Promise<Won> {
  const request = { name, lease, value: Buffer.from(value) };
  const { leader, header } = await etcd.call(electionService.campaign, request, options);
  if (!leader) throw new Error('a campaign that is won has a leader');
  return { leader, revision: header?.revision ?? '' };
}

/** Waits until a blocked campaign has created its key, and returns a promise of its outcome. */
async function queued(key: string, call: Promise<Won>): Promise<{ readonly response: Promise<string> }> {
  const response = call.then(
    ({ leader, revision }) => `${leader.key} created ${leader.rev}, won @${revision}`,
    (error: { code: number; details: string }) => `${error.code} ${error.details}`,
  );
  await until(`${key} is there`, async () => (await etcd.keys()).some((text) => text.startsWith(`${key}=`)));
  return { response };
}

async function proclaim(leader: LeaderKeyIn | undefined, value: string): Promise<string> {
  const request = leader ? { leader, value: Buffer.from(value) } : { value: Buffer.from(value) };
  const { header } = await etcd.call(electionService.proclaim, request);
  return header?.revision ?? '';
}

async function resign(leader: LeaderKeyIn): Promise<string> {
  const { header } = await etcd.call(electionService.resign, { leader });
  return header?.revision ?? '';
}

const short = ({ kv, header }: LeaderResponse): string => `${kv?.key}=${kv?.value}@${header?.revision}`;

async function leader(): Promise<string> {
  return short(await etcd.call(electionService.leader, { name }));
}

describe('a campaign', () => {
  it('without competitors wins immediately, with a key made of the name and the hex lease ID', async () => {
    const { leader: key, revision } = await campaign('255', 'me');
    expect(revision).toBe('2');
    expect(key).toMatchObject({ name, key: Buffer.from('E/ff'), rev: '2', lease: '255' });
    expect(await etcd.keys()).toEqual(['E/ff=me']);
  });

  it('by the current leader wins again, and proclaims its value if it changed', async () => {
    await campaign('255', 'one');
    expect(await campaign('255', 'one')).toMatchObject({ revision: '2', leader: { rev: '2' } });
    expect(await etcd.keys()).toEqual(['E/ff=one']);
    expect(await campaign('255', 'two')).toMatchObject({ revision: '2', leader: { rev: '2' } });
    expect(await leader()).toBe('E/ff=two@3');
  });

  it('wins once all earlier candidates are gone, in FIFO order', async () => {
    const { leader: first } = await campaign('4096');
    const second = await queued('E/ff', campaign('255'));
    const third = await queued('E/-2', campaign('-2'));
    expect(await resign(first)).toBe('5');
    expect(await second.response).toBe('E/ff created 3, won @3');
    expect(await leader()).toBe('E/ff=v@5');
    await etcd.revoke('255');
    expect(await third.response).toBe('E/-2 created 4, won @4');
  });

  it('without a lease creates a 60-second lease', async () => {
    const { leader: key } = await campaign('0');
    const { grantedTTL } = await etcd.call(leaseService.leaseTimeToLive, { ID: key.lease ?? '' });
    expect([String(key.key), grantedTTL]).toEqual([`E/${BigInt(String(key.lease)).toString(16)}`, '60']);
  });

  it('deletes its key when the caller cancels', async () => {
    await campaign('255');
    let cancel: () => void = () => {};
    const onStarted = (stop: () => void): void => {
      cancel = stop;
    };
    const waiting = await queued('E/1000', campaign('4096', 'v', { onStarted }));
    cancel();
    expect(await waiting.response).toMatch(/^1 /);
    await until('the key is gone', async () => (await etcd.keys()).join() === 'E/ff=v');
    expect(etcd.replica.hub.size).toBe(0);
  });

  it('does not win if its lease ended while waiting (unlike in etcd)', async () => {
    const { leader: first } = await campaign('255');
    const waiting = await queued('E/1000', campaign('4096'));
    await etcd.revoke('4096');
    await resign(first);
    expect(await waiting.response).toBe('2 election: not leader');
  });
});

describe('a leader', () => {
  it('is the oldest key, with its latest proclaimed value', async () => {
    const { leader: key } = await campaign('255', 'one');
    await queued('E/1000', campaign('4096'));
    expect(await proclaim(key, 'two')).toBe('4');
    expect(await leader()).toBe('E/ff=two@4');
  });

  it('lookup fails if there is none', async () => {
    expect(await etcd.failure(electionService.leader, { name })).toBe('2 election: no leader');
    await etcd.put('F/1');
    expect(await etcd.failure(electionService.leader, { name })).toBe('2 election: no leader');
  });

  it('key with a stale revision cannot proclaim or resign', async () => {
    const { leader: key } = await campaign('255', 'one');
    const stale = { ...key, rev: '1' };
    const request = { leader: stale, value: Buffer.from('two') };
    expect(await etcd.failure(electionService.proclaim, request)).toBe('2 election: not leader');
    expect(await resign(stale)).toBe('2');
    expect(await leader()).toBe('E/ff=one@2');
    expect(await resign(key)).toBe('3');
    expect(await resign(key)).toBe('3');
    expect(await etcd.failure(electionService.proclaim, { leader: key })).toBe('2 election: not leader');
  });

  it.each([
    [{}, '"leader" field must be provided'],
    [{ leader: {} }, 'etcdserver: key is not provided'],
  ])('key that is missing (%j) is rejected', async (request, text) => {
    expect(await etcd.failure(electionService.proclaim, request)).toBe(`2 ${text}`);
    expect(await etcd.failure(electionService.resign, request)).toBe(`2 ${text}`);
  });

  it.each(['campaign', 'proclaim'] as const)('with an unknown lease is rejected: %s', async (call) => {
    const { leader: key } = await campaign('255');
    const rejected =
      call === 'campaign'
        ? await etcd.failure(electionService.campaign, { name: Buffer.from('F'), lease: '777' })
        : await etcd.failure(electionService.proclaim, { leader: { ...key, lease: '777' } });
    expect(rejected).toBe('2 etcdserver: requested lease not found');
  });
});

describe('an observer', () => {
  it('receives the current leader, each proclamation and each new leader', async () => {
    const { leader: first } = await campaign('255', 'one');
    const observed = etcd.stream(electionService.observe, { name });
    expect((await observed.take(1)).map(short)).toEqual(['E/ff=one@2']);
    await proclaim(first, 'two');
    const second = await queued('E/1000', campaign('4096', 'three'));
    await resign(first);
    await second.response;
    expect((await observed.take(2)).map(short)).toEqual(['E/ff=two@3', 'E/1000=three@5']);
    observed.cancel();
    await until('nothing is watched', () => etcd.replica.hub.size === 0);
  });

  it('waits for the first leader', async () => {
    const observed = etcd.stream(electionService.observe, { name });
    await until('it waits', () => etcd.replica.hub.size === 1);
    await etcd.put('F/1');
    await campaign('255', 'one');
    expect((await observed.take(1)).map(short)).toEqual(['E/ff=one@3']);
  });

  it('waits for the next leader after the last one resigns', async () => {
    const { leader: first } = await campaign('255', 'one');
    const observed = etcd.stream(electionService.observe, { name });
    await observed.take(1);
    await resign(first);
    compact(etcd.replica, 3);
    await campaign('4096', 'two');
    expect((await observed.take(1)).map(short)).toEqual(['E/1000=two@4']);
  });

  it('is notified once of a leader whose key was deleted and recreated', async () => {
    const { leader: first } = await campaign('255', 'one');
    const observed = etcd.stream(electionService.observe, { name });
    await observed.take(1);
    const key = keyOfText('E/ff');
    etcd.replica.apply({ kind: 'deleteRange', key, end: undefined, prevKv: false });
    const no = { prevKv: false, ignoreValue: false, ignoreLease: false };
    etcd.replica.apply({ kind: 'put', key, value: Buffer.from('two'), lease: NO_LEASE, ...no });
    expect((await observed.take(1)).map(short)).toEqual(['E/ff=two@4']);
    await until('it is followed', () => etcd.replica.hub.size === 1);
    await proclaim({ ...first, rev: '4' }, 'three');
    expect((await observed.take(1)).map(short)).toEqual(['E/ff=three@5']);
  });

  it('receives the next leader only once backpressure ends', async () => {
    await campaign('255', 'one');
    const stream = new TestStream();
    stream.capacity = 1;
    const fail = vi.fn();
    const observer = new Observer(streamingCall(etcd.replica, stream, fail), claimPrefix(name), { cancel() {} });
    observer.start();
    await turns();
    await queued('E/1000', campaign('4096', 'two'));
    stream.drain();
    await turns();
    await proclaim({ key: Buffer.from('E/ff'), rev: '2', lease: '255' }, 'last');
    await etcd.revoke('255');
    await turns();
    const heard = (): string[] => stream.messages.splice(0).map((message) => short(LeaderResponse.decode(message)));
    expect(heard()).toEqual(['E/ff=one@2', 'E/ff=last@4']);
    stream.drain();
    await turns();
    stream.drain();
    await turns();
    expect(heard()).toEqual(['E/1000=two@5']);
    observer.cancel();
    expect(etcd.replica.hub.size).toBe(0);
    expect(fail).not.toHaveBeenCalled();
  });

  it('that reads slowly receives every proclamation and then the next leader', async () => {
    const { leader: first } = await campaign('255', '0');
    const observed = etcd.stream(electionService.observe, { name });
    await observed.take(1);
    observed.pause();
    const text = '.'.repeat(100_000);
    for (let i = 1; i < 40; i++) await proclaim(first, `${i}${text}`);
    await queued('E/1000', campaign('4096', '40'));
    await resign(first);
    observed.resume();
    const values = (await observed.take(40)).map(({ kv }) => `${kv?.value}`.replaceAll('.', ''));
    expect(values).toEqual(Array.from({ length: 40 }, (_, i) => String(i + 1)));
  });
});
