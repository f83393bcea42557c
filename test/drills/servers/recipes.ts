/**
 * Builds each recipe from its guide's text. The only additions are the routes in `faults`, through which the drill makes
 * a process misbehave once it has loaded a bad value.
 */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { packageFile } from '../../../src/base/package.js';
import { installJavaLibrary, lightJvm, maven } from '../../clients/languages.js';
import { runOrThrow } from '../../compat/processes.js';
import { Page } from '../../docs/page.js';
import { installRequirements, pythonOf } from '../../support/virtual-environment.js';
import type { Row } from '../drill.js';

export interface Place {
  readonly service: string;
  readonly id: string;
  readonly port: number;
}

export interface Recipe extends Row {
  readonly env?: NodeJS.ProcessEnv;
  /** The document's name after that of the service. */
  readonly suffix?: string;
  /** It responds with 503 at first, has a health check, and is restarted as soon as the other responds with 200. */
  readonly warmsUp?: boolean;
  /** The signal that stops it, and whether its child processes get that too. */
  readonly stop?: { readonly signal: NodeJS.Signals; readonly isForAll: boolean };
  /** Shell commands: one that runs an instance, and one that waits until it is usable. */
  start(place: Place): string;
  wait?(place: Place): string;
}

const here = (name: string) => path.join(import.meta.dirname, name);
const faults = (name: string) => readFileSync(here(`faults/${name}`), 'utf8');
const quorate = `'${process.execPath}' '${packageFile('dist/cli/main.js')}'`;

function project(parent: string, files: Readonly<Record<string, string | undefined>>): string {
  const directory = mkdtempSync(path.join(parent, 'recipe-'));
  for (const [name, text = ''] of Object.entries(files)) {
    mkdirSync(path.dirname(path.join(directory, name)), { recursive: true });
    writeFileSync(path.join(directory, name), text);
  }
  return directory;
}

async function pythonRecipes(parent: string): Promise<Recipe[]> {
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

async function goRecipe(parent: string): Promise<Recipe> {
  const cwd = project(parent, {
    'main.go': new Page('docs/guides/go.md').blocks('go', 'A complete program')[0],
    'faults.go': faults('faults.go'),
    'go.mod': `module greeter\ngo 1.23\nrequire quorate/client v0.0.0\nreplace quorate/client => "${packageFile('clients/go')}"\n`,
  });
  await runOrThrow(['go', 'build', '-buildvcs=false', '-o', 'greeter'], { cwd });
  return { name: 'net/http', start: () => `exec '${cwd}/greeter'` };
}

async function springRecipe(parent: string): Promise<Recipe> {
  const page = new Page('docs/guides/spring-boot.md');
  const cwd = project(parent, {
    'src/main/java/example/Greeter.java': page.blocks('java')[0],
    'src/main/java/example/Faults.java': faults('Faults.java'),
    'src/main/resources/application.properties': page.blocks('properties')[0],
  });
  cpSync(here('spring/pom.xml'), path.join(cwd, 'pom.xml'));
  await installJavaLibrary(parent);
  await maven(cwd, 'compile', 'dependency:build-classpath', '-Dmdep.outputFile=classpath');
  const classpath = `${cwd}/target/classes:${readFileSync(path.join(cwd, 'classpath'), 'utf8')}`;
  const quiet = '--logging.level.org.apache.catalina=off';
  return {
    name: 'Spring Boot',
    start: () => `exec java ${lightJvm.join(' ')} -cp '${classpath}' example.Greeter ${quiet}`,
  };
}

/** Does what the unit tells systemd to do. */
function systemdRecipe(): Recipe {
  const [unit = ''] = new Page('docs/guides/systemd.md').blocks('ini');
  const setting = (name: string) => new RegExp(`^${name}=-?(.*)$`, 'm').exec(unit)?.[1] ?? '';
  const command = (name: string, { service, id, port }: Place) =>
    setting(name)
      .replace(/^quorate/, `exec ${quorate}`)
      .replaceAll('prod/web', service)
      .replace('%H', id)
      .replace('8080', String(port))
      .replace('/usr/local/bin/web', `'${process.execPath}' '${here('faults/web.cjs')}'`);
  return {
    name: 'systemd',
    suffix: '/settings.json',
    notApplicable: { errors: 'A program without a library needs a metric condition, which the release drill covers.' },
    stop: { signal: 'SIGTERM', isForAll: setting('KillMode') !== 'mixed' },
    start: (place) => command('ExecStart', place),
    wait: (place) => command('ExecStartPost', place),
  };
}

export async function buildRecipes(parent: string): Promise<Recipe[]> {
  const built = await Promise.all([pythonRecipes(parent), goRecipe(parent), springRecipe(parent)]);
  return [...built.flat(), systemdRecipe()];
}

export function waitCommand({ service, id }: Place): string {
  return `exec ${quorate} service wait ${service}/${id}`;
}
