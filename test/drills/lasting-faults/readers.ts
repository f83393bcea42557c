/** The programs that follow the drill's document and service. Each is started again for every event. */
import { Resolver } from 'node:dns/promises';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import * as z from 'zod';
import { present } from '../../../src/base/assert.js';
import { limits } from '../../../src/base/limits.js';
import { errorMessage } from '../../../src/base/thrown.js';
import { until } from '../../../src/testing/index.js';
import { Program } from '../../clients/contract/program.js';
import type { Launch } from '../../clients/languages.js';
import { collect, hasEnded, launch, stop } from '../../compat/processes.js';
import type { Site } from '../site.js';
import { endpointOf, type FaultCluster, maxStaleMs, type Name, type Place, ports, subject } from './cluster.js';
import type { FaultEvent } from './events.js';
import type { Reading } from './history.js';
import type { Installed } from './install.js';
import type { ViewInput } from './programs/view.js';

const { namespace, key, service } = subject;

/** One start of a reader. */
export interface Start {
  readonly site: Site<FaultCluster>;
  readonly event: FaultEvent;
  readonly place: Place;
  /** The members that the reader is configured with. */
  readonly members: readonly Name[];
  readonly token: string;
  /** A name of its own, for its service or its instance. */
  readonly ownName: string;
  /** A port of its own on its host. */
  readonly port: number;
  /** Aborts when the event is over. */
  readonly signal: AbortSignal;
  onStop(cleanup: () => Promise<unknown>): void;
}

export interface Running {
  /** Returns what the reader would use now, and rejects if it would fail. */
  read(): Promise<Reading> | Reading;
  /** The instance for which it holds a lease. Without an ID, it is the service's only one. */
  readonly instance?: { readonly service: string; readonly id?: string } | undefined;
  log?(): string;
}

export interface Reader {
  readonly name: string;
  /** By default, it runs in both. */
  readonly places?: readonly Place[];
  readonly isControl?: boolean;
  /** True if it starts during the fault, and not before. */
  readonly startsLate?: boolean;
  /** True if it keeps its last data while it reaches no fresh member. Other readers may fail then. */
  readonly keepsData?: boolean;
  /** True if its API has no age for the data that it keeps. */
  readonly hasNoAge?: boolean;
  /** It gets an age only with a change. A member that has just caught up may still call the last change stale. */
  readonly overstatesAge?: boolean;
  /** The known limits of the product that it runs into if it can reach only n3, by event. */
  readonly pinnedGaps?: Readonly<Record<string, string>>;
  /** How long it keeps using the result of a host name lookup. */
  readonly lookupCacheMs?: number;
  start(start: Start): Promise<Running>;
}

function environmentOf({ site: { cluster }, members, token, place, port }: Start): Record<string, string> {
  return {
    QUORATE_ENDPOINTS: members.map((name) => `https://${endpointOf(name)}`).join(),
    QUORATE_CACERT: cluster.certificates.file('ca.crt'),
    QUORATE_TOKEN: token,
    QUORATE_ADDRESS: cluster.addresses[place],
    PORT: String(port),
  };
}

/** The defaults of the JVM, and of Go for /etc/hosts. */
const lookupCacheMs: Readonly<Record<string, number>> = { Java: 30_000, Go: 5_000 };

/** A failed renewal makes a library leave its member, so a program that only reads is the harder case. */
function library([name, { command, env }]: [string, Launch], registers: boolean): Reader {
  return {
    name: registers ? `${name}, registered` : name,
    ...(!registers && { places: ['free'] }),
    keepsData: true,
    hasNoAge: true,
    lookupCacheMs: lookupCacheMs[name] ?? 0,
    async start(start) {
      const { cluster } = start.site;
      const line = [...cluster.launcherOf(start.place), ...command];
      const program = new Program(line, cluster.directory, { ...env, ...environmentOf(start) });
      start.onStop(() => program.end('SIGKILL'));
      const document = { name: `${namespace}/${key}` };
      await program.run('connect', registers ? { service: `${namespace}/${start.ownName}` } : {});
      if (registers) await program.run('register');
      await program.run('watch', document);
      return {
        read: async () => ({
          value: Number(await program.run('value', document)),
          // An instance's ID is its address.
          instances: await program.picks(`${namespace}/${service}`),
        }),
        instance: registers ? { service: start.ownName } : undefined,
        log: program.log,
      };
    },
  };
}

