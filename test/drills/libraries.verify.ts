/** Both drills with the unmodified programs of the Python, Go and Java guides. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { removeDirectory, temporaryDirectory } from '../../src/testing/cleanup.js';
import { freePort } from '../../src/testing/index.js';
import { Greeter } from '../clients/greeter.js';
import { type Launch, languages } from '../clients/languages.js';
import type { Consumer } from './discovery/consumers.js';
import { runDiscoveryDrill } from './discovery/run.js';
import { runReleaseDrill } from './releases/run.js';

const directory = temporaryDirectory();
let installed: [string, Launch][];

beforeAll(async () => {
  installed = await Promise.all(
    Object.entries(languages).map(async ([name, { install }]) => [name, await install(directory)]),
  );
}, 900_000);
afterAll(() => removeDirectory(directory));

function callerOf([name, launch]: [string, Launch]): Consumer {
  return {
    name,
    namespace: name,
    program: 'proxied',
    async prepare(site, { user }) {
      const service = `${name}/greeter`;
      await site.admin.auth.grant(user, [`config read ${service}.json`, `service register ${service}`]);
      await site.admin.config.put(`${service}.json`, { message: 'Hello' });
      const own = await site.admin.auth.createToken('greeter', { user });
      const env = {
        QUORATE_ENDPOINTS: site.cluster.endpoints.join(),
        QUORATE_TOKEN: own.secret,
        QUORATE_SERVICE: service,
      };
      const greeter = new Greeter(launch, await freePort(), directory, env);
      site.adopt(greeter.child, greeter.log);
      await site.until(`${name} has started`, async () => (await greeter.get()) !== undefined);
      return { proxy: `127.0.0.1:${greeter.port}`, callPath: `/call/${name}/` };
    },
  };
}

it('planned changes fail no request, and failures end soon after a crash', async () => {
  expect(await runDiscoveryDrill(installed.map(callerOf), 3)).toEqual([]);
});

it('no bad value gets past its canary, and every good one is promoted', async () => {
  const notApplicable = { DOWN: 'The library reports no status of its own.' };
  const rows = installed.map(
    ([name, { command }]) => ({ name, reads: 'guide', registers: 'guide', command, notApplicable }) as const,
  );
  expect(await runReleaseDrill(rows)).toEqual([]);
});
