/** Decides which instance a program is and where it listens, by the same rules as the Python, Go and Java libraries. */
import { hostname, networkInterfaces } from 'node:os';
import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { isName } from '../../base/names.js';
import { isWildcardAddress } from '../../base/registry/host.js';
import { type Address, bracketsHint, parseAddress, withoutBrackets } from '../../base/settings/address.js';
import { sourceAddress } from '../../net/udp-target.js';
import { invalidArgument, text } from '../checks.js';
import { reasonOf } from '../errors.js';
import type { Input } from '../options.js';
import type { InstanceData } from '../registry/instance.js';
import { parseInstanceName, parseServiceName } from '../registry/names.js';
import { routeAddress } from '../registry/own-address.js';
import { waitFor } from '../waiters.js';

/** The fields of an instance that a program can set. */
export type InstanceOptions = Input<
  Partial<
    Pick<InstanceData, 'id' | 'address' | 'port' | 'zone' | 'version' | 'weight' | 'metadata' | 'checks' | 'ports'>
  >
>;

export interface Placement {
  /** Its address is a wildcard while this host has no route to the cluster. */
  readonly instance: InstanceData;
  readonly listen: Address;
  /** True under `quorate run --service`, which registers and drains the instance. */
  readonly isSupervised: boolean;
}

export interface Routes {
  /** Returns this host's address on the route to the cluster, or undefined if that route is not known. */
  toCluster(wildcard: string | undefined): Promise<string | undefined>;
  /** Returns the address or name that this host most likely has. */
  likelyHost(): Promise<string>;
}

const lookupMs = 2_000;
/** These addresses are reserved for documentation, so only a default route leads to them. */
const elsewhere = ['192.0.2.1', '2001:db8::1'];

/** @throws QuorateError INVALID_NAME, INVALID_FIELD */
export async function place(
  name: string,
  options: InstanceOptions,
  env: NodeJS.ProcessEnv,
  routes: Routes,
): Promise<Placement> {
  // A wrong name in the code must not go unnoticed for as long as a variable overrides it.
  const own = serviceOf(name);
  const { weight, metadata, checks, ports } = options;
  const supervised = env.QUORATE_INSTANCE ? parseInstanceName(env.QUORATE_INSTANCE) : undefined;
  const port = portOf(supervised ? undefined : options.port, env.PORT);
  const chosen = (supervised && env.QUORATE_INSTANCE_ADDRESS) || options.address || env.QUORATE_ADDRESS;
  const given = chosen ? text(chosen, 'address') : undefined;
  const { address, host } = await locate(given, routes);
  const instance = {
    ...(env.QUORATE_SERVICE ? serviceOf(env.QUORATE_SERVICE) : own),
    id: options.id ?? `${host}-${port}`.replaceAll(/[^A-Za-z0-9.]+/g, '-').replace(/^-/, ''),
    ...supervised,
    address,
    port,
    zone: options.zone ?? env.QUORATE_ZONE ?? '',
    version: options.version ?? env.QUORATE_VERSION ?? '',
    ...(weight !== undefined && { weight }),
    ...(metadata && { metadata }),
    ...(checks && { checks }),
    ...(ports && { ports }),
  };
  const listen = listenAddress(env.QUORATE_LISTEN) ?? { host: withoutBrackets(given ?? address), port };
  return { instance, listen, isSupervised: supervised !== undefined };
}

/** Checks the characters too, because no member sees the name before the program has started to listen. */
function serviceOf(name: string): Pick<InstanceData, 'namespace' | 'service'> {
  const parts = parseServiceName(name);
  if (isName(parts.namespace) && isName(parts.service)) return parts;
  const rule = `start with an ASCII letter or digit, and have at most ${limits.nameLength} ASCII letters, digits and . _ -`;
  throw new QuorateError('INVALID_NAME', `'${name}' is not a valid service name: each part must ${rule}`);
}

/** Returns the address to register, and the host that names the instance. */
async function locate(given: string | undefined, routes: Routes): Promise<{ address: string; host: string }> {
  if (given !== undefined && !isWildcardAddress(given)) return { address: given, host: given };
  const route = await routes.toCluster(given);
  if (route !== undefined) return { address: route, host: route };
  // The ID should not depend on whether DNS works, because a canary keeps its release by its ID.
  const host = await routes.likelyHost();
  return { address: given ?? (host.includes(':') ? '::' : '0.0.0.0'), host };
}

function portOf(option: number | undefined, variable: string | undefined): number {
  const isValid = (port: number) => Number.isInteger(port) && port >= 1 && port <= 65_535;
  if (option !== undefined) {
    if (isValid(option)) return option;
    throw invalidArgument('port', 'an integer from 1 to 65535', option);
  }
  const port = Number(variable || 8080);
  if (isValid(port)) return port;
  throw invalidVariable('PORT', 'a number from 1 to 65535', variable);
}

function listenAddress(variable: string | undefined): Address | undefined {
  if (!variable) return undefined;
  const address = parseAddress(variable.replace(/^:(?=\d+$)/, '0.0.0.0:'));
  if (address) return address;
  throw invalidVariable('QUORATE_LISTEN', 'host:port', variable, bracketsHint(variable));
}

function invalidVariable(field: string, rule: string, value: string | undefined, hint = ''): QuorateError {
  return new QuorateError('INVALID_FIELD', `${field} must be ${rule}, not ${JSON.stringify(value)}${hint}`, { field });
}

/** Asks the routing table, which sends no packets. */
export function hostRoutes(endpoints: readonly string[] | undefined): Routes {
  return {
    toCluster: (wildcard) =>
      waitFor(routeAddress(endpoints, wildcard), { timeoutMs: lookupMs }).catch((error: unknown) => {
        if (reasonOf(error) === 'INVALID_FIELD') throw error;
        return undefined;
      }),
    async likelyHost() {
      const routed = await Promise.all(elsewhere.map((each) => sourceAddress(each).catch(() => undefined)));
      return routed.find(Boolean) ?? firstInterface() ?? hostname();
    },
  };
}

function firstInterface(): string | undefined {
  const all = Object.values(networkInterfaces()).flatMap((each) => each ?? []);
  const usable = all.filter(({ internal, address }) => !internal && !/^(169\.254\.|fe80:)/.test(address));
  return (usable.find(({ family }) => family === 'IPv4') ?? usable[0])?.address;
}