function view({ client }: Installed): Reader {
  return {
    name: 'TypeScript view',
    keepsData: true,
    async start(start) {
      const { site } = start;
      let latest: Reading | undefined;
      const child = await site.run<ViewInput, Reading>(
        new URL('programs/view.ts', import.meta.url),
        { client, namespace, service },
        (reading) => {
          latest = reading;
        },
        environmentOf(start),
        site.cluster.launcherOf(start.place),
      );
      start.onStop(() => stop(child, 'SIGKILL'));
      return { read: () => until('the view is ready', () => latest, 60_000, 250) };
    },
  };
}

/** Asks one server after another, as a host's resolver does. */
function resolving(servers: () => readonly string[]): Running {
  return {
    async read() {
      const errors: string[] = [];
      for (const server of servers()) {
        const resolver = new Resolver({ timeout: 2_000, tries: 1 });
        resolver.setServers([server]);
        try {
          return { instances: await resolver.resolve4(`${service}.${namespace}.service.quorate`) };
        } catch (error) {
          errors.push(errorMessage(error));
        }
      }
      throw new Error(errors.join());
    },
  };
}

const dns: Reader = {
  name: 'DNS',
  start: async (start) =>
    resolving(() => start.members.map((name) => `${start.site.cluster.addresses[name]}:${ports.dns}`)),
};

const ConsulEntries = z.array(z.object({ Service: z.object({ Address: z.string() }) }));

/** Follows the service with blocking queries, each of which waits for `waitMs`. */
function blocking({ token, signal }: Start, server: string, waitMs: number, parameters = ''): Running {
  let last: { readonly instances: string[]; readonly ageMs: number; readonly atMs: number } | Error = new Error(
    'there is no response yet',
  );
  async function follow(): Promise<void> {
    for (let index = '0'; !signal.aborted; await pause(250)) {
      const url = `http://${server}/v1/health/service/${service}?passing&index=${index}&wait=${waitMs}ms${parameters}`;
      // Consul adds up to a sixteenth to the wait.
      const timeout = new AbortController();
      const timer = setTimeout(() => timeout.abort(new Error('timed out')), (waitMs * 17) / 16 + 3_000);
      try {
        const headers = { 'x-consul-token': token };
        const response = await fetch(url, { headers, signal: AbortSignal.any([signal, timeout.signal]) });
        const body = await response.text();
        if (!response.ok) throw new Error(`HTTP ${response.status}: ${body}`);
        index = response.headers.get('x-consul-index') ?? '0';
        last = {
          instances: ConsulEntries.parse(JSON.parse(body)).map(({ Service }) => Service.Address),
          ageMs: Number(response.headers.get('x-consul-lastcontact')),
          atMs: performance.now(),
        };
      } catch (error) {
        [index, last] = ['0', new Error(errorMessage(error))];
      } finally {
        clearTimeout(timer);
      }
    }
  }
  void follow();
  return {
    read() {
      if (last instanceof Error) throw last;
      // A stale result keeps aging. The time since the last heartbeat is normal, and that result counts as current.
      const ageMs = last.ageMs < limits.staleAfterMs ? 0 : last.ageMs + performance.now() - last.atMs;
      return { instances: last.instances, ageMs };
    },
  };
}

/** Consul's default. */
const longWaitMs = 300_000;

/** Consul's clients take a single address. */
function consul(name: string, parameters = ''): Reader {
  return {
    name,
    places: ['pinned'],
    start: async (start) => blocking(start, endpointOf('n3'), start.event.isSilent ? 5_000 : longWaitMs, parameters),
  };
}

