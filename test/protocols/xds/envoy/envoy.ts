/** Runs a real Envoy with the bootstrap file of the guide. */
import type { ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import { killOnExit } from '../../../../src/base/system/leftovers.js';
import { freePort, until } from '../../../../src/testing/index.js';
import type { Programs } from '../../../support/programs.js';

export interface EnvoyOptions {
  /** The members' xDS addresses. */
  readonly servers: readonly string[];
  readonly namespace: string;
  readonly token?: string;
  /** The listener's `route_config_name`, if it is not the guide's. */
  readonly routes?: string | undefined;
}

export function guideBootstrap(): string {
  const guide = readFileSync(new URL('../../../../docs/guides/xds.md', import.meta.url), 'utf8');
  return /^## Envoy$[\s\S]*?^```yaml\n([\s\S]*?)^```/m.exec(guide)?.[1] ?? '';
}

function socketAddress(address: string) {
  const [host, port] = address.split(':');
  return { socket_address: { address: host, port_value: Number(port) } };
}

/** Starts Envoy in zone `a`, and returns the address of its listener once it is ready. */
export async function startEnvoy(programs: Programs, options: EnvoyOptions): Promise<string> {
  const { servers, namespace, token, routes = '_services' } = options;
  const address = `127.0.0.1:${await freePort()}`;
  const config = parse(guideBootstrap().replace('name: _services', `name: ${routes}`));
  Object.assign(config.node, { cluster: namespace, locality: { zone: 'a' }, metadata: { token } });
  const { listeners, clusters } = config.static_resources;
  listeners[0].address = socketAddress(address);
  clusters[0].load_assignment.endpoints[0].lb_endpoints = servers.map((server) => ({
    endpoint: { address: socketAddress(server) },
  }));
  const flags = ['--disable-hot-restart', '--concurrency', '2', '--config-yaml', JSON.stringify(config)];
  await untilReady(programs.start('envoy', flags));
  return address;
}

async function untilReady(envoy: ChildProcess): Promise<void> {
  killOnExit(envoy);
  let log = '';
  envoy.stderr?.on('data', (chunk) => {
    log += chunk;
  });
  envoy.on('error', ({ message }) => {
    log += `${message}; \`npm run verify -- all envoy\` installs it`;
  });
  await until('Envoy is ready', () => envoy.exitCode !== null || log.includes('starting workers'));
  if (envoy.exitCode !== null) throw new Error(`Envoy did not start: ${log}`);
}
