/**
 * Builds the xDS clients of other languages, and runs clients.verify.ts with them.
 *
 *   npm run verify -- xds [go] [java] [python] [node] [-t PATTERN]
 *
 * The tests run in their own network and mount namespaces. There, /etc/hosts can give all members one name, and no
 * client can reach another host.
 */
import { once } from 'node:events';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { launch } from '../../../compat/processes.js';
import { languagesNamed } from './languages.js';

const here = (file: string) => path.join(import.meta.dirname, file);

try {
  const { values, positionals } = parseArgs({
    options: { tests: { type: 'string', short: 't', default: '' } },
    allowPositionals: true,
  });
  for (const language of languagesNamed(positionals)) {
    console.log(`building the ${language.name} client`);
    await language.build();
  }
  const setup = 'ip link set lo up && mount --bind "$0" /etc/hosts && exec "$@"';
  const isolated = ['unshare', '--map-root-user', '--net', '--mount', 'sh', '-c', setup, here('hosts')];
  const config = ['--config', 'tools/verify/vitest.config.ts', '--project', 'xds-*', '--hideSkippedTests'];
  const vitest = ['node_modules/vitest/vitest.mjs', 'run', ...config, '-t', values.tests];
  const tests = launch([...isolated, process.execPath, ...vitest], {
    stdio: 'inherit',
    env: { ...process.env, XDS_CLIENTS: positionals.join(' ') },
  });
  process.on('SIGTERM', () => tests.kill());
  const [code] = await once(tests, 'exit');
  process.exitCode = code ?? 1;
} catch (error) {
  console.error(`error: ${error instanceof Error ? error.message : error}`);
  process.exitCode = 1;
}
