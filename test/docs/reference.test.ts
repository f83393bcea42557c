/** The generated reference pages are current and complete. */
import { expect, it } from 'vitest';
import * as z from 'zod';
import * as client from '../../src/client/index.js';
import { settingsSchema } from '../../src/member/settings/schema.js';
import { prose, read } from '../../tools/reference/markdown.js';
import { generatedPages } from '../../tools/reference/pages.js';
import { documentedSettings, settingsSource } from '../../tools/reference/settings.js';

it.each(Object.entries(generatedPages))(
  '%s matches its source (if not, run `npm run docs`)',
  async (file, generate) => {
    expect(read(file)).toBe(await generate());
  },
);

function settingNames(schema: z.core.JSONSchema._JSONSchema | undefined, prefix = ''): string[] {
  if (typeof schema !== 'object') return [];
  if (schema.items && !Array.isArray(schema.items)) return settingNames(schema.items, prefix);
  return Object.entries(schema.properties ?? {}).flatMap(([key, child]) => [
    `${prefix}${key}`,
    ...settingNames(child, `${prefix}${key}.`),
  ]);
}

it(`${settingsSource} describes exactly the settings that a member accepts`, () => {
  const documented = documentedSettings();
  const accepted = settingNames(z.toJSONSchema(settingsSchema, { io: 'input' }));
  expect(documented.map(({ name }) => name).sort()).toEqual(accepted.sort());
  const leaves = documented.filter(({ name }) => !accepted.some((other) => other.startsWith(`${name}.`)));
  expect(leaves.filter(({ description }) => !/Default: |Required\./.test(description))).toEqual([]);
});

it('cluster.yml fits on one screen and points to the settings reference', () => {
  expect(read('cluster.yml').split('\n').length).toBeLessThanOrEqual(30);
  expect(read('cluster.yml')).toContain('docs/reference/settings.md');
});

it('the client reference has every export and no private member', () => {
  const page = read('docs/reference/client.md');
  const names = [...Object.keys(client), 'PutOptions', 'register', 'useClient', 'parseYaml'];
  expect(names.filter((name) => !page.includes(`### ${name}\n`))).toEqual([]);
  expect(page).toMatch(/^ {4}publish\(/m);
  expect(page).not.toMatch(/^ *private |@internal/m);
});

it('comments become Markdown with links, and keep their angle brackets as text', () => {
  expect(prose('Reads <name>\n from `a<b>` (docs/guides/dns.md).')).toBe(
    'Reads \\<name> from `a<b>` ([guides/dns.md](../guides/dns.md)).',
  );
});
