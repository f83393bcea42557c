import { Argument, type Command } from 'commander';
import { byline } from '../../../../base/documents/provenance.js';
import { requestRows, requestTitles } from '../../../../base/documents/requests-text.js';
import { reasonOf } from '../../../../client/errors.js';
import type { ConfigClient, Release } from '../../../../client/index.js';
import { callCommand } from '../../../../terminal/call.js';
import { releaseText } from '../../../../terminal/output/release-text.js';
import { type Cell, table, time } from '../../../../terminal/output/table.js';
import { type DocumentName, documentPrefix, positive } from '../../../../terminal/parse.js';
import { withClient } from '../../../../terminal/session.js';
import type { Terminal } from '../../../../terminal/terminal.js';

interface ListOptions {
  readonly open?: boolean;
  readonly limit: number;
}

export function releasesCommand(terminal: Terminal): Command {
  return callCommand('releases', 'list canary releases and their analysis results, newest first')
    .addArgument(
      new Argument(
        '[namespace]',
        'namespace, or namespace/key for the releases of one document (default: every namespace that you may read)',
      ).argParser(documentPrefix),
    )
    .option('--open', 'list only releases in progress')
    .option('--limit <n>', 'maximum number of releases', positive, 100)
    .addHelpText(
      'after',
      `
For the newest release and those in progress, a second table shows 30 s of requests: of the canaries, of the control
group, and from before the step. Durations are estimates.

Examples:
  quorate config releases --open
  quorate config releases prod
  quorate config releases prod/web/limits.json --limit 1 --json`,
    )
    .action((name: DocumentName | undefined, { open, limit }: ListOptions, self: Command) =>
      withClient(self, terminal, async ({ client: { config }, printResult, suggestName }) => {
        const releases = name
          ? await newestOf(config, name, { open, limit })
          : await newestOfAll(config, { open, limit });
        const rows = releases.flatMap((release) => rowsOf(release, name ? '' : `${release.namespace}/`));
        printResult({ releases }, () =>
          [
            table(['RELEASE', 'DOCUMENT', 'VERSION', 'STARTED', 'AUTHOR', 'STATE'], rows, ['VERSION']),
            ...requestTable(releases),
          ].join('\n\n'),
        );
        if (name && releases.length === 0) await suggestName();
      }),
    );
}

async function newestOf(config: ConfigClient, { namespace, key }: DocumentName, { open, limit }: ListOptions) {
  const releases: Release[] = [];
  for await (const release of config.releases.list(namespace, { key, open }))
    if (releases.push(release) === limit) break;
  return releases;
}

async function newestOfAll(config: ConfigClient, options: ListOptions): Promise<Release[]> {
  // A namespace whose first document is still in a release is not listed yet.
  const open = await newestOf(config, { namespace: '', key: '' }, { ...options, open: true });
  const namespaces = new Set([
    ...open.map(({ namespace }) => namespace),
    ...(await config.namespaces()).map(({ name }) => name),
  ]);
  const releases: Release[] = [];
  // The user may be allowed to read only the services of a namespace.
  for (const namespace of namespaces)
    releases.push(...(await newestOf(config, { namespace, key: '' }, options).catch(noneIfDenied)));
  return releases.sort((a, b) => b.id - a.id).slice(0, options.limit);
}

function noneIfDenied(error: unknown): Release[] {
  if (reasonOf(error) !== 'PERMISSION_DENIED') throw error;
  return [];
}

function requestTable(newestFirst: readonly Release[]): string[] {
  const shown = newestFirst.filter(({ state }, at) => at === 0 || state === 'RUNNING' || state === 'WAITING');
  const rows = shown.flatMap(({ id, judgement }) =>
    (judgement?.services ?? []).flatMap((each) =>
      requestRows(each).map(({ group, cells }) => [id, each.service, group, ...cells]),
    ),
  );
  const figures = requestTitles.map((title) => title.toUpperCase());
  return rows.length > 0 ? [table(['RELEASE', 'SERVICE', 'GROUP', ...figures], rows, ['SUCCEEDED', 'P90'])] : [];
}

function rowsOf(release: Release, prefix: string): Cell[][] {
  const about = [time(release.beganAtMs), byline(release), releaseText(release)];
  return release.versions.map(({ key, version }, i) => [release.id, prefix + key, version, ...(i === 0 ? about : [])]);
}
