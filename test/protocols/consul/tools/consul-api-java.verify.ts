/** Tests the Java client that Spring Cloud Consul uses, through Application.java. */
import { fileURLToPath } from 'node:url';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { until } from '../../../support/until.js';
import { isMissing, ToolFixture, tool } from './fixture.js';

const application = fileURLToPath(new URL('Application.java', import.meta.url));

describe.skipIf(isMissing('consul-api-java'))("Spring's Java client", () => {
  let stage: ToolFixture;

  beforeAll(async () => {
    stage = await ToolFixture.start();
  });
  afterEach((context) => stage.programs.report(context));
  afterAll(() => stage?.stop());

  /** Waits until the application's latest line about `what` reports `news`. */
  const says = (what: string, news: string): Promise<unknown> =>
    until(`the application prints ${what}: ${news}`, () => {
      const lines = stage.programs.output.split('\n').filter((line) => line.startsWith(`${what}: `));
      return lines.at(-1) === `${what}: ${news}`;
    });

  test('registers, keeps its check passing, and watches services and keys across a leader failure', async () => {
    const program = stage.programs.start(tool('consul-api-java'), [application, ...stage.address.split(':')]);
    await says('services', 'app-1');
    await says('configuration', '');
    await stage.register({ name: 'app', id: 'app-2', port: 81 });
    await says('services', 'app-1 app-2');
    await stage.call('PUT', 'kv/config/app/color', 'blue');
    await says('configuration', 'config/app/color=blue');

    await stage.loseLeader();
    await stage.report('app-2', 'fail');
    await says('services', 'app-1');
    await stage.call('PUT', 'kv/config/app/color', 'green');
    await says('configuration', 'config/app/color=green');
    // Only the application's next heartbeat can make the check pass again.
    await stage.report('app-1', 'fail');
    await until('the application sends a heartbeat', async () =>
      (await stage.call('GET', 'health/service/app?passing')).includes('app-1'),
    );

    await stage.programs.end(program);
    expect(await stage.call('GET', 'catalog/service/app')).not.toContain('app-1');
  });
});
