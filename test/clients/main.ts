/**
 * Installs the Python, Go or Java library, and runs its guide's program.
 *
 *   npm run example -- python|go|java [--secure]     --secure: with TLS and authentication
 *   npm run verify -- languages [NAME...]            lints, runs without and with --secure, and runs the contract with the
 *                                                    guide's gRPC interceptor; by default, all languages
 */
import { parseArgs } from 'node:util';
import { errorMessage } from '../../src/base/thrown.js';
import { removeDirectory, temporaryDirectory } from '../../src/testing/cleanup.js';
import { runScenario } from './example.js';
import { type Language, languages, runContract } from './languages.js';

const interrupted = new AbortController();
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, () => interrupted.abort());
const { signal } = interrupted;

/** Prefixes a job's output and its error with a title, because jobs run concurrently. */
function titled<T>(title: string, job: (report: (line: string) => void) => Promise<T>): Promise<T> {
  return job((line) => console.log(`  ok  ${title}: ${line}`)).catch((error) => {
    throw new Error(`${title}: ${errorMessage(error)}`);
  });
}

/** Lets every job end and clean up, also after another has failed. */
async function allOf<T>(jobs: readonly Promise<T>[]): Promise<T[]> {
  const failures = (await Promise.allSettled(jobs)).flatMap((job) => (job.status === 'rejected' ? [job.reason] : []));
  if (failures.length > 0) throw new Error(failures.map(errorMessage).join('\n'));
  return Promise.all(jobs);
}

const directory = temporaryDirectory();
try {
  const { values, positionals } = parseArgs({
    options: {
      secure: { type: 'boolean', default: false },
      both: { type: 'boolean', default: false },
      grpc: { type: 'boolean', default: false },
      lint: { type: 'boolean', default: false },
    },
    allowPositionals: true,
  });
  const unknown = positionals.find((name) => !Object.hasOwn(languages, name));
  if (unknown !== undefined) throw new Error(`unknown language "${unknown}"; use ${Object.keys(languages).join(', ')}`);
  const chosen = Object.entries<Language>(languages).filter(
    ([name]) => positionals.length === 0 || positionals.includes(name),
  );
  // Builds keep the CPU busy, so they all end before the scenarios start. Those mostly wait, and run side by side.
  const installed = await allOf(
    chosen.map(([name, { lint, install, exitCode }]) =>
      titled(name, async (report) => {
        if (values.lint && lint) await lint(directory).then(() => report('the library passes its linters'));
        return { name, exitCode, launch: await install(directory) };
      }),
    ),
  );
  const scenarios = installed.map(async ({ name, launch, exitCode }) => {
    for (const secure of values.both ? [false, true] : [values.secure === true])
      await titled(secure ? `${name} with TLS and authentication` : name, (report) =>
        runScenario(launch, exitCode, { secure, signal, report }),
      );
  });
  await allOf(scenarios);
  for (const { name } of values.grpc ? installed : [])
    await titled(name, (report) =>
      runContract([`^${name}`, 'gRPC counts']).then(() => report('gRPC calls are counted')),
    );
} catch (error) {
  if (!signal.aborted) console.error(`error: ${errorMessage(error)}`);
  process.exitCode = 1;
} finally {
  await removeDirectory(directory);
}
