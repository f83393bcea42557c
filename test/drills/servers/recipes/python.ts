import path from 'node:path';
import { packageFile } from '../../../../src/base/package.js';
import { Page } from '../../../docs/page.js';
import { installRequirements, pythonOf } from '../../../support/virtual-environment.js';
import { faults, here, project, type Recipe } from '../recipe.js';

export async function pythonRecipes(parent: string): Promise<Recipe[]> {
  await installRequirements(here('python'));
  const page = new Page('docs/guides/python-servers.md');
  const env = { PYTHONPATH: packageFile('clients/python/src'), PYTHONPYCACHEPREFIX: path.join(parent, 'bytecode') };
  const starter = (heading: string, directory: string, options = '') => {
    const [command = ''] = page.blocks('sh', heading);
    return () => `cd '${directory}' && exec '${pythonOf(here('python'))}' -m ${command.trim()} ${options}`;
  };
  const [flask = '', conf = ''] = page.blocks('python', 'Gunicorn');
  const gunicorn = (app: string, options?: string, config = conf) =>
    starter(
      'Gunicorn',
      project(parent, { 'app.py': `${app}\n${faults('flask.py')}`, 'gunicorn.conf.py': config }),
      options,
    );
  const fastapi = project(parent, { 'app.py': `${page.blocks('python', 'uvicorn')[0]}\n${faults('fastapi.py')}` });
  return [
    {
      name: 'Gunicorn, recycling',
      env,
      start: gunicorn(flask, '--max-requests 40 --max-requests-jitter 20', conf.replace(/^preload_app.*$/m, '')),
    },
    {
      name: 'Gunicorn, preload, warm-up',
      env: { ...env, WARM_UP: '6' },
      warmsUp: true,
      stop: { signal: 'SIGTERM', isForAll: true },
      start: gunicorn(flask),
    },
    { name: 'uvicorn', env, start: starter('uvicorn', fastapi) },
    {
      name: 'control: no middleware, killed',
      isControl: true,
      notApplicable: { crashes: 'The other cells prove that the drill can fail.' },
      env,
      stop: { signal: 'SIGKILL', isForAll: true },
      start: gunicorn(flask.replace(/^app\.wsgi_app.*$/m, '')),
    },
  ];
}
