import assert from 'node:assert/strict';
import { mkdirSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import { packageFile } from '../../../../src/base/package.js';
import { runOrThrow } from '../../../compat/processes.js';
import { Page } from '../../../docs/page.js';
import { buildOnce, directoryOf } from '../../../support/cached-build.js';
import { faults, here, project, type Recipe } from '../recipe.js';

const guide = new Page('docs/guides/typescript.md');
const packages = { project: here('node'), inputs: ['package.json'], settings: [] };
const installed = path.join(directoryOf(packages), 'node_modules');

/** By server: its section of the guide, and the replacement that adds the drill's routes. */
const servers = {
  'node:http': [
    'Run a service',
    'response.end(greeting())',
    'serve(request.url.slice(1)).then((text) => response.end(text), () => response.writeHead(500).end())',
  ],
  'grpc-js': [
    'gRPC',
    'done(null, { text: greeting() })',
    'serve(call.request.text).then((text) => done(null, { text }), done)',
  ],
  Fastify: ['Fastify', 'await app.listen', "app.get('/*', ({ url }) => serve(url.slice(1)));\n$&"],
  Nest: ['Nest', "import { AppModule } from './app.module.js';", 'const AppModule = await nestModule(serve);'],
} as const;

export type NodeServer = keyof typeof servers;

/** Returns the guide's program for a server. The other sections replace the last line of the first. */
export function guideProgram(server: NodeServer): string {
  const [first = ''] = guide.blocks('js', servers['node:http'][0]);
  if (server === 'node:http') return first;
  return first.replace(/.*\n$/, () => guide.blocks('js', servers[server][0]).join(''));
}

function programWithFaults(server: NodeServer): string {
  const [, original, replacement] = servers[server];
  const program = guideProgram(server);
  assert(program.includes(original), `the guide's ${server} server has changed`);
  const routes = "import { nestModule, routes } from './faults.mjs';\nconst serve = routes(quorate, greeting);";
  return program.replace(original, replacement).replace(/^const greeting.*$/m, `$&\n${routes}`);
}

/** Writes a project with this `server.mjs`, and returns its directory. Only Fastify and Nest need `build`. */
export function guideProject(parent: string, program: string): string {
  const directory = project(parent, {
    'server.mjs': program,
    'faults.mjs': faults('node.mjs'),
    'greeter.proto': faults('greeter.proto'),
    'ecosystem.config.json': guide.blocks('json', 'PM2')[0],
  });
  const links = {
    quorate: packageFile('.'),
    zod: packageFile('node_modules/zod'),
    '@grpc': packageFile('node_modules/@grpc'),
    '@nestjs': `${installed}/@nestjs`,
    fastify: `${installed}/fastify`,
  };
  mkdirSync(path.join(directory, 'node_modules'));
  for (const [name, target] of Object.entries(links)) symlinkSync(target, path.join(directory, 'node_modules', name));
  return directory;
}

const build = () =>
  buildOnce(packages, (cwd) => runOrThrow(['npm', 'install', '--ignore-scripts', '--no-audit', '--no-fund'], { cwd }));
const isGrpc = (server: NodeServer) => server === 'grpc-js' || server === 'Nest';

export function plainRecipe(parent: string, server: NodeServer): Recipe {
  const directory = guideProject(parent, programWithFaults(server));
  return {
    name: server,
    isGrpc: isGrpc(server),
    ...((server === 'Fastify' || server === 'Nest') && { build }),
    start: () => `cd '${directory}' && exec '${process.execPath}' server.mjs`,
  };
}

export function pm2Recipe(parent: string, server: NodeServer): Recipe {
  const directory = guideProject(parent, programWithFaults(server));
  const pm2 = (program: string) => `env PM2_HOME="$HOME" '${installed}/.bin/${program}'`;
  return {
    name: `${server}, PM2 cluster`,
    isGrpc: isGrpc(server),
    build,
    // This variable and the file "touch" keep PM2 from asking its vendor for updates.
    env: { PM2_DISABLE_VERSION_CHECK: 'true' },
    start: () => `: > touch && cd '${directory}' && exec ${pm2('pm2-runtime')} ecosystem.config.json`,
    redeployments: [`${pm2('pm2')} reload all`],
  };
}

export function nodeRecipes(parent: string): Recipe[] {
  return [
    ...(['node:http', 'grpc-js', 'Fastify', 'Nest'] as const).map((server) => ({
      ...plainRecipe(parent, server),
      name: `${server}, process 1`,
      isProcess1: true,
    })),
    ...(['node:http', 'grpc-js', 'Fastify'] as const).map((server) => pm2Recipe(parent, server)),
  ];
}
