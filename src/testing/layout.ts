/** The addresses and the settings file of a cluster on this host. */
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { formatAddress } from '../base/settings/address.js';
import { nacosGrpcOffset } from '../base/settings/nacos-ports.js';
import { freeNacosPort, freePort, releasePort } from './ports.js';

/** The protocols that need a port of their own. All others use the client port. */
export const optionalListeners = ['dns', 'nacos', 'xds'] as const;
export type Listener = (typeof optionalListeners)[number];

/** A member's entry in the settings file. Each address is `host:port`. */
export interface MemberAddresses extends Readonly<Partial<Record<Listener, string>>> {
  readonly name: string;
  readonly client: string;
  readonly peer: string;
}

/** Returns members n1, n2, … on reserved ports. */
export async function membersOnFreePorts(
  count = 3,
  listeners: readonly Listener[] = [],
  host = '127.0.0.1',
): Promise<MemberAddresses[]> {
  const address = async (listener?: Listener) =>
    formatAddress({ host, port: await (listener === 'nacos' ? freeNacosPort() : freePort()) });
  const members: MemberAddresses[] = [];
  while (members.length < count) {
    const optional: Partial<Record<Listener, string>> = {};
    for (const listener of listeners) optional[listener] ??= await address(listener);
    members.push({ name: `n${members.length + 1}`, client: await address(), peer: await address(), ...optional });
  }
  return members;
}

export function releasePortsOf({ name: _, ...addresses }: MemberAddresses): void {
  for (const [listener, address] of Object.entries(addresses)) {
    const port = Number(address.split(':').at(-1));
    releasePort(port);
    if (listener === 'nacos') releasePort(port + nacosGrpcOffset);
  }
}

export const temporaryKeyName = 'temporary';

/** Writes a master key to the file that members read by default. */
export function writeKeyFile(directory: string): void {
  const line = `${temporaryKeyName} ${randomBytes(32).toString('base64')}\n`;
  writeFileSync(path.join(directory, 'secrets.keys'), line, { mode: 0o600 });
}

export function settingsFileIn(directory: string): string {
  return path.join(directory, 'cluster.yml');
}

/** Writes cluster.yml with one line per member. `rest` holds the other settings, as YAML. */
export function writeSettingsFile(
  directory: string,
  cluster: string,
  members: readonly MemberAddresses[],
  rest = '',
): void {
  // JSON is valid YAML.
  const list = members.map((member) => `  - ${JSON.stringify(member)}\n`);
  writeFileSync(settingsFileIn(directory), `cluster: ${cluster}\nmembers:\n${list.join('')}${rest}\n`);
}
