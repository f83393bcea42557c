/** The shutdown of `quorate run`: its races, and what it reports. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { platform } from '../../../src/base/system/platform.js';
import { type RunOptions, runRegistered } from '../../../src/programs/run/runner.js';
import { type DeregisterRequest, registryService } from '../../../src/wire/proto/gen/quorate.js';
import { FakeCluster } from '../../client/fake-server.js';
import { startBusyServer } from '../../support/busy-server.js';
import { until } from '../../support/until.js';

const instance = { namespace: 'prod', service: 'web', id: 'w1', address: '127.0.0.1', port: 5000 };

let cluster: FakeCluster;
beforeEach(async () => {
  cluster = await FakeCluster.start(1);
});
afterEach(() => cluster.stop());

/** Starts a run with a fake program that exits on request. */
function begin(overrides: Partial<RunOptions> = {}) {
  const ended = new AbortController();
  const hurried = new AbortController();
  let exit = (_code: number) => {};
  const exited = new Promise<number>((resolve) => {
    exit = resolve;
  });
  const program = { exited, running: true, stop: () => Promise.resolve() };
  const said: string[] = [];
  const lines: string[] = [];
  const done = runRegistered(
    program,
    { ended: ended.signal, forced: hurried.signal, terminationSignal: 'SIGTERM', handOver: () => exit(3) },
    {
      client: cluster.client(),
      instance,
      startChecks: [],
      ttlMs: 10_000,
      startupTimeoutMs: undefined,
      drainMs: 1_000,
      report: (event, message) => {
        said.push(event);
        lines.push(`${event}: ${message}`);
      },
      ...overrides,
    },
  );
  return { done, said, lines, exit, end: () => ended.abort(), hurry: () => hurried.abort() };
}

it('a registration in flight at shutdown is deregistered', async () => {
  const deregistered: DeregisterRequest[] = [];
  let respond: (() => void) | undefined;
  const [member] = cluster.members;
  member?.onUnary(registryService.register, (_request, call) => {
    respond = () => call.respond({ lease: 'aa', ttlMs: 10_000 });
  });
  member?.onUnary(registryService.drain, (_request, call) => call.respond({}));
  member?.onUnary(registryService.deregister, (request, call) => {
    deregistered.push(request);
    call.respond({});
  });
  const { done, said, end } = begin();
  await until('it registers', () => respond);
  end();
  respond?.();
  expect(await done).toBe(3);
  expect(deregistered).toMatchObject([{ id: 'w1', lease: 'aa' }]);
  expect(said).toEqual(['registered', 'draining', 'drained', 'deregistered']);
});

it('waits only briefly for an unresponsive cluster, and not at all on a forced shutdown', async () => {
  let asked = 0;
  cluster.member(0).onUnary(registryService.register, () => asked++);
  const patient = begin();
  const hurried = begin();
  await until('both register', () => asked === 2);
  patient.end();
  hurried.end();
  hurried.hurry();
  let first = '';
  void hurried.done.then(() => (first ||= 'hurried'));
  void patient.done.then(() => (first ||= 'patient'));
  expect(await patient.done).toBe(3);
  expect(await hurried.done).toBe(3);
  expect(first).toBe('hurried');
});

it.runIf(platform.hasProcFs)('stops the program only once it has accepted its queued connections', async () => {
  const server = await startBusyServer(2);
  const member = cluster.member(0);
  member.onUnary(registryService.register, (_request, call) => call.respond({ lease: 'aa', ttlMs: 10_000 }));
  member.onUnary(registryService.deregister, (_request, call) => call.respond({}));
  member.onUnary(registryService.drain, (_request, call) => {
    call.respond({});
    server.release();
  });
  const { done, said, end } = begin({ instance: { ...instance, port: server.port } });
  await until('it has registered', () => said.includes('registered'));
  end();
  await done;
  expect(server.isAccepting()).toBe(true);
  expect(said).toEqual(['registered', 'draining', 'drained', 'deregistered']);
});

describe('the report of a shutdown', () => {
  const replaced = 'replaced: replaced by a newer registration with the same ID';

  beforeEach(() => {
    const member = cluster.member(0);
    member.onUnary(registryService.register, (_request, call) => call.respond({ lease: 'aa', ttlMs: 10_000 }));
    member.onUnary(registryService.drain, (_request, call) => call.respond({}));
    member.onUnary(registryService.deregister, (_request, call) => call.respond({}));
  });

  /** Returns what a run reports after its registration, without the start of the drain. */
  async function stopped(overrides?: Partial<RunOptions>, crashes = false): Promise<string[]> {
    const { done, lines, exit, end } = begin(overrides);
    await until('it has registered', () => lines.length > 0);
    if (crashes) exit(1);
    else end();
    await done;
    return lines.slice(crashes ? 1 : 2);
  }

  it.each([
    ['PERMISSION_DENIED', /^trouble: deregistration failed, so the instance may stay until its lease expires: ./],
    ['LEASE_MISMATCH', /^trouble: not deregistered: a newer registration with the same ID has replaced/],
    ['INSTANCE_NOT_FOUND', /^deregistered: deregistered$/],
  ])('follows a deregistration that ends with %s', async (reason, line) => {
    cluster.member(0).onUnary(registryService.deregister, (_request, call) => call.reject(reason));
    expect(await stopped()).toEqual([expect.stringMatching(/^drained: /), expect.stringMatching(line)]);
  });

  it('does not say that the program keeps running if the drain finds the instance replaced', async () => {
    cluster.member(0).onUnary(registryService.drain, (_request, call) => call.reject('LEASE_MISMATCH'));
    expect(await stopped()).toEqual([replaced, expect.stringMatching(/^trouble: not drained: /)]);
  });

  it('claims no deregistration if the report of a crash finds the instance replaced', async () => {
    cluster.member(0).onUnary(registryService.setStatus, (_request, call) => call.reject('LEASE_MISMATCH'));
    expect(await stopped({}, true)).toEqual([replaced]);
  });

  it('does not blame consumers that have acknowledged the drain', async () => {
    const drained = { subscribers: 1, acknowledged: 1, remainingMs: 4_000 };
    cluster.member(0).onUnary(registryService.drain, (_request, call) => call.respond(drained));
    expect(await stopped()).toContain('trouble: not drained within 1s: consumers may use cached lists for another 4s');
  });

  it('counts the extension of a drain', async () => {
    const drained = { subscribers: 1, acknowledged: 0, missing: ['stuck'] };
    const remaining = [10_000, 0];
    cluster
      .member(0)
      .onUnary(registryService.drain, (_request, call) => call.respond({ ...drained, remainingMs: remaining.shift() }));
    expect(await stopped({ drainMs: undefined })).toContain(
      'trouble: not drained within 30s: no acknowledgment from stuck',
    );
  });
});
