/** The options and display of a service's routing settings. */

import { type Command, InvalidArgumentError, Option } from 'commander';
import type { AllFields } from '../../../base/all-fields.js';
import { limits } from '../../../base/limits.js';
import { remainingPercent, retryCodes } from '../../../base/registry/traffic.js';
import type { RetryCode, Routing, ServiceInfo, VersionShare } from '../../../client/index.js';

export interface RoutingOptions {
  readonly split?: readonly VersionShare[];
  readonly removeSplit?: boolean;
  readonly hashHeader?: string;
  readonly removeHashHeader?: boolean;
  readonly retryAttempts?: number;
  readonly retryOn?: readonly RetryCode[];
  readonly removeRetry?: boolean;
}

export function addRoutingOptions(command: Command): Command {
  const options = [
    new Option(
      '--split <version=percent>',
      'send a share of the traffic to a version, such as v2=5% (repeatable; replaces the current split)',
    ).argParser(shares),
    new Option('--remove-split', 'stop splitting traffic by version').conflicts('split'),
    new Option('--hash-header <name>', 'request header that consistent_hash hashes'),
    new Option('--remove-hash-header', 'remove the hash header').conflicts('hashHeader'),
    new Option(
      '--retry-attempts <n>',
      `retry failed calls, up to this many attempts in total: 2 to ${limits.maxRetryAttempts} (default: 3)`,
    ).argParser(attempts),
    new Option(
      '--retry-on <codes>',
      `gRPC status codes to retry: ${retryCodes.join(', ')} (default: UNAVAILABLE)`,
    ).argParser(codes),
    new Option('--remove-retry', 'remove the retry policy').conflicts(['retryAttempts', 'retryOn']),
  ];
  for (const option of options) command.addOption(option.helpGroup('Routing:'));
  return command;
}

/** Returns the changed routing settings, or undefined if the options do not mention them. */
export function changedRouting(before: Routing, options: RoutingOptions): Routing | undefined {
  const { split, removeSplit, hashHeader, removeHashHeader, retryAttempts, retryOn, removeRetry } = options;
  const given = [split, removeSplit, hashHeader, removeHashHeader, retryAttempts, retryOn, removeRetry];
  if (given.every((option) => option === undefined)) return undefined;
  const retry =
    retryAttempts || retryOn
      ? ({
          maxAttempts: retryAttempts ?? before.retry?.maxAttempts,
          codes: retryOn ?? before.retry?.codes,
        } satisfies AllFields<NonNullable<Routing['retry']>>)
      : before.retry;
  return {
    split: removeSplit ? [] : (split ?? before.split),
    hashHeader: removeHashHeader ? undefined : (hashHeader ?? before.hashHeader),
    retry: removeRetry ? undefined : retry,
  } satisfies AllFields<Routing>;
}

/** Returns a title and a text for each routing setting that is set. */
export function routingRows({ routing }: ServiceInfo): [string, string][] {
  const rows: [string, string][] = [];
  if (routing?.hashHeader) rows.push(['hash header', routing.hashHeader]);
  if (routing?.retry)
    rows.push(['retry', `up to ${routing.retry.maxAttempts} attempts on ${routing.retry.codes.join(', ')}`]);
  if (routing && routing.split.length > 0) {
    const listed = routing.split.map(({ version, percent }) => `${version} ${percent}%`);
    rows.push(['split', `${listed.join(', ')}, other versions ${remainingPercent(routing.split)}%`]);
  }
  return rows;
}

function shares(text: string, previous: readonly VersionShare[] = []): VersionShare[] {
  // A version may itself contain "," or "=".
  const parsed = text.split(/(?<=%)\s*,\s*/).map((part) => {
    const [, version, percent] = /^(.+)=(\d+(?:\.\d+)?)%$/.exec(part) ?? [];
    // Reject shares that lack their "%" or are not separated by a comma, which would otherwise read as one version.
    if (version === undefined || /=[\d.]+[%,]|^\s|\s$/.test(version))
      throw new InvalidArgumentError('Expected a version and a percentage, such as v2=5% or v1=90%,v2=10%.');
    return { version, percent: Number(percent) };
  });
  return [...previous, ...parsed];
}

function attempts(text: string): number {
  if (/^\d+$/.test(text) && Number(text) >= 2 && Number(text) <= limits.maxRetryAttempts) return Number(text);
  throw new InvalidArgumentError(
    `Expected 2 to ${limits.maxRetryAttempts}, including the first attempt. To disable retries, use --remove-retry.`,
  );
}

function codes(text: string, previous: readonly RetryCode[] = []): RetryCode[] {
  const parsed = text.split(',').map((name) => {
    const code = retryCodes.find((known) => known === name.trim().toUpperCase().replaceAll('-', '_'));
    if (!code) throw new InvalidArgumentError(`Expected one or more of ${retryCodes.join(', ')}.`);
    return code;
  });
  return [...previous, ...parsed];
}
