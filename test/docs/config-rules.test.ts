/** The commands in the schemas and layers guide print the output that it shows. `…` stands for any text. */
import { expect, it } from 'vitest';
import { save } from '../cli/workplace.js';
import { configMember } from '../server/config/config-member.js';
import { Page } from './page.js';

const { quorate } = configMember();

function patternOf(shown: string): RegExp {
  const escaped = shown.trim().replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
  return new RegExp(`^${escaped.replaceAll('…', '.*')}$`, 's');
}

it('validates documents and merges layers as the guide shows', async () => {
  const steps = [
    ...new Page('docs/guides/schemas-and-layers.md')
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
    else expect((output + errors).trim()).toMatch(patternOf(shown));
  }
});
