/** `npm run example -- nacos`: a bad canary reaches one of four Spring processes, and is rolled back. */
import assert from 'node:assert/strict';
import { until } from 'quorate/testing';
import { Deployment } from '../../test/protocols/nacos/clients/deployment.js';
import { spring } from '../../test/protocols/nacos/clients/toolchains.js';
import { quorate } from '../../test/support/command.js';
import { missingJava } from '../../test/support/java.js';
import { Greeter } from './greeter.js';

const document = 'default/greeter.properties';
const service = 'default/greeter';

if (missingJava) {
  console.error('error: mvn is not on the PATH; install Java 17 and Maven, for example with: apt install maven');
  process.exit(1);
}
console.log('building the application');
await spring.build();

const interrupted = new Promise<never>((_resolve, reject) => {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => reject(new Error('interrupted')));
});
interrupted.catch(() => {});
const deployment = await Deployment.start();
const { config, registry } = deployment.root;
const greeters: Greeter[] = [];
const greetings = () => Promise.all(greeters.map((greeter) => greeter.get('hello')));

/** Runs and prints a command. */
async function show(...words: string[]): Promise<void> {
  console.log(`\n$ quorate ${words.map((word) => (word.includes(' ') ? `'${word}'` : word)).join(' ')}`);
  const { code, output, errors } = await quorate(deployment.cluster, ...words);
  console.log(`${output}${errors}`.trimEnd());
  assert.equal(code, 0, 'the command failed');
}

/** Waits until the number of failing greeters is as given, and prints every greeter's response. */
async function showGreetings(failing: number): Promise<void> {
  const responses = await until(
    `${failing} greeters fail`,
    async () => {
      const all = await greetings();
      return all.filter((response) => !response.startsWith('hello')).length === failing && all;
    },
    60_000,
    100,
  );
  console.log(`\n${greeters.map(({ name }, index) => `${name}: ${responses[index]}`).join('\n')}`);
}

async function allPass(): Promise<boolean> {
  const instances = await registry.listInstances('default', 'greeter');
  const { current } = await config.consumers(document);
  return current === 4 && instances.filter(({ health }) => health === 'PASSING').length === 4;
}

async function demonstrate(): Promise<void> {
  await show('config', 'put', document, 'greeting.format=hello from port %d');
  await show('service', 'set', service, '--check', 'http/health', '--check-interval', '1s');
  console.log('\nstarting four Spring processes');
  for (const number of [1, 2, 3, 4]) greeters.push(await Greeter.start(deployment, `greeter-${number}`));
  await until('four greeters are healthy and follow the document', allPass, 60_000, 200);
  await showGreetings(0);

  // %q is valid in a properties file, so only the application can tell that this version is broken.
  await show(
    'config',
    'release',
    document,
    'greeting.format=hello from port %q',
    '--to',
    '1',
    '--to',
    '50%',
    '--for',
    '1m',
  );
  await showGreetings(1);
  await show('config', 'consumers', document);

  console.log('\nwaiting for the canary analysis');
  const { value: release } = await config.releases.list('default').next();
  assert(release, 'the release is not listed');
  const { state } = await config.releases.ended(release, { signal: AbortSignal.timeout(120_000) });
  assert.equal(state, 'TAKEN_BACK', 'the bad release was not rolled back');
  await show('config', 'history', document);
  await until('the canary has recovered', allPass, 60_000, 200);
  await showGreetings(0);
}

try {
  await Promise.race([demonstrate(), interrupted]);
} catch (error) {
  console.error(`error: ${error instanceof Error ? error.message : error}`);
  process.exitCode = 1;
}
await deployment.stop();
process.exit();
