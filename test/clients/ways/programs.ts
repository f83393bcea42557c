/** The programs that follow the site's document and service. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { packageFile } from '../../../src/base/package.js';
import { formatAddress } from '../../../src/base/settings/address.js';
import { collect, hasEnded, launch, stop } from '../../compat/processes.js';
import { failoverExample } from '../../support/plain-grpc.js';
import { freePort } from '../../support/ports.js';
import { untilSucceeds } from '../../support/until.js';
import { checkout, isInstalled, type LibraryName, libraries } from '../contract/libraries.js';
import { Program } from '../contract/program.js';
import type { Launch } from '../languages.js';
import { subject } from './site.js';

const { namespace, service, key } = subject;

export interface Start {
  readonly launch: Launch;
  readonly directory: string;
  readonly env: NodeJS.ProcessEnv;
  readonly host: string;
  /** A name of its own, for its service or its instance. */
  readonly name: string;
  onStop(cleanup: () => unknown): void;
}

export interface Running {
  /** Returns the document's value. */
  value?(): Promise<string> | string;
  /** Returns the ports of a service's instances. Without `followsAny`, only those of the site's service. */
  ports?(service: string): Promise<number[]> | number[];
  readonly followsAny?: boolean;
  /** Sends a request to an instance of a service, and returns the body or "failed". */
  call?(service: string): Promise<string>;
  /** True if it has been told that its data is old. */
  knowsAge(): Promise<boolean> | boolean;
  /** Its own instance. Without an ID, it is the service's only one. */
  readonly instance?: { readonly service: string; readonly id?: string };
  log(): string;
}

export interface Subject {
  /** True if it renews its lease over HTTP/2, where only a GOAWAY moves it to a new connection. */
  readonly usesGrpc: boolean;
  isInstalled(): boolean;
  /** @param directory an empty directory for the result */
  build(directory: string): Promise<Launch>;
  start(start: Start): Promise<Running>;
}

function library(name: LibraryName): Subject {
  return {
    usesGrpc: libraries[name].protocol === 'grpc',
    isInstalled: () => isInstalled(name),
    build: (directory) => libraries[name].build(checkout, directory),
    async start({ launch: { command }, directory, env, name: own, onStop }) {
      const program = new Program(command, directory, { ...env, CALLER: libraries[name].callers[0] });
      onStop(() => program.end('SIGKILL'));
      const document = { name: `${namespace}/${key}` };
      await program.run('connect', { service: `${namespace}/${own}` });
      await program.run('register');
      await program.run('watch', document);
      return {
        value: () => program.run('value', document),
        ports: async (each) => (await program.picks(`${namespace}/${each}`)).map(Number),
        followsAny: true,
        call: (each) => program.call(`${namespace}/${each}`),
        knowsAge: () => /stale|cut off|no quorum|no leader/i.test(program.log()),
        instance: { service: own },
        log: program.log,
      };
    },
  };
}

/** Starts a process, and returns its output. Reading that fails once the process has exited. */
function spawnFor({ launch: { command }, directory, env, onStop }: Start, words: readonly string[]) {
  const child = launch([...command, ...words], {
    cwd: directory,
    env: { PATH: process.env.PATH, HOME: directory, ...env },
  });
  onStop(() => stop(child, 'SIGKILL'));
  const [output, errors] = [collect(child.stdout), collect(child.stderr)];
  return {
    log: () => output() + errors(),
    output() {
      assert.ok(!hasEnded(child), 'the program has exited');
      return output();
    },
  };
}

const cli = {
  usesGrpc: true,
  isInstalled: () => true,
  build: async () => ({ command: [process.execPath, packageFile('dist/bin/quorate.cjs')] }),
};

/** A Consul client follows the service through the agent, with blocking queries. */
const agent: Subject = {
  ...cli,
  usesGrpc: false,
  async start(start) {
    const { host, name, directory, onStop } = start;
    const [http, dns] = [await freePort(), await freePort()].map((port) => formatAddress({ host, port }));
    const flags = ['--node', name, '--address', host, '--http', `${http}`, '--dns', `${dns}`, '--cache-dir', directory];
    const { log } = spawnFor(start, ['agent', ...flags]);
    const register = { method: 'PUT', body: JSON.stringify({ Name: name }) };
    const stopping = new AbortController();
    onStop(() => stopping.abort());
    let last: { ports: number[]; ageMs: number } | Error = new Error('there is no response yet');
    async function query(each: string, index = '0') {
      const url = `http://${http}/v1/health/service/${each}?passing&index=${index}&wait=5m`;
      const response = await fetch(url, { signal: stopping.signal });
      const body = await response.text();
      assert.equal(response.status, 200, body);
      return {
        ports: JSON.parse(body).map(({ Service }: { Service: { Port: number } }) => Service.Port),
        ageMs: Number(response.headers.get('x-consul-lastcontact')),
        index: response.headers.get('x-consul-index') ?? '0',
      };
    }
    async function follow() {
      for (let index = '0'; !stopping.signal.aborted; await pause(100)) {
        const result = await query(service, index).catch((error: Error) => error);
        [last, index] = [result, result instanceof Error ? '0' : result.index];
      }
    }
    const isRegistered = async () => (await fetch(`http://${http}/v1/agent/service/register`, register)).ok;
    await untilSucceeds('the agent has a service', isRegistered, 40_000).catch((cause) => {
      throw new Error(log(), { cause });
    });
    void follow();
    return {
      async ports(each) {
        if (each !== service) return (await query(each)).ports;
        if (last instanceof Error) throw last;
        return last.ports;
      },
      followsAny: true,
      knowsAge: () => !(last instanceof Error) && last.ageMs > 2_000,
      instance: { service: name },
      log,
    };
  },
};

const sync: Subject = {
  ...cli,
  async start(start) {
    const files = path.join(start.directory, 'files');
    const { log, output } = spawnFor(start, ['config', 'sync', namespace, files]);
    return {
      value() {
        output();
        return readFile(path.join(files, key), 'utf8');
      },
      knowsAge: () => /its data is over 10 s old/.test(log()),
      log,
    };
  },
};

/** An unmodified program of examples/plain-grpc. It registers in the service that it watches. */
function example(build: Subject['build'], isInstalled = () => true): Subject {
  return {
    usesGrpc: true,
    isInstalled,
    build,
    async start(start) {
      const { log, output } = spawnFor(start, [start.name, String(start.env.PORT)]);
      const printed = (label: string) =>
        [...output().matchAll(new RegExp(`^${label}: (.*)\n`, 'gm'))].at(-1)?.[1] ?? '';
      return {
        value: () => printed('greeting'),
        ports: () => [...printed('instances').matchAll(/:(\d+)/g)].map(([, port]) => Number(port)),
        knowsAge: () => printed('stale') !== '',
        instance: { service, id: start.name },
        log,
      };
    },
  };
}

export const programs = {
  TypeScript: library('TypeScript'),
  Python: library('Python'),
  Go: library('Go'),
  Java: library('Java'),
  agent,
  'config sync': sync,
  'plain gRPC': example(async () => ({ command: [process.execPath, packageFile('examples/plain-grpc/main.mjs')] })),
  'failover.py': example(
    async () => ({ command: await failoverExample() }),
    () => isInstalled('Python'),
  ),
} as const satisfies Record<string, Subject>;

export type ProgramName = keyof typeof programs;
