import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import type { Reason } from '../../../src/base/errors.js';
import { silentLog } from '../../../src/base/log.js';
import type { Registration, RegistrationState } from '../../../src/client/registry/registration.js';
import { type DeregisterRequest, type RegisterRequest, registryService } from '../../../src/wire/proto/gen/quorate.js';
import { until } from '../../support/until.js';
import { type FakeCall, FakeCluster, type FakeKeepAlive } from '../fake-server.js';

const instance = { namespace: 'prod', service: 'compute', id: 'c1', address: '127.0.0.1', port: 5000 };
const ttlMs = 450;

describe('a registration', () => {
  let cluster: FakeCluster;
  /** The leases of all fake members. Only a test ends one: test/sim/client checks that renewals come in time. */
  let leases: Set<string>;
  let granted: RegisterRequest[];
  let deregistered: DeregisterRequest[];
  let renewals: { position: number; lease: string }[];
  let streams: Set<FakeKeepAlive>;

  beforeEach(async () => {
    cluster = await FakeCluster.start(3);
    leases = new Set();
    granted = [];
    deregistered = [];
    renewals = [];
    streams = new Set();
    for (const [position, member] of cluster.members.entries()) {
      member.onUnary(registryService.register, (request, call) => {
        granted.push(request);
        if (request.lease !== '' && !leases.has(request.lease)) {
          call.reject('LEASE_NOT_FOUND');
          return;
        }
        const lease = request.lease || (0xa0 + granted.length).toString(16);
        leases.add(lease);
        call.respond({ header: { revision: granted.length }, lease, ttlMs: request.ttlMs || ttlMs });
      });
      member.onUnary(registryService.deregister, (request, call) => {
        deregistered.push(request);
        leases.delete(request.lease);
        call.respond({ header: { revision: 99 } });
      });
      renewOn(position);
    }
  });
  afterEach(() => cluster.stop());

  function renewOn(position: number): void {
    cluster.member(position).onKeepAlive(({ lease }, stream) => {
      streams.add(stream);
      renewals.push({ position, lease });
      stream.write({ lease, ttlMs: leases.has(lease) ? ttlMs : 0 });
    });
  }

  test('sends the instance data and renews its lease three times per TTL', async () => {
    const { registry } = cluster.client();
    const registration = await registry.register(
      { ...instance, zone: 'z1', metadata: { a: 'b' }, status: 'DRAINING' },
      { ttlMs },
    );
    expect(granted[0]).toMatchObject({
      ttlMs,
      instance: { ...instance, zone: 'z1', metadata: { a: 'b' }, status: 2, weight: 0 },
    });
    expect(registration.state).toBe('registered');
    const begun = performance.now();
    await until('some renewals', () => renewals.length >= 4);
    // Four renewals take 4/3 of the TTL, minus the amount by which they may be early.
    expect(performance.now() - begun).toBeGreaterThan(ttlMs);
    expect(new Set(renewals.map(({ lease }) => lease))).toEqual(new Set([registration.lease]));
    expect(registration.state).toBe('registered');
    expect(streams.size).toBe(1);
  });

  test('shares one stream with all registrations of a client', async () => {
    const { registry } = cluster.client();
    const all = ['c1', 'c2', 'c3'].map((id) => registry.register({ ...instance, id }, { ttlMs }));
    const held = new Set((await Promise.all(all)).map(({ lease }) => lease));
    expect(held.size).toBe(3);
    await until('each is renewed', () => new Set(renewals.map(({ lease }) => lease)).size === 3);
    expect(streams.size).toBe(1);
  });

  test('stays alive when one member dies and another hangs', async () => {
    const { registry } = cluster.client();
    const registration = await registry.register(instance, { ttlMs });
    await until('the first member renews', () => renewals.some(({ position }) => position === 0));
    cluster.member(1).onKeepAlive(({ lease }) => renewals.push({ position: 1, lease }));
    cluster.member(0).kill();
    await until('the second member gets it and is silent', () => renewals.some(({ position }) => position === 1));
    await until('the third member renews', () => renewals.filter(({ position }) => position === 2).length >= 2);
    expect(registration.state).toBe('registered');
    expect(granted).toHaveLength(1);
  });

  test('re-registers with the same data when its lease is lost', async () => {
    const states: RegistrationState[] = [];
    const { registry } = cluster.client();
    const registration = await registry.register(
      { ...instance, zone: 'z1' },
      { ttlMs, onStateChange: (state) => states.push(state) },
    );
    const first = registration.lease;
    leases.delete(first);
    await until('it has re-registered', () => registration.state === 'reregistered');
    expect(states).toEqual(['registered', 'lost', 'reregistered']);
    expect(registration.lease).not.toBe(first);
    expect(granted).toHaveLength(2);
    expect(granted[1]?.instance).toEqual(granted[0]?.instance);
    expect(granted[1]).toMatchObject({ lease: '', ttlMs });
    expect(granted[1]?.requestId).not.toBe(granted[0]?.requestId);
    await until('the new lease is kept', () => renewals.some(({ lease }) => lease === registration.lease));
    await registration.close();
    expect(states.at(-1)).toBe('closed');
    expect(deregistered[0]?.lease).toBe(registration.lease);
  });

  /** Collects the process warnings about one instance. */
  function warningsAbout(id: string): string[] {
    const messages: string[] = [];
    const listener = ({ message }: Error) => message.startsWith(`prod/compute/${id}: `) && messages.push(message);
    process.on('warning', listener);
    onTestFinished(() => void process.off('warning', listener));
    return messages;
  }

  test('causes one process warning about an invalid address, even with a listener', async () => {
    const warnings = warningsAbout('url');
    const data = { ...instance, id: 'url', address: 'http://127.0.0.1' };
    const registration = await cluster.client().registry.register(data, { ttlMs, onStateChange() {} });
    leases.clear();
    await until('it has re-registered', () => registration.state === 'reregistered');
    await registration.update({ weight: 5 });
    await registration.close();
    expect(warnings).toEqual([expect.stringContaining('"http://127.0.0.1" is not a host name or an IP address')]);
  });

  test('causes a process warning when it is lost, unless the application has a logger or a listener', async () => {
    const warnings = ['default', 'logged', 'heard'].map(warningsAbout);
    const all = await Promise.all([
      cluster.client().registry.register({ ...instance, id: 'default' }, { ttlMs }),
      cluster.client({ log: { ...silentLog } }).registry.register({ ...instance, id: 'logged' }, { ttlMs }),
      cluster.client().registry.register({ ...instance, id: 'heard' }, { ttlMs, onStateChange() {} }),
    ]);
    leases.clear();
    await until('all have re-registered', () => all.every(({ state }) => state === 'reregistered'));
    expect(warnings).toEqual([expect.arrayContaining([expect.stringContaining('was lost')]), [], []]);
  });

  test('causes a process warning when no member renews it for a whole TTL', async () => {
    const warnings = warningsAbout('alone');
    await cluster.client().registry.register({ ...instance, id: 'alone' }, { ttlMs });
    for (const member of cluster.members) member.kill();
    await expect.poll(() => warnings).toContainEqual(expect.stringContaining('could not be renewed within its TTL'));
  });

  test('keeps retrying if re-registration is rejected', async () => {
    const { registry } = cluster.client();
    const registration = await registry.register(instance, { ttlMs });
    let rejections = 0;
    cluster.member(0).onUnary(registryService.register, (_request, call) => {
      rejections++;
      if (rejections < 3) call.reject('INVALID_FIELD');
      else call.respond({ lease: 'bb', ttlMs });
    });
    leases.clear();
    leases.add('bb');
    await until('it has re-registered', () => registration.state === 'reregistered');
    expect(registration.lease).toBe('bb');
  });

  test('deregisters on close, conditional on its lease, and stops its keep-alives', async () => {
    const { registry } = cluster.client();
    const registration = await registry.register(instance, { ttlMs });
    await until('it is renewed', () => renewals.length > 0);
    let ended = false;
    for (const stream of streams) stream.on('cancelled', () => (ended = true));
    await registration.close();
    await registration.close();
    expect(deregistered).toHaveLength(1);
    expect(deregistered[0]).toMatchObject({
      namespace: 'prod',
      service: 'compute',
      id: 'c1',
      lease: registration.lease,
    });
    expect(registration.state).toBe('closed');
    await until('the stream has ended', () => ended);
    await expect(registration.setStatus('DOWN')).rejects.toMatchObject({ reason: 'CANCELLED' });
  });

  test('closes without an error if it was replaced or no member responds', async () => {
    const { registry } = cluster.client();
    const [replaced, cutOff] = await Promise.all([
      registry.register(instance, { ttlMs }),
      registry.register({ ...instance, id: 'c2' }, { ttlMs }),
    ]);
    cluster.member(0).onUnary(registryService.deregister, (_request, call) => call.reject('LEASE_MISMATCH'));
    await replaced.close();
    for (const member of cluster.members) member.kill();
    await cutOff.close({ timeoutMs: 50 });
    expect(cutOff.state).toBe('closed');
    expect(cutOff.closeError).toBeInstanceOf(Error);
  });

  test('is left to expire on close with deregisterOnClose: false', async () => {
    const { registry } = cluster.client();
    const registration = await registry.register(instance, { ttlMs, deregisterOnClose: false });
    await registration.close();
    expect(deregistered).toHaveLength(0);
    expect(registration.state).toBe('closed');
  });

  test('is removed when the client is closed', async () => {
    const client = cluster.client({}, { closeMs: 60_000 });
    await client.registry.register(instance, { ttlMs });
    await client.close();
    expect(deregistered).toHaveLength(1);
  });

  test('updates its status and data on its lease, and keeps both when it re-registers', async () => {
    const statuses: number[] = [];
    for (const member of cluster.members)
      member.onUnary(registryService.setStatus, (request, call) => {
        statuses.push(request.status);
        expect(request).toMatchObject({ lease: registration.lease, operatorName: '' });
        call.respond({});
      });
    const { registry } = cluster.client();
    const registration = await registry.register(instance, { ttlMs });
    await registration.setStatus('DRAINING');
    expect(statuses).toEqual([2]);
    await registration.update({ weight: 50 });
    expect(granted[1]).toMatchObject({ lease: registration.lease, instance: { weight: 50, status: 2, port: 5000 } });
    leases.clear();
    await until('it has re-registered', () => registration.state === 'reregistered');
    expect(granted[2]).toMatchObject({ lease: '', instance: { weight: 50, status: 2, port: 5000 } });
  });

  test('closes when a newer registration takes over the instance, and does not reclaim it', async () => {
    const { registry } = cluster.client();
    const states: RegistrationState[] = [];
    let told = 0;
    const registration = await registry.register(instance, {
      ttlMs,
      onStateChange: (state) => states.push(state),
      onReplaced: () => told++,
    });
    for (const member of cluster.members)
      member.onKeepAlive(({ lease, instance }, stream) => {
        expect(instance).toEqual({ namespace: 'prod', service: 'compute', id: 'c1' });
        stream.write({ lease, ttlMs, replaced: true });
      });
    await until('it is told', () => told === 1);
    expect(registration.replaced).toBe(true);
    expect(states).toEqual(['registered', 'closed']);
    const ended = { reason: 'LEASE_MISMATCH' };
    await expect(registration.update({ weight: 5 })).rejects.toMatchObject(ended);
    await expect(registration.setStatus('DOWN')).rejects.toMatchObject(ended);
    await expect(registration.drain()).rejects.toMatchObject(ended);
    await registration.close();
    expect(granted).toHaveLength(1);
    expect(deregistered).toEqual([]);
  });

  test('closes when a request reveals a newer registration', async () => {
    const { registry } = cluster.client();
    const calls = [
      (registration: Registration) => registration.update({ weight: 5 }),
      (registration: Registration) => registration.setStatus('DOWN'),
      (registration: Registration) => registration.drain(),
    ];
    const registrations = await Promise.all(calls.map(() => registry.register(instance, { ttlMs: 60_000 })));
    for (const member of cluster.members)
      for (const method of [registryService.register, registryService.setStatus, registryService.drain])
        member.onUnary(method, (_request: object, call: { reject(reason: Reason): void }) =>
          call.reject('LEASE_MISMATCH'),
        );
    for (const [i, registration] of registrations.entries()) {
      await expect(calls[i]?.(registration)).rejects.toMatchObject({ reason: 'LEASE_MISMATCH' });
      expect([registration.replaced, registration.state]).toEqual([true, 'closed']);
    }
  });

  test.each([
    ['drain', (registration: Registration) => registration.drain()],
    ['status change', (registration: Registration) => registration.setStatus('DRAINING')],
  ])('is not replaced by its own re-registration when that overtakes a %s', async (_, request) => {
    const registration = await cluster.client().registry.register(instance, { ttlMs });
    const expired = registration.lease;
    const respond = async ({ lease }: { lease: string }, call: FakeCall<object>) => {
      if (lease !== expired) return call.respond({});
      leases.delete(expired);
      await until('it has registered again', () => registration.lease !== expired);
      call.reject('LEASE_MISMATCH');
    };
    for (const member of cluster.members) {
      member.onUnary(registryService.drain, (sent, call) => void respond(sent, call));
      member.onUnary(registryService.setStatus, (sent, call) => void respond(sent, call));
    }
    await request(registration);
    expect([registration.replaced, granted.at(-1)?.instance?.status]).toEqual([false, 2]);
  });

  test('re-registers before completing an update that finds the lease gone', async () => {
    const { registry } = cluster.client();
    const registration = await registry.register(instance, { ttlMs: 60_000 });
    leases.clear();
    await registration.update({ weight: 7 });
    expect(registration.state).toBe('reregistered');
    expect(granted.at(-1)).toMatchObject({ lease: '', instance: { weight: 7 } });
  });

  test('sends an update made during re-registration afterward, on the new lease', async () => {
    const { registry } = cluster.client();
    const registration = await registry.register(instance, { ttlMs });
    const sent: RegisterRequest[] = [];
    let respond: (() => void) | undefined;
    cluster.member(0).onUnary(registryService.register, (request, call) => {
      sent.push(request);
      respond = () => call.respond({ lease: 'dd', ttlMs });
      if (sent.length > 1) respond();
    });
    leases.clear();
    leases.add('dd');
    await until('re-registration has started', () => respond);
    const update = registration.update({ weight: 8 });
    respond?.();
    await update;
    expect(sent).toMatchObject([{ lease: '' }, { lease: 'dd', instance: { weight: 8 } }]);
    expect(registration.state).toBe('reregistered');
  });

  describe('rejected instance data', () => {
    let answerLater: boolean;
    let later: (() => void) | undefined;
    beforeEach(() => {
      answerLater = false;
      later = undefined;
      for (const member of cluster.members)
        member.onUnary(registryService.register, (request, call) => {
          granted.push(request);
          const lease = request.lease || (0xa0 + granted.length).toString(16);
          if (answerLater && request.lease === '') {
            later = () => {
              leases.add(lease);
              call.respond({ lease, ttlMs });
            };
          } else if (request.instance?.zone === 'wrong') call.reject('INVALID_FIELD');
          else if (request.lease !== '' && !leases.has(request.lease)) call.reject('LEASE_NOT_FOUND');
          else {
            leases.add(lease);
            call.respond({ lease, ttlMs: request.ttlMs || ttlMs });
          }
        });
    });

    test('is discarded, so that later updates and re-registration succeed', async () => {
      const registration = await cluster.client().registry.register(instance, { ttlMs });
      await expect(registration.update({ zone: 'wrong' })).rejects.toMatchObject({ reason: 'INVALID_FIELD' });
      expect(registration.instance).toEqual(instance);
      await registration.update({ weight: 9 });
      leases.clear();
      await until('it has re-registered', () => registration.state === 'reregistered');
      expect(granted.at(-1)).toMatchObject({ lease: '', instance: { weight: 9, zone: '' } });
    });

    test('is also rejected during re-registration, without blocking it', async () => {
      const registration = await cluster.client().registry.register(instance, { ttlMs: 60_000 });
      leases.clear();
      answerLater = true;
      const good = registration.update({ weight: 9 });
      await until('re-registration has started', () => later);
      const bad = registration.update({ zone: 'wrong' });
      answerLater = false;
      later?.();
      await expect(bad).rejects.toMatchObject({ reason: 'INVALID_FIELD' });
      await good;
      expect(registration.state).toBe('reregistered');
      expect(registration.instance).toEqual({ ...instance, weight: 9 });
      await registration.update({ weight: 10 });
      expect(granted.at(-1)).toMatchObject({ lease: registration.lease, instance: { weight: 10, zone: '' } });
    });
  });

  test('closed during re-registration deregisters the new lease', async () => {
    const { registry } = cluster.client();
    const registration = await registry.register(instance, { ttlMs });
    let respond: (() => void) | undefined;
    cluster.member(0).onUnary(registryService.register, (_request, call) => {
      respond = () => call.respond({ lease: 'cc', ttlMs });
    });
    leases.clear();
    await until('re-registration has started', () => respond);
    const closing = registration.close();
    respond?.();
    await closing;
    expect(deregistered.map(({ lease }) => lease)).toEqual(['cc']);
    expect(registration.closeError).toBeUndefined();
  });

  test('closed during a re-registration that hangs does not count as deregistered', async () => {
    const registration = await cluster.client().registry.register(instance, { ttlMs, onStateChange() {} });
    for (const member of cluster.members) member.onUnary(registryService.register, () => {});
    leases.clear();
    await until('it is lost', () => registration.state === 'lost');
    await registration.close({ timeoutMs: 50 });
    expect(deregistered).toEqual([]);
    expect(registration.closeError).toMatchObject({ reason: 'DEADLINE_EXCEEDED' });
  });

  test('survives a listener that throws', async () => {
    const { registry } = cluster.client();
    const registration = await registry.register(instance, {
      ttlMs,
      onStateChange: () => {
        throw new Error('of the listener');
      },
    });
    leases.clear();
    await until('it has re-registered', () => registration.state === 'reregistered');
  });
});
