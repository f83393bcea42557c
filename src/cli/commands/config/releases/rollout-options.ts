/** Options that say how a release goes out. */

import { type Command, InvalidArgumentError } from 'commander';
import type { ReleaseStep, RolloutOptions } from '../../../../client/index.js';
import { count, duration, list } from '../../../parse.js';
import { RenamedOption } from '../../../renamed-option.js';
import { conditions } from '../../service/selector-options.js';

export interface StepOptions {
  readonly to?: readonly ReleaseStep[];
  readonly for?: number;
  readonly service?: readonly string[];
  readonly where?: readonly string[];
  readonly by?: string;
  readonly byHand?: boolean;
  readonly acceptRefusals?: number;
}

export function addRolloutOptions(command: Command): Command {
  return command
    .option(
      '--to <share>',
      'a step: at most so many consumers, or a share such as 25% (may be repeated; default: 1, 25%)',
      shares,
    )
    .option('--for <duration>', 'good time after which the guard takes the next step (default: 5m)', duration)
    .option('--service <list>', 'steps choose only among these: namespace/service', list)
    .option(
      '--where <condition>',
      'only among those with such a label, zone, version or instance (may be repeated)',
      conditions,
    )
    .option(
      '--by <label>',
      'choose consumers with the same value of this label, or the same zone, version or instance, together',
    )
    .addOption(
      new RenamedOption(
        '--accept-rejections <n>',
        '--accept-refusals',
        'number of consumers that may reject the new version as invalid',
      ).argParser(count),
    )
    .addOption(
      new RenamedOption(
        '--manual',
        '--by-hand',
        'disable canary analysis; control the release with "config advance", "promote" and "abort"',
      ).conflicts(['for', 'acceptRefusals']),
    );
}

export function hasRollout({ to, for: forMs, service, where, by, byHand, acceptRefusals }: StepOptions): boolean {
  return (to ?? forMs ?? service ?? where ?? by ?? byHand ?? acceptRefusals) !== undefined;
}

export function rolloutOptions(options: StepOptions): RolloutOptions {
  const {
    to = [{ count: 1 }, { percent: 25 }],
    service: services,
    where: expressions,
    by,
    byHand,
    acceptRefusals,
  } = options;
  return {
    steps: to.map((step) => ({ ...step, services, expressions, by, forMs: options.for })),
    byHand,
    acceptRefusals,
  };
}

function shares(text: string, previous: readonly ReleaseStep[] = []): ReleaseStep[] {
  const steps = text.split(',').map((part) => {
    const [, digits, percent] = /^(\d{1,9}) ?(%?)$/.exec(part.trim()) ?? [];
    if (!digits)
      throw new InvalidArgumentError(
        "Give a whole number of consumers, or a share such as 25%. To name them: --to 100% --where 'instance in (w1, w2)'.",
      );
    return percent ? { percent: Number(digits) } : { count: Number(digits) };
  });
  const all = [...previous, ...steps];
  if (falls(all, 'count') || falls(all, 'percent'))
    throw new InvalidArgumentError('A step includes those before it, so it cannot be smaller: --to 10% --to 50%.');
  return all;
}

function falls(steps: readonly ReleaseStep[], measure: 'count' | 'percent'): boolean {
  return steps.flatMap((step) => step[measure] ?? []).some((size, i, sizes) => size < (sizes[i - 1] ?? 0));
}
