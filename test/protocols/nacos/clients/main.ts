/** `npm run verify -- nacos [PART...] [--auth off|on]`: builds the programs of the selected parts and tests them. */
import path from 'node:path';
import { parseArgs } from 'node:util';
import { startVitest } from 'vitest/node';
import { sdks } from './sdks.js';
import { dubbo, java, spring, type Toolchain } from './toolchains.js';

const parts = new Map<string, { readonly file: string; readonly toolchain: Toolchain }>([
  ...sdks.map(({ name, toolchain }) => [name, { file: 'sdks', toolchain }] as const),
  ['spring', { file: 'spring', toolchain: spring }],
  ['dubbo', { file: 'dubbo', toolchain: dubbo }],
  ['tls', { file: 'tls', toolchain: java('3.2.1') }],
]);

try {
  const { values, positionals } = parseArgs({ options: { auth: { type: 'string' } }, allowPositionals: true });
  const auth = (['off', 'on'] as const).filter((mode) => (values.auth ?? mode) === mode);
  if (auth.length === 0) throw new Error('--auth must be "off" or "on"');
  const unknown = positionals.find((name) => !parts.has(name));
  if (unknown !== undefined) throw new Error(`unknown part "${unknown}"; use ${[...parts.keys()].join(', ')}`);
  const selected = [...parts].filter(([name]) => positionals.length === 0 || positionals.includes(name));

  console.log('building the programs; the first run downloads the SDKs');
  for (const [, { toolchain }] of selected) await toolchain.build();
  const vitest = await startVitest('test', [...new Set(selected.map(([, { file }]) => `${file}.verify.ts`))], {
    config: 'tools/verify/vitest.config.ts',
    run: true,
    project: auth.map((mode) => `nacos-auth-${mode}`),
    provide: { parts: selected.map(([name]) => name) },
  });
  await vitest.close();
  if (process.exitCode) console.error(`the programs' logs are in ${path.join(import.meta.dirname, '*.log')}`);
} catch (error) {
  console.error(`error: ${error instanceof Error ? error.message : error}`);
  process.exitCode = 1;
}
