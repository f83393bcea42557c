import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, it } from 'vitest';
import { groupBy } from '../../src/base/collections/group-by.js';

const root = path.resolve(import.meta.dirname, '../..');

function exportedTypesIn(folder: string): { name: string; file: string }[] {
  return readdirSync(path.join(root, folder), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .flatMap((file) => {
      const text = readFileSync(path.join(root, folder, file), 'utf8');
      const names = text.match(/(?<=^export (?:type|interface|enum|class|abstract class) )\w+/gm) ?? [];
      return names.map((name) => ({ name, file: path.join(folder, file) }));
    });
}

it('gives each exported type of core, replica and storage a name of its own', () => {
  const types = ['src/core', 'src/replica', 'src/storage'].flatMap(exportedTypesIn);
  expect(types.map(({ name }) => name)).toContain('RaftState');
  const shared = [...groupBy(types, ({ name }) => name).values()].filter((same) => same.length > 1);
  expect(shared, 'rename one of the types, so that a search finds one meaning').toEqual([]);
});
