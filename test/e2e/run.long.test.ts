/** `quorate run` registers a program in any language as a service instance. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { RegistryEvent } from '../../src/client/index.js';
import { TestCluster } from '../support/cluster.js';
import { quorate, type RunningCommand, start } from '../support/command.js';
import { freePort, freePorts } from '../support/ports.js';
import { until } from '../support/until.js';

/** The test program. It becomes ready on SIGUSR2 and prints when it receives SIGTERM. */
const program = `
import { createServer } from 'node:http';
let ready = false;
process.on('SIGUSR2', () => { ready = true; });
process.on('SIGHUP', () => console.log('hang-up'));
process.on('SIGTERM', () => { console.log('told to stop at', Date.now()); setTimeout(() => process.exit(7), 50); });
createServer((_, response) => response.writeHead(ready ? 200 : 503).end()).listen(process.env.PORT, '127.0.0.1');
console.log('is', process.env.QUORATE_INSTANCE, 'of', process.env.QUORATE_ENDPOINTS, process.env.QUORATE_CONSUMER);
`;

let cluster: TestCluster;
let directory: string;
const runs: RunningCommand[] = [];
beforeAll(async () => {
  directory = await mkdtemp(path.join(tmpdir(), 'quorate-run-'));
  await writeFile(path.join(directory, 'program.mjs'), program);
  cluster = await TestCluster.start({ members: 1 });
});
afterAll(async () => {
  for (const run of runs) run.signal('SIGKILL');
  await cluster?.stop();
  await rm(directory, { recursive: true, force: true });
});

function running(of: TestCluster, service: string, ...line: string[]): RunningCommand {
  const run = start(of, 'run', '--service', service, ...line);
  runs.push(run);
  return run;
}

const node = () => ['--', process.execPath, path.join(directory, 'program.mjs')];

/** Records the statuses of an instance as a watcher sees them. */
function seen(service: string) {
  const states: { readonly status: string }[] = [];
  const watch = cluster.client().registry.watch({ namespace: 'default', services: [service] });
  const take = (event: RegistryEvent) => {
    const instances = event.kind === 'snapshot' ? event.items : event.kind === 'changes' ? event.updated : [];
    for (const { status } of instances) states.push({ status });
    if (event.kind === 'changes' && event.removed.length > 0) states.push({ status: 'gone' });
  };
  const followed = (async () => {
    for await (const event of watch) take(event);
  })();
  return {
    states,
    end: () => {
      watch.close();
      return followed;
    },
  };
}

function alive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

