/** Tests consul-template, which re-renders files when services or keys change. */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { afterAll, afterEach, beforeAll, describe, test } from 'vitest';
import { until } from '../../../support/until.js';
import { isMissing, ToolFixture, tool } from './fixture.js';

const template = `{{ range service "web" }}{{ .ID }}={{ .Address }}:{{ .Port }} {{ end }}
limit {{ key "app/limit" }}
{{ range ls "app/flags" }}{{ .Key }}={{ .Value }} {{ end }}`;

describe.skipIf(isMissing('consul-template'))('consul-template', () => {
  let stage: ToolFixture;

  beforeAll(async () => {
    stage = await ToolFixture.start();
  });
  afterEach((context) => stage.programs.report(context));
  afterAll(() => stage?.stop());

  const writes = (...lines: string[]): Promise<unknown> =>
    until(`it writes ${lines.join(' / ')}`, async () => {
      const text = await readFile(path.join(stage.directory, 'out'), 'utf8').catch(() => '');
      return (
        text
          .split('\n')
          .map((line) => line.trim())
          .join() === lines.join()
      );
    });

  test('re-renders when a service, a key or a key prefix changes, even after a leader failure', async () => {
    const file = await stage.write('in', template);
    const out = path.join(stage.directory, 'out');
    stage.programs.start(tool('consul-template'), [
      ...['-consul-addr', stage.address, '-template', `${file}:${out}`],
      // consul-template exits only on its configured kill signal.
      ...['-kill-signal', 'SIGTERM'],
    ]);
    // Nothing is rendered until all dependencies exist.
    await stage.register({ name: 'web', id: 'web-1', port: 81 });
    await stage.call('PUT', 'kv/app/limit', '10');
    await writes('web-1=127.0.0.1:81', 'limit 10', '');
    await stage.call('PUT', 'kv/app/flags/dark', 'on');
    await writes('web-1=127.0.0.1:81', 'limit 10', 'dark=on');
    await stage.register({ name: 'web', id: 'web-2', port: 82 });
    await writes('web-1=127.0.0.1:81 web-2=127.0.0.1:82', 'limit 10', 'dark=on');

    await stage.loseLeader();
    await stage.report('web-1', 'fail');
    await writes('web-2=127.0.0.1:82', 'limit 10', 'dark=on');
    await stage.call('PUT', 'kv/app/limit', '20');
    await writes('web-2=127.0.0.1:82', 'limit 20', 'dark=on');
    await stage.call('DELETE', 'kv/app/flags/dark');
    await writes('web-2=127.0.0.1:82', 'limit 20', '');
  });
});
