/** Imports both packages with TypeScript 5.9, in which "module": "commonjs" still ignores `exports`. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { beforeAll, describe, expect, inject, test } from 'vitest';
import { run } from '../compat/processes.js';
import { root } from '../docs/page.js';
import { type ProjectKind, projects, typeErrors } from './typescript-projects.js';
import { clientInstallCommand, installCommands, User } from './user.js';

const { tarball, clientTarball } = inject('fixtures');

describe.each([
  ['quorate', tarball, installCommands('A tarball').project],
  ['quorate-client', clientTarball, clientInstallCommand('quorate-client')],
])('%s', (name, file, install) => {
  const user = new User(10, root);
  beforeAll(async () => {
    await user.run(install);
    await user.run('npm install --save-dev typescript@5.9 @types/node@20 @arethetypeswrong/cli@0.18');
  });

  test('passes @arethetypeswrong/cli', async () => {
    const attw = [path.join(user.project, 'node_modules/.bin/attw'), '--no-definitely-typed', file];
    const { code, output, errors } = await run(attw, { cwd: user.project });
    expect(code, output + errors).toBe(0);
  });

  test.each(Object.keys(projects) as ProjectKind[])('compiles in a %s project', async (kind) => {
    const manifest = readFileSync(path.join(user.project, 'node_modules', name, 'package.json'), 'utf8');
    expect(await typeErrors(user.project, name, Object.keys(JSON.parse(manifest).exports), kind)).toBe('');
  });
});
