import { mkdirSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import { packageFile } from '../../../../src/base/package.js';
import { runOrThrow } from '../../../compat/processes.js';
import { Page } from '../../../docs/page.js';
import { buildOnce, directoryOf } from '../../../support/cached-build.js';
import { faults, here, project, type Recipe } from '../recipe.js';

export function nodeRecipes(parent: string): Recipe[] {
  const block = (language: string) => new Page('docs/guides/typescript.md').blocks(language, 'Fastify and PM2')[0];
  const directory = project(parent, {
    'server.mjs': block('js')?.replace('await app.listen', "app.register(import('./faults.mjs'));\n$&"),
    'faults.mjs': faults('fastify.mjs'),
    'ecosystem.config.json': block('json'),
  });
  const packages = { project: here('node'), inputs: ['package.json'], settings: [] };
  const installed = path.join(directoryOf(packages), 'node_modules');
  const build = () =>
    buildOnce(packages, (cwd) =>
      runOrThrow(['npm', 'install', '--ignore-scripts', '--no-audit', '--no-fund'], { cwd }),
    );
  const links = { quorate: packageFile('.'), zod: packageFile('node_modules/zod'), fastify: `${installed}/fastify` };
  mkdirSync(path.join(directory, 'node_modules'));
  for (const [name, target] of Object.entries(links)) symlinkSync(target, path.join(directory, 'node_modules', name));
  const pm2 = (program: string) => `env PM2_HOME="$HOME" '${installed}/.bin/${program}'`;
  return [
    { name: 'Fastify, process 1', build, isProcess1: true, start: () => `exec node '${directory}/server.mjs'` },
    {
      name: 'Fastify, PM2 cluster',
      build,
      // This variable and the file "touch" keep PM2 from asking its vendor for updates.
      env: { PM2_DISABLE_VERSION_CHECK: 'true' },
      start: () => `: > touch && cd '${directory}' && exec ${pm2('pm2-runtime')} ecosystem.config.json`,
      redeployments: [`${pm2('pm2')} reload all`],
    },
  ];
}
