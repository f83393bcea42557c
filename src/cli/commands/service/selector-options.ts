/** Options that select instances. */
import type { Command } from 'commander';
import { InvalidArgumentError } from 'commander';
import type { Health, InstanceSelector, InstanceStatus } from '../../../client/instance.js';
import { list, pair } from '../../parse.js';

export interface SelectorOptions {
  readonly status?: readonly InstanceStatus[];
  readonly health?: readonly Health[];
  readonly zone?: readonly string[];
  readonly version?: readonly string[];
  readonly meta?: Readonly<Record<string, string>>;
  readonly where?: readonly string[];
}

export function addSelectorOptions(command: Command): Command {
  return command
    .option('--status <list>', 'only these: UP, DRAINING, DOWN, STARTING', statuses)
    .option('--health <list>', 'only these: PASSING, FAILING, SUSPECT, UNCHECKED', healths)
    .option('--zone <list>', 'only these zones', list)
    .option('--version <list>', 'only these versions', list)
    .option('--meta <name=value>', 'only with this metadata (may be repeated)', pair)
    .option(
      '--where <condition>',
      'only with such metadata: "key", "!key", "key!=value", "key in (a, b)", "key notin (a, b)" (may be repeated)',
      conditions,
    );
}

export function selectorOf(options: SelectorOptions): InstanceSelector {
  return {
    ...(options.status === undefined ? {} : { statuses: options.status }),
    ...(options.health === undefined ? {} : { healths: options.health }),
    ...(options.zone === undefined ? {} : { zones: options.zone }),
    ...(options.version === undefined ? {} : { versions: options.version }),
    ...(options.meta === undefined ? {} : { metadata: options.meta }),
    ...(options.where === undefined ? {} : { expressions: options.where }),
  };
}

function statuses(text: string, previous: readonly InstanceStatus[] = []): InstanceStatus[] {
  return [...previous, ...list(text).map(status)];
}

/** A status in any case. */
export function status(text: string): InstanceStatus {
  const upper = text.toUpperCase();
  if (upper === 'UP' || upper === 'DRAINING' || upper === 'DOWN' || upper === 'STARTING') return upper;
  throw new InvalidArgumentError('A status is UP, DRAINING, DOWN or STARTING.');
}

function healths(text: string, previous: readonly Health[] = []): Health[] {
  return [...previous, ...list(text).map(health)];
}

function health(text: string): Health {
  const upper = text.toUpperCase();
  if (upper === 'PASSING' || upper === 'FAILING' || upper === 'SUSPECT' || upper === 'UNCHECKED') return upper;
  throw new InvalidArgumentError('A health is PASSING, FAILING, SUSPECT or UNCHECKED.');
}

/** Not lists: a condition may have commas of its own. */
export function conditions(text: string, previous: readonly string[] = []): string[] {
  return [...previous, text];
}
