import { describe, expect, it } from 'vitest';
import { type CpuProfile, summarize } from '../../../bench/profile/cpu-profile.js';
import { report } from '../../../bench/profile/report.js';

const root = new URL('../../../', import.meta.url).href;
const frame = (functionName: string, file = '', lineNumber = -1) => ({
  functionName,
  url: file === '' ? '' : root + file,
  lineNumber,
});

/**
 * The call tree is root → turn → apply → apply (recursive) and turn → get (in node_modules), plus idle and GC time.
 * Each sample is 1 ms.
 */
const profile: CpuProfile = {
  nodes: [
    { id: 1, callFrame: frame('(root)'), children: [2, 6, 7] },
    { id: 2, callFrame: frame('turn', 'dist/replica/replica.js', 9), children: [3, 5] },
    { id: 3, callFrame: frame('apply', 'dist/machine/machine.js', 19), children: [4] },
    { id: 4, callFrame: frame('apply', 'dist/machine/machine.js', 19) },
    { id: 5, callFrame: frame('get', 'node_modules/sorted-btree/b+tree.js', 4), children: [8] },
    { id: 8, callFrame: frame('') },
    { id: 6, callFrame: frame('(idle)') },
    { id: 7, callFrame: frame('(garbage collector)') },
  ],
  samples: [2, 3, 4, 8, 5, 6, 6, 6, 6, 7],
  timeDeltas: Array.from({ length: 10 }, () => 1_000),
};

describe('the summary of a profile', () => {
  const summary = summarize(profile);
  const find = (name: string) => summary.functions.find((one) => one.name === name);

  it('has self and total time per function, counting recursion once', () => {
    expect(find('turn dist/replica/replica.js:10')).toMatchObject({ self: 1, total: 5 });
    expect(find('apply dist/machine/machine.js:20')).toMatchObject({ self: 2, total: 2 });
    expect(find('get sorted-btree/b+tree.js:5')).toMatchObject({ self: 1, total: 2 });
    expect(find('(native) called by get sorted-btree/b+tree.js:5')).toMatchObject({ self: 1, total: 1 });
  });

  it('has per-file, GC and idle time', () => {
    expect(summary.files.get('dist/machine/machine.js')).toBe(2);
    expect(summary).toMatchObject({ whole: 10, idle: 4, garbage: 1 });
  });

  it('is reported as percentages of the busy time', () => {
    const text = report(summary, 2);
    expect(text).toContain(' 33.3 %       2 ms  apply dist/machine/machine.js:20');
    expect(text).toContain('busy 6 ms of 10 ms: 60.0 %; idle 40.0 %; garbage 16.7 % of the busy time');
    expect(text).not.toContain('(idle)  ');
  });
});
