import { spawnSync } from 'node:child_process';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { readEnv } from '../../src/base/formats/assignments.js';
import { envLayers, expectedValues } from './env-model.js';
import { merged, partsOf } from './jobs.js';

const mergedEnv = (layers: readonly string[]) => merged(partsOf('env', layers));

// biome-ignore-start lint/suspicious/noTemplateCurlyInString: these are shell references
it.each([
  ['keeps its position', 'A=1;B=$A;C=3', 'D=4;A=2', 'A=2;B=$A;C=3;D=4'],
  ['moves after a variable that it uses', 'H=db;U=${H}/x;Z=1', 'P=1;U=${H}:${P};Y=1', 'H=db;Z=1;P=1;U=${H}:${P};Y=1'],
  ['is followed by its users', 'U=x;V=$U;Z=1;W="$V"', 'U=$P;P=1', 'Z=1;P=1;U=$P;V=$U;W="$V"'],
  ['keeps the line that it extends', 'O=-x;C="java $O"', 'O="$O -ea"', 'O=-x;O="$O -ea";C="java $O"'],
  ['keeps the line that it extends indirectly', 'O=-x;OLD=$O', 'O="$OLD -ea"', 'O=-x;OLD=$O;O="$OLD -ea"'],
  ['keeps the line that it extends with a default', 'O=-x', 'O="${O:-} -ea"', 'O=-x;O="${O:-} -ea"'],
  ['keeps the line that it computes with', 'N=1', 'N=$((N + 1))', 'N=1;N=$((N + 1))'],
  ['replaces a default for the environment', 'P=${P:-80}', 'P="${P:-90}" # c', 'P="${P:-90}" # c'],
  ['replaces a whole chain', 'O=1;O=$O$O', 'O=3', 'O=3'],
  ['stays exported', 'export A=1;export B=1;C=1', 'A=2;export B=2;C=2', 'export A=2;export B=2;C=2'],
  [
    'ignores what is no reference',
    'A=1;B=1;C=1;D=1',
    `A='$D';B="\\$D $$D $DD";C=2 # $D`,
    `A='$D';B="\\$D $$D $DD";C=2 # $D;D=1`,
  ],
  ['leaves the forward references of others alone', 'A=$B;C=1', 'C=2;D=$E;B=1;E=1', 'A=$B;C=2;D=$E;B=1;E=1'],
])('an override %s', (_title, layer, own, result) => {
  const lines = (text: string) => `${text.replaceAll(';', '\n')}\n`;
  expect(mergedEnv([lines(layer), lines(own)])).toBe(lines(result));
});
// biome-ignore-end lint/suspicious/noTemplateCurlyInString: these are shell references

it.skipIf(process.platform === 'win32')('a shell exports the values of the model from generated layers', () => {
  const cases = fc.sample(envLayers, { seed: 1, numRuns: 300 });
  const texts = cases.map((layers) => mergedEnv(layers.map(({ text }) => text)));
  const input = texts.map((text) => `(\n${text}export -p)\necho ---\n`).join('');
  const outputs = spawnSync('/bin/sh', { input, env: {}, encoding: 'utf8' }).stdout.split('---\n');
  for (const [at, layers] of cases.entries()) {
    const exported = readEnv(outputs[at]?.replace(/^(?!export V\d=).*/gm, '') ?? '');
    const expected = expectedValues(layers).filter(({ isExported }) => isExported);
    expect(Object.fromEntries(exported.map(({ key, value }) => [key, value])), texts[at]).toEqual(
      Object.fromEntries(expected.map(({ key, value }) => [key, value])),
    );
    expect(mergedEnv([texts[at] ?? '', '']), 'a result is the same as a layer').toBe(texts[at]);
  }
});
