/** Command-line options that describe a service instance. */
import { type Command, InvalidArgumentError } from 'commander';
import type { Address } from '../base/settings/address.js';
import type { InstanceData } from '../client/registry/instance.js';
import { count, pair, port as portNumber } from '../terminal/parse.js';
import { type CheckOptions, checksOf } from './check-options.js';

export interface InstanceOptions extends CheckOptions {
  readonly id?: string;
  /** Named ports. A name without a number refers to the instance's main port. */
  readonly portName?: readonly (readonly [name: string, port?: number])[];
  readonly weight?: number;
  readonly zone?: string;
  readonly version?: string;
  readonly meta?: Readonly<Record<string, string>>;
}

export function addInstanceOptions(command: Command): Command {
  return command
    .option(
      '--port-name <name[=port]>',
      'name the main port, or add another port such as metrics=9090 (repeatable)',
      namedPort,
    )
    .option('--weight <n>', 'load-balancing weight, 1 to 10000 (default: 100)', weight)
    .option('--zone <zone>', 'zone that the instance runs in')
    .option('--version <text>', 'application version of the instance')
    .option('--meta <name=value>', 'instance metadata (repeatable)', pair);
}

export function weight(text: string): number {
  const value = count(text);
  if (value === 0)
    throw new InvalidArgumentError(
      `Expected 1 to 10000. To stop an instance's traffic, run "quorate service drain INSTANCE".`,
    );
  return value;
}

function namedPort(text: string, previous: InstanceOptions['portName'] = []): InstanceOptions['portName'] {
  const [, name, port] = /^([a-z0-9-]+)(?:=(.*))?$/.exec(text) ?? [];
  if (!name) throw new InvalidArgumentError('Expected a name of a-z, 0-9 and -, such as http or metrics=9090.');
  if (previous.some(([other]) => other === name)) throw new InvalidArgumentError('Port names must be unique.');
  return [...previous, port === undefined ? [name] : [name, portNumber(port)]];
}

/** @throws CommandError if a --check-* option applies to none of the health checks */
export function instanceData(
  name: Pick<InstanceData, 'namespace' | 'service'>,
  { host, port }: Address,
  options: InstanceOptions,
): InstanceData & { readonly id: string } {
  const checks = checksOf(options);
  return {
    ...name,
    id: options.id ?? `${host.replaceAll(/[^A-Za-z0-9.]+/g, '-')}-${port}`.replace(/^-+/, ''),
    address: host,
    port,
    ...(options.portName && {
      ports: Object.fromEntries(options.portName.map(([name, number = port]) => [name, number])),
    }),
    ...(options.weight === undefined ? {} : { weight: options.weight }),
    ...(options.zone === undefined ? {} : { zone: options.zone }),
    ...(options.version === undefined ? {} : { version: options.version }),
    ...(options.meta === undefined ? {} : { metadata: options.meta }),
    ...(checks.length === 0 ? {} : { checks }),
  };
}