describe('quorate run', () => {
  it('registers the program once its check passes, and drains and deregisters it before signaling it', async () => {
    const { states, end } = seen('web');
    const [port] = await freePorts(1);
    const run = running(cluster, 'web', '--port', String(port), '--check', 'http/ready', '--zone', 'z1', ...node());
    await until('the program runs', () => run.output.includes('is default/web/'));
    expect(run.output).toContain(`is default/web/127.0.0.1-${port} of ${cluster.endpoints.join()}`);
    expect(run.output).toContain(`{"service":"default/web","instance":"127.0.0.1-${port}"`);
    await until('it waits for the check', () =>
      /not registered yet: http check .*: returned HTTP 503/.test(run.errors),
    );
    expect(states).toEqual([]);
    run.signal('SIGHUP');
    await until('other signals are passed on', () => run.output.includes('hang-up'));
    run.signal('SIGUSR2');
    await until('it is registered', () => states.length > 0);
    const [instance] = await cluster.client().registry.listInstances('default', 'web');
    expect(instance).toMatchObject({ status: 'UP', zone: 'z1', port, address: '127.0.0.1' });
    expect(instance?.checks).toMatchObject([{ kind: 'http', path: '/ready' }]);
    const consumer = cluster.client().registry.view('default', 'web');
    await consumer.ready();
    // The drain waits only for this consumer, so the watcher above may see it later.
    let drainedAt = Number.POSITIVE_INFINITY;
    consumer.onChange(() => {
      drainedAt = Math.min(drainedAt, Date.now());
    });
    run.signal('SIGTERM');
    const { code, output, errors } = await run.ended();
    expect(code).toBe(7);
    expect(errors).toContain(': drained: the only consumer acknowledged the drain\n');
    consumer.close();
    await until('it is gone', () => states.at(-1)?.status === 'gone');
    await end();
    expect([...new Set(states.map(({ status }) => status))]).toEqual(['UP', 'DRAINING', 'gone']);
    const told = Number(/told to stop at (\d+)/.exec(output)?.[1]);
    expect(drainedAt).toBeLessThanOrEqual(told);
  });

  it("exits with the program's exit code and deregisters it immediately", async () => {
    const [port] = await freePorts(1);
    const run = running(cluster, 'short', '--port', String(port), '--ttl', '1h', ...node());
    const { registry } = cluster.client();
    await until('it is registered', async () => (await registry.listInstances('default', 'short')).length > 0);
    run.signal('SIGQUIT');
    // 128 + 3, the shell convention for termination by SIGQUIT.
    expect((await run.ended()).code).toBe(131);
    expect(await registry.listInstances('default', 'short')).toEqual([]);
    expect(await quorate(cluster, 'run', '--service', 's', '--port', '1', '--', 'sh', '-c', 'exit 3')).toMatchObject({
      code: 3,
      errors: '',
    });
  });

  it('forwards every signal after the stop signal, and the one that skips the drain only once', async () => {
    const [port] = await freePorts(1);
    const stubborn = `
      let terms = 0;
      process.on('SIGTERM', () => { terms++; console.log('told', terms); if (terms === 3) process.exit(9); });
      require('node:http').createServer((_, answer) => answer.end()).listen(process.env.PORT, '127.0.0.1');`;
    const line = ['--drain-wait', '1m', '--', process.execPath, '-e', stubborn];
    const run = running(cluster, 'stubborn', '--port', String(port), ...line);
    await until('it is registered', () => run.errors.includes(': registered at '));
    // This subscriber never acknowledges, so the drain waits.
    const stuck = cluster
      .client()
      .registry.watch({ namespace: 'default', services: ['stubborn'], subscriber: 'stuck' });
    await stuck.next();
    run.signal('SIGTERM');
    await until('it drains', () => run.errors.includes(': draining'));
    run.signal('SIGTERM');
    await until('the program is signaled', () => run.output.includes('told 1'));
    await until('it is deregistered', () => run.errors.includes(': deregistered'));
    expect(run.output).not.toContain('told 2');
    run.signal('SIGTERM');
    await until('the program is signaled again', () => run.output.includes('told 2'));
    run.signal('SIGTERM');
    expect((await run.ended()).code).toBe(9);
    stuck.close();
  });

  it("leaves none of the program's child processes running", async () => {
    const run = running(cluster, 'shell', '--port', '1', '--', 'sh', '-c', 'sleep 300 & echo started $!; wait');
    const pid = await until('it runs', () => /started (\d+)/.exec(run.output)?.[1]);
    run.signal('SIGTERM');
    expect((await run.ended()).code).toBe(143);
    await until('what it has started is gone', () => !alive(Number(pid)));
  });

  it.each(['SIGTERM', 'SIGQUIT'] as const)('drains on %s, and then sends the --stop-signal', async (signal) => {
    const code =
      "process.on('SIGQUIT', () => process.exit(5)); net.createServer().listen(process.env.PORT, '127.0.0.1')";
    const run = running(
      cluster,
      'quits',
      '--port',
      'auto',
      '--stop-signal',
      'quit',
      '--',
      process.execPath,
      '-e',
      code,
    );
    await until('it is registered', () => run.errors.includes(': registered'));
    run.signal(signal);
    expect((await run.ended()).code).toBe(5);
    expect(run.errors).toContain(': drained');
  });

  it('rejects a --stop-signal that a program cannot handle', async () => {
    const run = running(cluster, 'quits', '--port', '1', '--stop-signal', '9', '--', 'true');
    expect((await run.ended()).code).toBe(2);
    expect(run.errors).toContain('such as QUIT');
  });

  it('gives the child processes --stop-timeout to finish their requests', async () => {
    const child = (onTerm: string) =>
      `process.on('SIGTERM', () => ${onTerm}); console.log('pid', process.pid); setInterval(() => {}, 1000)`;
    const stopped = async (service: string, timeout: string, onTerm: string) => {
      const shell = ['sh', '-c', '"$0" -e "$1" & wait', process.execPath, child(onTerm)];
      const run = running(cluster, service, '--port', '1', '--stop-timeout', timeout, '--', ...shell);
      const pid = Number(await until('the child runs', () => /pid (\d+)/.exec(run.output)?.[1]));
      run.signal('SIGTERM');
      const { output } = await run.ended();
      await until('the child is gone', () => !alive(pid));
      return output.includes('finished');
    };
    const finishesLater = "setTimeout(() => { console.log('finished'); process.exit(); }, 2000)";
    const results = [stopped('patient', '1m', finishesLater), stopped('hasty', '100ms', finishesLater)];
    expect(await Promise.all(results)).toEqual([true, false]);
  });

  it('warns if the program was signaled too, and exited before it was drained', async () => {
    await cluster.client().registry.putService('default', 'early', { minDrainMs: 60_000 });
    const idle = "console.log('pid', process.pid); net.createServer().listen(process.env.PORT, '127.0.0.1')";
    const run = running(cluster, 'early', '--port', String(await freePort()), '--', process.execPath, '-e', idle);
    const pid = Number(await until('the program runs', () => /pid (\d+)/.exec(run.output)?.[1]));
    const has = (wanted: string) => async () =>
      (await cluster.client().registry.listInstances('default', 'early')).some(({ status }) => status === wanted);
    await until('it is registered', has('UP'));
    run.signal('SIGTERM');
    await until('it is draining', has('DRAINING'));
    process.kill(pid, 'SIGTERM');
    expect((await run.ended()).errors).toContain('KillMode=mixed');
  });

  it('starts the program while the cluster is unreachable, and registers it later', async () => {
    const late = await TestCluster.prepare({ members: 1 });
    try {
      const run = running(late, 'prod/late', '--port', 'auto', '--timeout', '500ms', '--json', ...node());
      await until('it reports the cause', () => run.errors.includes('"event":"trouble"'));
      expect(run.output).toContain('is prod/late/');
      late.boot('n1');
      await until('it is registered', () => run.errors.includes('"event":"registered"'), 30_000);
      expect(await late.client().registry.listInstances('prod', 'late')).toHaveLength(1);
      run.signal('SIGINT');
      expect((await run.ended()).code).toBe(130);
    } finally {
      await late.stop();
    }
  });

  it.each([
    [['--service', 's', '--port', '1', '--', '/no/such/program'], 127, 'error: program not found: /no/such/program\n'],
    [['--service', 's', '--port', '1', '--', import.meta.filename], 126, / is not executable\n$/],
    [
      ['--service', 's', '--port', '1', '--startup-timeout', '300ms', '--', 'sleep', '60'],
      1,
      /^error: the program was not ready after 300ms and was stopped: tcp check on port 1 of 127\.0\.0\.1: connection refused\n$/,
    ],
    [['--service', 's', '--port', '0', '--', 'sleep', '60'], 2, /port/],
  ])('%j exits with %d', async (line, code, errors) => {
    const ran = await quorate(cluster, 'run', ...line);
    expect(ran).toMatchObject({ code, output: '' });
    if (typeof errors === 'string') expect(ran.errors).toBe(errors);
    else expect(ran.errors).toMatch(errors);
  });
});
