import { describe, expect, it } from 'vitest';
import { paintRows } from '../../../src/terminal/output/colors.js';
import { escapeControls, size, table, time, withLayout } from '../../../src/terminal/output/table.js';

describe('table', () => {
  it('pads columns to the widest cell, without trailing spaces', () => {
    const text = table(
      ['NAME', 'ROLE'],
      [
        ['n1', 'leader'],
        ['member-2', 'follower'],
      ],
    );
    expect(text).toBe('NAME      ROLE\nn1        leader\nmember-2  follower');
  });

  it('aligns columns of numbers to the right', () => {
    expect(
      table(
        ['N', 'KEYS'],
        [
          ['a', 5],
          ['b', 12_345],
          ['c', undefined],
        ],
      ),
    ).toBe('N   KEYS\na      5\nb  12345\nc      -');
  });

  it('shows absent and empty cells as a dash', () => {
    expect(table(['A', 'B'], [['', undefined]])).toBe('A  B\n-  -');
  });

  it('shows only the header without rows', () => {
    expect(table(['A', 'LONG'], [])).toBe('A  LONG');
  });

  it('escapes newlines and terminal control sequences in a cell', () => {
    expect(table(['A'], [['x\ny\t\u001b[31mz']])).toBe('A\nx\\ny\\t\\x1b[31mz');
  });
});

describe('a table that is too wide', () => {
  const header = ['NAME', 'HASH', 'ZONE', 'TIME', 'STATE'];
  const state = 'rolled back after 20 s: 1 of 1 canaries rejected the release';
  const rows = [
    ['a b', '0123456789ab', '', '2026-03-01 09:30:05', state],
    ['c', 'ba9876543210', '', '', 'promoted'],
  ];
  const fitted = (width: number, wraps = true) => withLayout({ width, wraps }, () => table(header, rows, ['HASH']));
  const titles = (text: string) => text.split('\n')[0]?.split(/ +/);

  it('drops empty columns, then optional ones, and only then wraps', () => {
    expect([107, 106, 100].map((width) => titles(fitted(width))?.join())).toEqual([
      'NAME,HASH,ZONE,TIME,STATE',
      'NAME,HASH,TIME,STATE',
      'NAME,TIME,STATE',
    ]);
    expect(fitted(100)).toContain(state);
    expect(fitted(60).split('\n')).toEqual([
      'NAME  TIME                 STATE',
      'a b   2026-03-01 09:30:05  rolled back after 20 s: 1 of 1',
      '                           canaries rejected the release',
      'c     -                    promoted',
    ]);
  });

  it('fits every width that its words allow, and never splits one', () => {
    for (let width = 1; width < 110; width++) {
      const text = fitted(width);
      expect(Math.max(...text.split('\n').map(({ length }) => length))).toBeLessThanOrEqual(Math.max(width, 47));
      expect(text.replace(/\s+/g, ' ')).toContain(state);
    }
  });

  it('keeps each row on one line in a pipe', () => {
    expect(titles(fitted(60, false))).toEqual(['NAME', 'ZONE', 'TIME', 'STATE']);
    expect(fitted(60, false)).toContain(state);
  });

  it('has one color for all lines of a row', () => {
    const colors = paintRows(fitted(60), ['red', 'green'], true).map((line) => /\[(\d+)m/.exec(line)?.[1]);
    expect(colors).toEqual(['1', '31', '31', '32']);
  });
});

describe('escapeControls', () => {
  it('escapes C0 and C1 controls and leaves other text alone', () => {
    expect(escapeControls('ü→😀\u0000\u009b')).toBe('ü→😀\\x00\\x9b');
  });
});

describe('size', () => {
  it.each([
    [0, '0 B'],
    [1023, '1023 B'],
    [1024, '1.0 KiB'],
    [1536, '1.5 KiB'],
    [150 * 1024 * 1024, '150 MiB'],
    [5 * 1024 ** 4, '5.0 TiB'],
    [5000 * 1024 ** 4, '5000 TiB'],
  ])('%d is %s', (bytes, text) => {
    expect(size(bytes)).toBe(text);
  });
});

describe('time', () => {
  it('has its zone and milliseconds, and is empty for zero', () => {
    expect(time(Date.UTC(2026, 2, 1, 9, 30, 5, 999))).toBe('2026-03-01T09:30:05.999Z');
    expect(time(0)).toBe('');
  });
});
