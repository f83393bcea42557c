/** An edit can still apply after a rename, and then throw a TypeError instead of planting its bug. */
import { expect, it, onTestFinished } from 'vitest';
import { bugs } from '../../chaos/planted/bugs.js';
import { runTool } from '../../support/tool.js';
import { mutants } from './index.js';
import { Copy, planted } from './plant.js';

/** Other type errors are expected, because mutants leave dead code and the copies duplicate classes. */
const unknownName = /error TS(?:2304|2305|2307|2339|2551|2552|2724):(?!.*type 'never')/;

it('mutants and planted bugs use only names that exist', async () => {
  const copy = new Copy(['src', 'test', 'tsconfig.json']);
  onTestFinished(() => copy.remove());
  const files = ['src/control.ts'];
  copy.write('src/control.ts', 'export const control = missing;\n');
  // Each edited file goes beside its original, so that one compiler run checks them all.
  for (const mutant of [...mutants, ...bugs])
    for (const [original, text] of planted(mutant)) {
      const file = original.replace(/\.ts$/, `.${mutant.name}.ts`);
      copy.write(file, text);
      files.push(file);
    }
  copy.write(
    'mutants.json',
    JSON.stringify({ extends: './tsconfig.json', compilerOptions: { incremental: false }, include: [], files }),
  );
  // Each further checker would resolve the same imports again.
  const compiler = ['node_modules/typescript/bin/tsc', '--pretty', 'false', '--checkers', '1'];
  const { output } = await runTool(process.execPath, [...compiler, '-p', `${copy.directory}/mutants.json`]);
  expect(output.split('\n').filter((line) => unknownName.test(line))).toEqual([
    expect.stringContaining('src/control.ts'),
  ]);
});
