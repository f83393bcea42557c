/** The discovery drill's consumers, the host agent, and the programs of the library guides. */
import type { ChildProcess } from 'node:child_process';
import { cpSync, mkdirSync } from 'node:fs';
import path from 'node:path';
import { present } from '../../../src/base/assert.js';
import { packageFile } from '../../../src/base/package.js';
import { freePort, until } from '../../../src/testing/index.js';
import { Greeter } from '../../clients/greeter.js';
import type { Launch } from '../../clients/languages.js';
import { launch } from '../../compat/processes.js';
import { startEnvoy } from '../../protocols/xds/envoy/envoy.js';
import { httpGet } from '../../support/http-get.js';
import { Programs } from '../../support/programs.js';
import { type Consumer, control, nodeConsumers } from '../discovery/consumers.js';
import type { ConsumerInput } from '../discovery/programs/consume.js';

/** One start of a consumer. */
export interface Start {
  readonly input: ConsumerInput;
  /** The environment of Quorate's own clients: TLS, the token and the directory for cached instances. */
  readonly env: Readonly<Record<string, string>>;
  /** Names the host. Starts with the same name share their cached instances. */
  readonly host: string;
  /** A directory that all starts of this consumer share. */
  readonly directory: string;
  onStop(cleanup: () => unknown): void;
}

export interface OutageConsumer extends Consumer {
  readonly grants?: readonly string[];
  /** What it remembers about a service: nothing, what it has read since it started, or that and a file. */
  readonly cache: 'none' | 'memory' | 'file';
  /** True if the client takes a single address. */
  readonly knowsOnlyN3?: boolean;
  /** True if the running consumer is replaced before each event, because earlier events would slow it down. */
  readonly isRestarted?: boolean;
  /** Starts whatever the program talks to, and returns changes to the program's input. */
  start?(start: Start): Promise<Partial<ConsumerInput>>;
}

const withTls = async ({ input }: Start) => ({
  members: input.members.map((member) => ({ ...member, client: `https://${member.client}` })),
});

function node(name: string, more: Partial<OutageConsumer>): OutageConsumer {
  const { gaps: _, ...consumer } = present(
    nodeConsumers.find((each) => each.name === name),
    `the discovery drill has ${name}`,
  );
  return { ...consumer, cache: 'memory', ...more };
}

function killOnStop({ onStop }: Start, child: ChildProcess): void {
  onStop(() => child.kill('SIGKILL'));
}

function agent(name: string, from: string): OutageConsumer {
  return node(from, {
    name,
    cache: 'file',
    grants: ['node write *'],
    async start(start) {
      const { env, host } = start;
      const [client, dns] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
      const flags = ['--node', `${from}-${host}`, '--http', client, '--dns', dns, '--cache-dir', start.directory];
      killOnStop(
        start,
        launch([process.execPath, packageFile('dist/cli/main.js'), 'agent', ...flags], { env, stdio: 'ignore' }),
      );
      // The agent responds to this path by itself.
      const listens = () => httpGet(`http://${client}/`).then(Boolean, ({ code }) => code !== 'ECONNREFUSED');
      await until('the agent listens', listens, 60_000, 250);
      return { members: [{ name: 'agent', client, dns, peer: '' }] };
    },
  });
}

function library([name, command]: [string, Launch]): OutageConsumer {
  const service = `${name}/greeter`;
  let first: { readonly host: string; readonly port: number } | undefined;
  return {
    name,
    namespace: name,
    program: 'proxied',
    cache: 'file',
    grants: [`config read ${service}.json`, `service register ${service}`],
    async prepare({ admin }) {
      await admin.config.put(`${service}.json`, { message: 'Hello' });
      return {};
    },
    async start(start) {
      const { directory, host } = start;
      const port = await freePort();
      const fileOf = (owner: number, kind: string) => path.join(directory, `${owner}.${kind}`);
      mkdirSync(directory, { recursive: true });
      // The programs name their caches after their ports. Documents are never served stale, so every start needs that cache.
      for (const kind of host === first?.host ? ['cache', 'services'] : ['cache'])
        if (first) cpSync(fileOf(first.port, kind), fileOf(port, kind), { recursive: true });
      first ??= { host, port };
      // The drill calls the greeter on loopback.
      const env = { ...start.env, QUORATE_SERVICE: service, QUORATE_ADDRESS: '127.0.0.1' };
      const greeter = new Greeter(command, port, directory, env);
      killOnStop(start, greeter.child);
      await until(`${name} has started`, () => greeter.get(), 60_000, 250).catch((error) => {
        throw new Error(`${error.message}: ${greeter.log().slice(-500)}`);
      });
      return { proxy: `127.0.0.1:${greeter.port}`, callPath: `/call/${name}/` };
    },
  };
}

const envoy: OutageConsumer = {
  name: 'Envoy',
  namespace: 'envoy',
  program: 'proxied',
  cache: 'memory',
  async start({ input: { members, namespace, token }, onStop }) {
    const programs = new Programs();
    onStop(() => programs.endAll());
    return {
      proxy: await startEnvoy(programs, { servers: members.flatMap(({ xds }) => xds ?? []), namespace, token }),
    };
  },
};

export function outageConsumers(libraries: Readonly<Record<string, Launch>>): OutageConsumer[] {
  return [
    node('ServicePicker', { cache: 'file', start: withTls }),
    node('gRPC, quorate:///', { cache: 'file', start: withTls }),
    ...Object.entries(libraries).map(library),
    agent('Agent, DNS', 'DNS'),
    agent('Agent, Consul', 'Consul'),
    // grpc-js-xds 1.14 never resets its backoff, which reaches 30 s by the ninth event.
    node('gRPC, xds:///', { isRestarted: true }),
    envoy,
    node('DNS', { cache: 'none' }),
    node('Consul', { knowsOnlyN3: true }),
    // The drill would otherwise wait 30 s after every event.
    node('Eureka', { start: async () => ({ refreshMs: 5_000 }) }),
    node('Nacos', {}),
  ];
}

/** It never learns of the instance that is added after each event. */
export const outageControl: OutageConsumer = { ...control, notApplicable: {}, cache: 'memory' };
