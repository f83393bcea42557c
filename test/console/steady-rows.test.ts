import { expect, it } from 'vitest';
import { SteadyRows } from '../../src/console/ui/steady-rows.js';

/** Each row is a one-character key followed by a value. */
const listOf = (...rows: string[]) => new SteadyRows(rows, (row) => row.charAt(0));

it('updates values in place under the pointer, and takes their new order once it leaves', () => {
  const list = listOf('a1', 'b1', 'c1');
  const rows = ['c2', 'a1', 'b1'];
  list.update(rows, true, 0);
  expect(list.rows).toEqual(['a1', 'b1', 'c2']);
  list.update(rows, false, 1);
  expect(list.rows).toEqual(rows);
});

it('inserts a new row in order and highlights it for 4 s', () => {
  const list = listOf('a1', 'c1');
  const rows = ['a1', 'b1', 'c1'];
  list.update(rows, false, 0);
  expect([list.rows, list.isNew('a'), list.isNew('b'), list.settlesAt]).toEqual([rows, false, true, 4000]);
  list.update(rows, false, 4000);
  expect([list.isNew('b'), list.settlesAt]).toEqual([false, undefined]);
});

it('defers adding and removing rows until the pointer leaves', () => {
  const list = listOf('b1', 'c1');
  const rows = ['a1', 'c2', 'd1'];
  list.update(rows, true, 0);
  expect(list).toMatchObject({ rows: ['b1', 'c2'], waiting: 2, gone: new Set('b') });
  list.update(rows, false, 1);
  expect(list).toMatchObject({ rows, waiting: 0, gone: new Set() });
});
