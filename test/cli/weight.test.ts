import { expect, it } from 'vitest';
import { freePort } from '../support/ports.js';
import { runCli } from './run-cli.js';

it.each([
  'service register prod/web 127.0.0.1:80 --weight 0',
  'service weight prod/web/a 0',
  'run --service web --port 80 --weight 0 -- true',
])('%s is rejected, with the advice to drain', async (line) => {
  const result = await runCli(line, { endpoints: `127.0.0.1:${await freePort()}` });
  expect(result).toMatchObject({ code: 2, errors: expect.stringContaining('quorate service drain') });
});