/** Starts an agent with one service, and reads through it. */
function agent(name: string, { script }: Installed, read: (start: Start, address: string) => Running): Reader {
  return {
    name,
    async start(start) {
      const { site, place, ownName, token } = start;
      const { cluster } = site;
      const address = `${cluster.addresses[place]}:${start.port}`;
      const flags = ['--node', ownName, '--address', cluster.addresses[place], '--insecure'];
      flags.push('--http', address, '--dns', address.replace(/\d+$/, String(start.port + 1)));
      flags.push('--cache-dir', path.join(cluster.directory, ownName));
      const child = launch([...cluster.launcherOf(place), process.execPath, script, 'agent', ...flags], {
        env: { PATH: process.env.PATH, HOME: cluster.directory, ...environmentOf(start) },
      });
      const logs = [collect(child.stdout), collect(child.stderr)];
      const log = () => logs.map((each) => each()).join('');
      site.adopt(child, log);
      start.onStop(() => stop(child, 'SIGKILL'));
      const request = {
        method: 'PUT',
        headers: { 'x-consul-token': token },
        body: JSON.stringify({ Name: ownName }),
      };
      const register = () => fetch(`http://${address}/v1/agent/service/register`, request);
      await site.until(`${name} has a service`, () =>
        register().then(
          ({ ok }) => ok,
          () => false,
        ),
      );
      return { ...read(start, cluster.addresses[place]), instance: { service: ownName }, log };
    },
  };
}

/** The unmodified example, which takes addresses and no token. It registers in the service that it watches. */
function plainGrpc({ plainGrpc: command }: Installed, startsLate: boolean): Reader {
  return {
    name: startsLate ? 'Plain gRPC, starting' : 'Plain gRPC',
    places: ['free'],
    startsLate,
    keepsData: true,
    async start({ site, members, place, ownName, port, onStop }) {
      const { cluster } = site;
      const endpoints = members.map((name) => `${cluster.addresses[name]}:${ports.client}`);
      const child = launch([...cluster.launcherOf(place), ...command, ownName, String(port)], {
        env: { PATH: process.env.PATH, QUORATE_ENDPOINTS: endpoints.join() },
      });
      onStop(() => stop(child, 'SIGKILL'));
      const [output, log] = [collect(child.stdout), collect(child.stderr)];
      const printed = (label: string) =>
        present([...output().matchAll(new RegExp(`^${label}: (.*)\n`, 'gm'))].at(-1)?.[1], `it has printed ${label}`);
      return {
        read() {
          if (hasEnded(child)) throw new Error('it has exited');
          const instances = printed('instances').split(' ');
          return { value: Number(printed('greeting')), instances: instances.map((each) => each.replace(/:\d+$/, '')) };
        },
        instance: { service, id: ownName },
        log,
      };
    },
  };
}

const control: Reader = {
  name: 'control: reads once',
  places: ['free'],
  isControl: true,
  async start(start) {
    const { read } = await dns.start(start);
    let first: Reading | undefined;
    return { read: async () => (first ??= await read()) };
  },
};

const silentWait = 'While no member responds, a blocking query learns the age only when its wait ends.';

export function readersOf(installed: Installed): Reader[] {
  return [
    ...Object.entries(installed.libraries).flatMap((each) => [library(each, false), library(each, true)]),
    view(installed),
    plainGrpc(installed, false),
    plainGrpc(installed, true),
    agent('Agent, DNS', installed, (start, host) => resolving(() => [`${host}:${start.port + 1}`])),
    {
      ...agent('Agent, Consul', installed, (start, host) => blocking(start, `${host}:${start.port}`, longWaitMs)),
      pinnedGaps: { frozen: silentWait, moved: silentWait },
      overstatesAge: true,
    },
    dns,
    consul('Consul'),
    consul('Consul, max_stale', `&stale&max_stale=${maxStaleMs}ms`),
    control,
  ];
}
