/** Runs the commands in docs/guides/review.md from top to bottom. */
import { expect, it } from 'vitest';
import { save } from '../cli/workplace.js';
import { configMember } from '../server/config/config-member.js';
import { Page } from './page.js';

const { quorate, client, users } = configMember();

it('schedules, withdraws, reviews and overrides', async () => {
  users().enable();
  save('limits.json', '{"limit": 5}');
  // Replace the page's dates, which will eventually be in the past.
  let days = 1;
  const nextDay = () => new Date(Date.now() + ++days * 86_400_000).toISOString().slice(0, 10);
  const code = new Page('docs/guides/review.md')
    .blocks('sh')
    .join('')
    .replace(/\d{4}-\d\d-\d\d/g, nextDay);
  let id = '';
  for (const [, line = '', user = 'root'] of code.matchAll(/^quorate (.*?)(?: --user (\w+))?$/gm)) {
    const ran = await quorate(line.replace('41310', id).replaceAll('"', "'"), {
      environment: { QUORATE_TOKEN: users().session(user) },
      typed: ['correct horse', 'correct horse'],
    });
    expect(ran.code, `${line}: ${ran.errors}`).toBe(0);
    id = /^proposal (\d+)/.exec(ran.output)?.[1] ?? id;
  }
  const { config } = client(users().session('root'));
  for (const key of ['banner.txt', 'log-level']) expect(await config.get(`prod/web/${key}`)).toBeUndefined();
  expect(await config.history('prod/web/limits.json')).toMatchObject([
    { author: 'root', comment: expect.stringContaining('incident 88') },
    { author: 'ann', comment: expect.stringMatching(/^proposal \d+, approved by bob$/) },
  ]);
});
