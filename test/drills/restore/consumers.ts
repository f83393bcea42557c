/**
 * The drill's clients. Every kind of data holds the same number, the mode. A reader must end up with the cluster's mode.
 * An owner registers its mode as a port, and the cluster must end up with the owner's.
 */
import type { ChildProcess } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { packageFile } from '../../../src/base/package.js';
import { releasedClient } from '../../compat/built-release.js';
import { collect, launch } from '../../compat/processes.js';
import { lastRelease, type Release } from '../../compat/releases.js';
import { freePort } from '../../support/ports.js';
import type { Row } from '../drill.js';
import type { Login } from '../program.js';
import type { Site } from '../site.js';
import type { ModeMessage, ProgramInput } from './programs/settings.js';

export interface Running {
  readonly child: ChildProcess;
  /** Returns the mode that a reader holds, or that an owner last registered. */
  mode(): string | undefined;
  /** Only for an owner. */
  readonly owns?: { readonly service: string; change(mode: string): void };
}

export interface Consumer extends Row {
  start(site: Site, login: Login): Promise<Running>;
}

function program(file: string, name: string, release?: Release): Consumer['start'] {
  return async (site, login) => {
    const service = release ? 'owner-released' : 'owner-current';
    const library = release && pathToFileURL(await releasedClient(release)).href;
    const input = { ...login, members: site.cluster.members, program: name, service, library };
    let held: string | undefined;
    const child = await site.run<ProgramInput, ModeMessage>(
      new URL(`programs/${file}.ts`, import.meta.url),
      input,
      ({ mode }) => {
        held = mode;
      },
    );
    const owns = { service, change: (mode: string) => void child.send({ mode }) };
    return { child, mode: () => held, ...(name === 'registration' && { owns }) };
  };
}

function command(site: Site, { user, password }: Login, ...args: string[]): ChildProcess {
  const { endpoints, directory } = site.cluster;
  const env = { HOME: directory, QUORATE_ENDPOINTS: endpoints.join(), QUORATE_USER: user, QUORATE_PASSWORD: password };
  const child = launch([process.execPath, packageFile('dist/cli/main.js'), ...args], {
    env,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  site.adopt(child, collect(child.stderr));
  return child;
}

async function fileSync(site: Site, login: Login): Promise<Running> {
  const directory = path.join(site.cluster.directory, 'synced');
  const file = path.join(directory, 'application.properties');
  return {
    child: command(site, login, 'config', 'sync', 'default/app', directory),
    mode: () => (existsSync(file) ? readFileSync(file, 'utf8').replace('mode=', '') : undefined),
  };
}

async function agent(site: Site, login: Login): Promise<Running> {
  const service = 'owner-agent';
  const directory = path.join(site.cluster.directory, 'agent.d');
  let defined = '';
  const define = (mode: string): void => {
    defined = mode;
    writeFileSync(
      path.join(directory, 'service.json'),
      JSON.stringify({ service: { name: service, port: Number(mode) } }),
    );
  };
  mkdirSync(directory);
  define('1');
  const flags = ['--node', 'host', '--address', '127.0.0.1', '--http', `127.0.0.1:${await freePort()}`, '--no-dns'];
  const child = command(site, login, 'agent', ...flags, '--config-dir', directory);
  const change = (mode: string): void => {
    define(mode);
    child.kill('SIGHUP');
  };
  return { child, mode: () => defined, owns: { service, change } };
}

function nativeClients(label: string, release?: Release): Consumer[] {
  return [
    { name: `${label}, config view`, start: program('native', 'config', release) },
    { name: `${label}, registry view`, start: program('native', 'instances', release) },
    { name: `${label}, registration`, start: program('native', 'registration', release) },
  ];
}

export const consumers: readonly Consumer[] = [
  ...nativeClients('TypeScript'),
  ...nativeClients('last release', lastRelease),
  { name: 'config sync', start: fileSync },
  { name: 'agent', start: agent },
  { name: 'HTTP', start: program('wire', 'http') },
  {
    name: 'etcd',
    start: program('packages', 'etcd'),
    gaps: { 're-created': 'As on etcd, a watch waits for a revision that the cluster has not reached.' },
  },
  { name: 'Consul mount', start: program('packages', 'consul key') },
  { name: 'Consul health', start: program('packages', 'consul health') },
  { name: 'ZooKeeper', start: program('wire', 'zookeeper') },
  { name: 'Eureka', start: program('packages', 'eureka') },
  { name: 'Nacos config', start: program('wire', 'nacos config') },
  { name: 'Nacos naming', start: program('wire', 'nacos naming') },
  { name: 'Apollo', start: program('wire', 'apollo') },
  { name: 'DNS', start: program('packages', 'dns') },
  { name: 'xDS', start: program('wire', 'xds') },
  { name: 'control: ignores errors', start: program('packages', 'etcd, no list'), isControl: true },
];
