/** The commands on the pages about schemas and layers print what the pages show. */
import { expect, it } from 'vitest';
import { save } from '../cli/workplace.js';
import { ruledMember } from '../server/config/ruled-member.js';
import { Page } from './page.js';

const { quorate } = ruledMember();

it.each(['docs/guides/schemas-and-layers.md', 'docs/guides/schemas-and-layers.md'])('%s', async (file) => {
  const steps = [
    ...new Page(file)
      .blocks('console')
      .join('')
      .matchAll(/^\$ (\w+) (.*)\n((?:[^$].*\n)*)/gm),
  ];
  expect(steps.length).toBeGreaterThan(4);
  for (const [, program, line = '', shown = ''] of steps) {
    if (program === 'cat') {
      save(line, shown);
      continue;
    }
    const { code, output, errors } = await quorate(line);
    if (shown === '') expect(code, errors).toBe(0);
    else expect((output + errors).trim()).toBe(shown.trim());
  }
});
