import { existsSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { mutants } from './index.js';
import { planted } from './plant.js';

describe('mutants', () => {
  it('have unique names', () => {
    expect(new Set(mutants.map(({ name }) => name)).size).toBe(mutants.length);
  });

  it('include at least forty that the simulator must detect', () => {
    expect(mutants.filter(({ unit }) => !unit).length).toBeGreaterThanOrEqual(40);
  });

  it('are each described in one sentence', () => {
    for (const { name, plants } of mutants) expect(plants, name).toMatch(/^[A-Z][^.]+\.$/);
  });

  it.each(mutants.map((mutant) => [mutant.name, mutant] as const))('%s applies to the current code', (_, mutant) => {
    expect(() => planted(mutant)).not.toThrow();
    if (mutant.unit) expect(existsSync(mutant.unit.test)).toBe(true);
    else expect(mutant.seeds).toBeGreaterThan(0);
  });
});
