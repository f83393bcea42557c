import path from 'node:path';
import { expect, it } from 'vitest';
import { packageFile } from '../../../src/base/package.js';
import { runOrThrow } from '../../compat/processes.js';
import { installRequirements, pythonOf } from '../../support/virtual-environment.js';
import { here } from './recipe.js';

it.skipIf(process.env.RECIPES)('each variant of uWSGI and gevent follows changes, or names the fix', async () => {
  const [cwd, old] = [here('python'), here('python/old-uwsgi')];
  await installRequirements(cwd);
  await installRequirements(old);
  const PYTHONPATH = ['src', 'tests'].map((name) => packageFile(`clients/python/${name}`)).join(':');
  const env = { ...process.env, PYTHONPATH, PYTHONDONTWRITEBYTECODE: '1', OLD_UWSGI_BIN: path.dirname(pythonOf(old)) };
  await expect(runOrThrow([pythonOf(cwd), '-m', 'unittest', '--buffer'], { cwd, env })).resolves.toBeDefined();
});
