import path from 'node:path';
import { packageFile } from '../../../../src/base/package.js';
import { Page } from '../../../docs/page.js';
import { installRequirements, pythonOf } from '../../../support/virtual-environment.js';
import { faults, here, type Place, project, quorate, type Recipe } from '../recipe.js';

type Files = Parameters<typeof project>[1];

const servers = new Page('docs/guides/python-servers.md');
const jobs = new Page('docs/guides/python-jobs.md');
/** The scripts of a cached virtual environment name an interpreter that has moved, so this runs their modules. */
const commandOf = (heading: string, at = 0) =>
  (servers.blocks('sh', heading)[at] ?? '').trim().replace(/\b(?:gunicorn|hypercorn|granian) /, 'python3 -m $&');

export async function pythonRecipes(parent: string): Promise<Recipe[]> {
  await installRequirements(here('python'));
  const env = {
    PATH: `${path.dirname(pythonOf(here('python')))}:${process.env.PATH}`,
    PYTHONPATH: packageFile('clients/python/src'),
    PYTHONPYCACHEPREFIX: path.join(parent, 'bytecode'),
  };
  return [...serverRecipes(parent), jobRecipe(parent, 'RQ'), jobRecipe(parent, 'Celery')].map((recipe) => ({
    ...recipe,
    env: { ...env, ...recipe.env },
  }));
}

function serverRecipes(parent: string): Recipe[] {
  const starter = (command: string, files: Files) => {
    const directory = project(parent, files);
    return ({ service, port }: Place) =>
      `cd '${directory}' && exec ${command
        .replace('demo/greeter', service)
        .replaceAll('8080', String(port))
        .replace(/^quorate/, quorate)}`;
  };
  const [app = '', conf = ''] = servers.blocks('python', 'Gunicorn');
  const flask = `${app}\n${faults('flask.py')}`;
  const [asgiApp, uvicorn = ''] = servers.blocks('python', 'uvicorn');
  const fastapi = `${asgiApp}\n${faults('fastapi.py')}`;
  const gunicorn = (options = '', files: Files = {}) =>
    starter(`${commandOf('Gunicorn')} ${options}`, { 'app.py': flask, 'gunicorn.conf.py': conf, ...files });
  const uwsgi = (options: string) => starter(`${commandOf('uWSGI')} --disable-logging ${options}`, { 'app.py': flask });
  const underRun = (at: number) =>
    starter(commandOf('Hypercorn and Granian', at), { 'app.py': fastapi.replace(/^.*aregister.*\n/m, '') });
  const recycling = '--max-requests 40 --max-requests-jitter 20';
  return [
    {
      name: 'Gunicorn, recycling',
      start: gunicorn(recycling, { 'gunicorn.conf.py': conf.replace(/^preload_app.*$/m, '') }),
    },
    {
      name: 'Gunicorn, preload, warm-up',
      env: { WARM_UP: '6' },
      warmsUp: true,
      stop: { signal: 'SIGTERM', isForAll: true },
      start: gunicorn(),
    },
    { name: 'Gunicorn, gevent', start: gunicorn('-k gevent') },
    {
      name: 'Gunicorn, gevent in the master',
      start: gunicorn('-k gevent', { 'gunicorn.conf.py': `from gevent import monkey\nmonkey.patch_all()\n${conf}` }),
    },
    {
      name: 'gevent, process 1',
      isProcess1: true,
      start: starter(commandOf('gevent'), { 'app.py': flask, 'serve.py': servers.blocks('python', 'gevent')[0] }),
    },
    { name: 'uWSGI, recycling', hasCheck: true, start: uwsgi('--max-requests 40 --min-worker-lifetime 5') },
    { name: 'uWSGI, lazy apps, threads', hasCheck: true, start: uwsgi('--lazy-apps --threads 2') },
    { name: 'uvicorn', start: starter(commandOf('uvicorn'), { 'app.py': fastapi, 'serve.py': uvicorn }) },
    {
      name: 'Django, ASGI',
      env: { DJANGO_SETTINGS_MODULE: 'project' },
      start: starter(commandOf('uvicorn'), {
        'serve.py': uvicorn.replace('app:app', 'asgi:application'),
        'cluster.py': app.slice(0, app.indexOf('app = Flask')).replace(/^from flask.*$/m, ''),
        'asgi.py': servers.blocks('python', 'Django with ASGI')[0],
        'project.py': faults('django.py'),
      }),
    },
    { name: 'Hypercorn', hasCheck: true, start: underRun(0) },
    { name: 'Granian', hasCheck: true, start: underRun(1) },
    {
      name: 'control: no middleware, killed',
      isControl: true,
      notApplicable: { crashes: 'The other cells prove that the drill can fail.' },
      stop: { signal: 'SIGKILL', isForAll: true },
      start: gunicorn('', { 'app.py': flask.replace(/^app\.wsgi_app.*$/m, '') }),
    },
  ];
}

function jobRecipe(parent: string, name: 'RQ' | 'Celery'): Recipe {
  const start = ({ service }: Place) => {
    const directory = project(parent, {
      'jobs.py': `${jobs.blocks('python')[0]?.replace('demo/greeter', service)}\n${faults('jobs.py')}`,
      'worker.py': jobs.blocks('python', name)[0],
    });
    return `cd '${directory}' && exec python3 '${here('python/front.py')}' ${name} ${jobs.blocks('sh', name)[0]}`;
  };
  return { name, start };
}
