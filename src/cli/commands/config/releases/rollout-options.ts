/** Options that define the steps of a canary release. */

import { type Command, InvalidArgumentError, Option } from 'commander';
import { QuorateError } from '../../../../base/errors.js';
import type { CanaryOptions, ReleaseStep } from '../../../../client/index.js';
import { CommandError, CommandExit } from '../../../../terminal/exit-codes.js';
import { count, duration, list, positive } from '../../../../terminal/parse.js';
import { tolerateOption } from '../../../../terminal/tolerate-option.js';
import { conditions } from '../../service/selector-options.js';

export interface StepOptions {
  readonly to?: readonly ReleaseStep[];
  readonly for?: number;
  readonly service?: readonly string[];
  readonly where?: readonly string[];
  readonly by?: string;
  readonly approveAfter?: readonly number[];
  readonly condition?: readonly string[];
  readonly bake?: number;
  readonly tolerate?: readonly string[];
  readonly manual?: boolean;
  readonly acceptRejections?: number;
}

/** Adds the options that a release policy has too. */
export function addStepOptions(command: Command): Command {
  return command
    .option(
      '--to <share>',
      'add a canary step: a maximum number of consumers, or a percentage such as 25% (repeatable; default: 1, 25%)',
      parseSteps,
    )
    .option('--for <duration>', 'how long a step must stay healthy before the release advances (default: 5m)', duration)
    .option(
      '--approve-after <step>',
      'after the step with this number, wait for "config advance" while the analysis goes on (repeatable)',
      (text: string, previous: readonly number[] = []) => [...previous, positive(text)],
    )
    .option('--service <list>', 'choose consumers only from these services: namespace/service', list)
    .option(
      '--where <condition>',
      'choose only consumers with a matching label, zone, version or instance (repeatable)',
      conditions,
    )
    .option(
      '--by <label>',
      'select consumers in groups that share this label, or the same zone, version or instance',
      label,
    )
    .option(
      '--condition <promql>',
      "roll back unless this PromQL query meets its threshold, as in 'max(queue_length) < 100' (repeatable)",
      (text: string, previous: readonly string[] = []) => [...previous, text],
    )
    .option(
      '--bake <duration>',
      'after the last step, keep analyzing all consumers for this long before the promotion',
      duration,
    )
    .addOption(tolerateOption());
}

export function addRolloutOptions(command: Command): Command {
  return addStepOptions(command)
    .option('--accept-rejections <n>', 'number of consumers that may reject the new version as invalid', count)
    .addOption(
      new Option(
        '--manual',
        'disable canary analysis; control the release with "config advance", "promote" and "abort"',
      ).conflicts(['for', 'acceptRejections', 'condition', 'bake', 'tolerate', 'approveAfter']),
    );
}

export function hasSteps({ to, for: forMs, service, where, by, approveAfter }: StepOptions): boolean {
  return (to ?? forMs ?? service ?? where ?? by ?? approveAfter) !== undefined;
}

export function hasRollout(options: StepOptions): boolean {
  const { manual, acceptRejections, condition, bake, tolerate } = options;
  return hasSteps(options) || (manual ?? acceptRejections ?? condition ?? bake ?? tolerate) !== undefined;
}

export function rolloutOptions(options: StepOptions): CanaryOptions {
  const {
    to = [{ count: 1 }, { percent: 25 }],
    service: services,
    where: expressions,
    by,
    manual,
    acceptRejections,
    approveAfter = [],
  } = options;
  if (approveAfter.some((step) => step > to.length))
    throw new CommandError(
      `--approve-after must name one of the ${to.length} steps; add more with --to`,
      CommandExit.USAGE,
    );
  return {
    steps: to.map((step, at) => ({
      ...step,
      services,
      expressions,
      by,
      forMs: options.for,
      ...(approveAfter.includes(at + 1) && { approval: true }),
    })),
    preferPolicySteps: !options.to,
    conditions: options.condition,
    bakeMs: options.bake,
    tolerate: options.tolerate,
    manual,
    acceptRejections,
  };
}

/** How the cluster's errors start for each invalid field of a step, and the same words in terms of flags. */
const flagNames: readonly (readonly [field: RegExp, flag: string])[] = [
  [/^steps\[\d+\]\.percent/, 'a percentage in --to'],
  [/^steps\[\d+\]\.count/, 'a number of consumers in --to'],
  [/^steps\[\d+\]\.by/, '--by'],
  [/^steps\[\d+\]\.who\.services/, '--service'],
  [/^steps\[\d+\]\.who\.expressions/, '--where'],
  [/^steps\[\d+\] must last/, '--for must be'],
  [/^steps\[\d+\] lasts/, '--for is'],
  [/^steps(?= has \d+ entries)/, '--to'],
  [/^bake_ms must last/, '--bake must be'],
  [/^bake_ms lasts/, '--bake is'],
  [/^conditions(?:\[\d+\])?(?= (?:must|has|is|needs) )/, '--condition'],
];

/** Rethrows an error. If it is about a field of a release step, the message names the flag that set the field. */
export function rethrowWithFlagNames(error: unknown): never {
  if (!(error instanceof QuorateError)) throw error;
  const message = flagNames.reduce((text, [field, flag]) => text.replace(field, flag), error.message);
  throw message === error.message ? error : new QuorateError(error.reason, message, error.metadata);
}

function label(text: string): string {
  if (text === '') throw new InvalidArgumentError('Expected a label, such as zone.');
  return text;
}

function parseSteps(text: string, previous: readonly ReleaseStep[] = []): ReleaseStep[] {
  const steps = text.split(',').map((part) => {
    const [, digits, percent] = /^(\d{1,9}) ?(%?)$/.exec(part.trim()) ?? [];
    if (!digits)
      throw new InvalidArgumentError(
        "Expected a whole number of consumers, or a percentage such as 25%. To select consumers by name: --to 100% --where 'instance in (w1, w2)'.",
      );
    return percent ? { percent: Number(digits) } : { count: Number(digits) };
  });
  const all = [...previous, ...steps];
  if (decreases(all, 'count') || decreases(all, 'percent'))
    throw new InvalidArgumentError(
      'Steps are cumulative, so a step cannot be smaller than the previous one: --to 10% --to 50%.',
    );
  return all;
}

function decreases(steps: readonly ReleaseStep[], measure: 'count' | 'percent'): boolean {
  return steps.flatMap((step) => step[measure] ?? []).some((size, i, sizes) => size < (sizes[i - 1] ?? 0));
}
