/** Behavior of the Java library in real servers that the drill's table does not show. */
import { existsSync, readdirSync, readFileSync, rmSync, utimesSync } from 'node:fs';
import { get } from 'node:http';
import path from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { present } from '../../../src/base/assert.js';
import { until } from '../../../src/testing/index.js';
import { MemberProxy } from '../../clients/contract/proxy.js';
import { TestCluster } from '../../support/cluster.js';
import { freePort } from '../../support/ports.js';
import { deployForTest } from './deployment.js';
import type { Recipe } from './recipe.js';
import { javaRecipes } from './recipes/java.js';

let cluster: TestCluster;
let recipes: Recipe[];
let deployed = 0;
beforeAll(async () => {
  cluster = await TestCluster.start({ members: 1 });
  recipes = javaRecipes(cluster.directory);
}, 60_000);
afterAll(() => cluster?.stop());

function deploy(name: string, variables: Record<string, string> = {}) {
  const recipe = present(
    recipes.find((each) => each.name === name),
    name,
  );
  return deployForTest(cluster, { ...recipe, env: { ...recipe.env, ...variables } }, `app-${deployed++}`);
}

it("the built-in server's responses do not wait for a delayed ACK", async () => {
  const { deployment, place } = await deploy('JDK server, process 1');
  let delayed = 0;
  for (let sent = 0; sent < 100; sent++) {
    const startMs = performance.now();
    await deployment.get(place, '');
    if (performance.now() - startMs >= 40) delayed++;
  }
  expect(delayed).toBeLessThan(50);
});

it.each(['GlassFish', 'Jetty'])(
  'in %s, an exception is an error, and a caller that leaves a stream is not',
  async (name) => {
    const member = await MemberProxy.start('http', await freePort(), present(cluster.endpoints[0], 'a member'), []);
    onTestFinished(() => member.close());
    const { deployment, place } = await deploy(name, { QUORATE_ENDPOINTS: member.endpoint });
    await new Promise((resolve) =>
      get(`http://127.0.0.1:${place.port}/stream`, (response) => resolve(response.destroy())),
    );
    for (let n = 0; n < 2; n++) await expect(deployment.get(place, 'do/error')).rejects.toThrow();
    await until('the errors are reported', () => member.counts.errors >= 2, 60_000, 200);
    // Both instances report twice more.
    const polls = member.requests.length;
    await until(
      'the stream is reported',
      () => member.requests.filter(({ path }, at) => at >= polls && path.endsWith('/poll')).length >= 4,
      60_000,
      200,
    );
    expect(member.counts.errors).toBe(2);
    expect(member.counts.calls).toBeGreaterThan(20);
  },
);

it('Tomcat keeps serving while a reload drains', async () => {
  const { deployment, place } = await deploy('Tomcat');
  const { registry } = cluster.client();
  await registry.putService('demo', deployment.name, { minDrainMs: 60_000 });
  utimesSync(path.join(cluster.directory, place.id, 'conf/web.xml'), new Date(), new Date());
  const isDraining = async () =>
    (await registry.listInstances('demo', deployment.name)).some(({ status }) => status === 'DRAINING');
  await until('it drains', isDraining, 60_000, 200);
  expect(await deployment.get(place, '')).toMatch(/^stable/);
});

it.each<[string, Record<string, string>, boolean]>([
  ['Tomcat', {}, false],
  ['Tomcat, drain in contextDestroyed', {}, false],
  ['Tomcat, drain in contextDestroyed', { NO_FILTER: '1' }, true],
])('%s, %o: an undeployed application leaves no client running', async (name, variables, isTooLate) => {
  const { deployment, place } = await deploy(name, variables);
  const directory = path.join(cluster.directory, place.id);
  rmSync(`${directory}/webapps/ROOT.war`);
  await until('it is undeployed', () => !existsSync(`${directory}/webapps/ROOT`), 60_000, 200);
  const { consumers } = await cluster.client().config.consumers(deployment.document);
  expect(consumers.map((each) => each.name.endsWith(place.id))).toEqual([false]);
  await deployment.terminate(place);
  const log = readdirSync(`${directory}/logs`)
    .map((file) => readFileSync(`${directory}/logs/${file}`, 'utf8'))
    .join('');
  expect(log).not.toContain('appears to have started a thread');
  expect(/SEVERE .*too late to drain.*WebApp\.register/.test(log)).toBe(isTooLate);
});
