/** The programs that relay the registry: the agent, and the Kubernetes and region syncs. The size counts instances. */
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { freePorts, until } from 'quorate/testing';
import { removeDirectory, temporaryDirectory } from '../../src/testing/cleanup.js';
import { MemberProcesses } from '../../src/testing/member-processes.js';
import { registryService } from '../../src/wire/proto/gen/quorate.js';
import { FakeApiServer } from '../../test/programs/kubernetes/fake-api-server.js';
import { Api } from '../consul/api.js';
import { call } from '../driver/ask.js';
import { inParallel } from '../in-parallel.js';
import type { Group } from './group.js';
import { cpuMsOf, orClose } from './servers.js';
import { instancesPerService, namespace, Store } from './store.js';

const changesPerSample = 10;
const waitMs = 120_000;

interface Site {
  /** An empty member. */
  readonly store: Store;
  readonly checkout: string;
  readonly size: number;
  readonly directory: string;
  /** Starts the program that is measured, connected to `store`. */
  run(...args: string[]): void;
  onClose(step: () => unknown): void;
}

/** @param start returns a function that makes a change, and waits until it has been relayed */
function relay(row: string, start: (site: Site) => Promise<(version: number) => Promise<unknown>>): Group {
  return {
    rows: [row],
    sizes: [200, 2_000],
    async prepare(checkout, size) {
      const store = await Store.start(checkout, size);
      const directory = temporaryDirectory('bench-changes-');
      const processes = new MemberProcesses();
      const steps: (() => unknown)[] = [
        () => processes.killAll(),
        () => store.stop(),
        () => removeDirectory(directory),
      ];
      const close = async () => {
        for (const step of steps) await step();
      };
      const env = {
        QUORATE_ENDPOINTS: store.member.client,
        QUORATE_CONTEXTS_FILE: path.join(directory, 'contexts.json'),
      };
      const run = (...args: string[]) =>
        void processes.start(row, [process.execPath, path.join(checkout, 'dist/cli/main.js'), ...args], { env });
      return orClose(close, async () => {
        const change = await start({ store, checkout, size, directory, run, onClose: (step) => steps.push(step) });
        let version = 0;
        const measure = async () => {
          const cpuMs = await cpuMsOf(processes.pid(row), async () => {
            for (let n = 0; n < changesPerSample; n++) await change(++version);
          });
          return { 'program CPU, ms': cpuMs / changesPerSample };
        };
        return { measure, close };
      });
    },
  };
}

function registerAll(store: Store, size: number): Promise<void> {
  return inParallel(size, 64, async (n) => void (await store.register(n, 0)));
}

function untilListed({ connection }: Store, service: string, port: number): Promise<unknown> {
  const isListed = async () =>
    (await call(connection, registryService.listInstances, { namespace, service })).instances.some(
      (instance) => instance.port === port,
    );
  return until(`${service} has an instance with port ${port}`, isListed, waitMs, 5);
}

/** The agent has every service in its cache. */
const agent = relay('agent', async ({ store, size, directory, run, onClose }) => {
  await registerAll(store, size);
  const [port] = await freePorts(1);
  const api = new Api(`127.0.0.1:${port}`);
  onClose(() => api.close());
  run('agent', '--http', api.address, '--no-dns', '--node', 'host', '--address', '127.0.0.1', '--cache-dir', directory);
  const read = (n: number) => api.ask('GET', `health/service/s${n}`);
  await until('the agent responds', async () => (await read(0).catch(() => undefined))?.status === 200, waitMs);
  for (let n = 0; n < size / instancesPerService; n++) await read(n);
  return async (version) => {
    await store.register(0, version);
    if (!(await read(0)).text.includes(`"Port":${1_000 + version}`)) throw new Error('the agent has an old list');
  };
});

const region = relay('region-sync', async ({ store, checkout, size, directory, run, onClose }) => {
  const source = await Store.start(checkout, size);
  onClose(() => source.stop());
  await registerAll(source, size);
  const contexts = { eu: { endpoints: [source.member.client] } };
  await writeFile(path.join(directory, 'contexts.json'), JSON.stringify({ contexts }), { mode: 0o600 });
  run('region', 'sync', '--name', 'eu', '--source-context', 'eu', '--services', `${namespace}/*`, '--always');
  for (let n = 0; n < size / instancesPerService; n++) await untilListed(store, `s${n}`, 1_000);
  return async (version) => {
    await source.register(0, version);
    await untilListed(store, 's0', 1_000 + version);
  };
});

const kubernetes = relay('kubernetes-sync', async ({ store, size, run, onClose }) => {
  const api = new FakeApiServer();
  const url = await api.start();
  onClose(() => api.stop());
  const labels = { 'quorate/export': 'true' };
  const putSlice = (name: string, port: number) =>
    api.put('prod/endpointslices', {
      metadata: { name, labels: { ...labels, 'kubernetes.io/service-name': name } },
      addressType: 'IPv4',
      ports: [{ name: 'http', port, protocol: 'TCP' }],
      endpoints: Array.from({ length: instancesPerService }, (_, n) => ({
        addresses: [`127.1.0.${n + 1}`],
        conditions: { ready: true, serving: true, terminating: false },
        targetRef: { kind: 'Pod', name: `${name}-${n}` },
      })),
    });
  const names = Array.from({ length: size / instancesPerService }, (_, n) => `s${n}`);
  for (const name of names) {
    const spec = {
      selector: { app: name },
      ipFamilies: ['IPv4'],
      ports: [{ name: 'http', port: 80, protocol: 'TCP' }],
    };
    api.put('prod/services', { metadata: { name, labels }, spec, status: {} });
    putSlice(name, 1_000);
  }
  run('kubernetes', 'sync', '--name', 'k8s', '--namespace', `prod=${namespace}`, '--api-server', url);
  for (const name of names) await untilListed(store, name, 1_000);
  return (version) => {
    putSlice('s0', 1_000 + version);
    return untilListed(store, 's0', 1_000 + version);
  };
});

export const relays = [agent, region, kubernetes];
