/** `quorate lock`, with real programs. */
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { isRunning } from '../../src/base/system/process-tree.js';
import { TestCluster } from '../support/cluster.js';
import { quorate, start } from '../support/command.js';
import { until } from '../support/until.js';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.start({ members: 1 });
});
afterAll(() => cluster?.stop());

const node = (code: string) => ['--', process.execPath, '-e', code];
/** Prints its process ID once it handles SIGTERM. */
const server = (onTerm: string) =>
  node(
    `process.on('SIGTERM', () => { console.log('TERM'); ${onTerm} }); console.log(process.pid); setInterval(() => {}, 1e3)`,
  );

function running(...line: string[]) {
  const command = start(cluster, 'lock', ...line);
  onTestFinished(() => {
    const pid = Number.parseInt(command.output, 10);
    if (pid && isRunning(pid)) process.kill(pid, 'SIGKILL');
    command.signal('SIGKILL');
  });
  return command;
}

const expectFree = async (name: string) => (await cluster.client().lock(name, { timeoutMs: 0 })).release();

it('waits its turn, passes the token and the exit code, and releases the lock', async () => {
  const held = await cluster.client().lock('turn');
  const program = node('console.log(process.env.QUORATE_LOCK_TOKEN); process.exitCode = 9');
  expect(await quorate(cluster, 'lock', 'turn', '--no-wait', ...program)).toMatchObject({ code: 4, output: '' });
  const [patient, interrupted] = [running('turn', ...program), running('turn', ...program)];
  await until('both wait', () =>
    [patient, interrupted].every(({ errors }) => errors.includes('waiting for lock turn')),
  );
  interrupted.signal('SIGINT');
  expect(await interrupted.ended()).toMatchObject({ code: 130, output: '' });
  expect(patient.output).toBe('');
  await held.release();
  const { code, output } = await patient.ended();
  expect(code).toBe(9);
  expect(Number(output)).toBeGreaterThan(held.token);
  await expectFree('turn');
});

it('releases the lock if the program cannot start', async () => {
  expect(await quorate(cluster, 'lock', 'missing', '--', './missing')).toMatchObject({ code: 127 });
  await expectFree('missing');
});

it('forwards SIGTERM, and holds the lock while the program shuts down', async () => {
  const command = running('slow', ...server("process.on('SIGUSR2', () => process.exit(0)); console.log('ready')"));
  await until('the program runs', () => command.output !== '');
  command.signal('SIGTERM');
  await until('it shuts down', () => command.output.includes('ready'));
  await expect(expectFree('slow')).rejects.toMatchObject({ metadata: { held: 'true' } });
  command.signal('SIGUSR2');
  expect((await command.ended()).code).toBe(0);
  await expectFree('slow');
});

it.each([
  ['exits with 0', 'process.exit(0)', '1h'],
  ['ignores SIGTERM', '', '6s'],
])('stops a program that %s when the lock is lost, and fails', async (_, onTerm, ttl) => {
  const command = running(`lost-${ttl}`, '--ttl', ttl, ...server(onTerm));
  await until('the program runs', () => command.output !== '');
  expect((await quorate(cluster, 'kv', 'rm', '--prefix', `lost-${ttl}/`, '--yes')).code).toBe(0);
  const { code, output, errors } = await command.ended();
  expect([code, output.includes('TERM'), isRunning(Number.parseInt(output, 10))]).toEqual([1, true, false]);
  expect(errors).toContain('(LOCK_LOST)');
});

it('takes the program and its children along when it is killed', async () => {
  const command = running('killed', '--', 'sh', '-c', 'trap "echo signaled" USR2; sleep 600 & echo $!; wait; wait');
  await until('the program runs', () => command.output !== '');
  // The program can print before the command has finished starting it. A forwarded signal shows that it has.
  command.signal('SIGUSR2');
  await until('the command forwards signals', () => command.output.includes('signaled'));
  command.signal('SIGKILL');
  await until('its child has ended', () => !isRunning(Number.parseInt(command.output, 10)));
});

it.each(['1ms', '2d'])('rejects --ttl %s as a usage error that gives the range', async (ttl) => {
  const { code, errors } = await quorate(cluster, 'lock', 'range', '--ttl', ttl, ...node(''));
  expect(errors).toMatch(/--ttl.* from 1s to 1d/);
  expect(code).toBe(2);
});
