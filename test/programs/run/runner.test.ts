/** Shutdown races in `quorate run`. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { platform } from '../../../src/base/system/platform.js';
import { runRegistered } from '../../../src/programs/run/runner.js';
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
function begin(port = instance.port) {
  const ended = new AbortController();
  const hurried = new AbortController();
  let exit = (_code: number) => {};
  const exited = new Promise<number>((resolve) => {
    exit = resolve;
  });
  const program = { exited, running: true, stop: () => Promise.resolve() };
  const said: string[] = [];
  const done = runRegistered(
    program,
    { ended: ended.signal, forced: hurried.signal, terminationSignal: 'SIGTERM', handOver: () => exit(3) },
    {
      client: cluster.client(),
      instance: { ...instance, port },
      startChecks: [],
      ttlMs: 10_000,
      startupTimeoutMs: undefined,
      drainMs: 1_000,
      report: (event) => said.push(event),
    },
  );
  return { done, said, end: () => ended.abort(), hurry: () => hurried.abort() };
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
  const { done, said, end } = begin(server.port);
  await until('it has registered', () => said.includes('registered'));
  end();
  await done;
  expect(server.isAccepting()).toBe(true);
  expect(said).toEqual(['registered', 'draining', 'drained', 'deregistered']);
});
