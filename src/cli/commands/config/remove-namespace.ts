import type { NamespaceContents } from '../../../client/index.js';
import { confirmed } from '../../../terminal/auth/prompts.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { counted, escapeControls } from '../../../terminal/output/table.js';
import type { Session } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { fetchRemains } from '../../remains/list.js';
import { printRemains, printWithRemains } from '../../remains/take-away.js';

export interface RemovalOptions {
  readonly dryRun?: boolean;
  readonly keepAccess?: boolean;
  readonly yes?: boolean;
}

/** Runs `config namespace --remove`. */
export async function removeNamespace(
  session: Session,
  terminal: Terminal,
  namespace: string,
  options: RemovalOptions,
): Promise<void> {
  const { dryRun = false, keepAccess, yes } = options;
  const remove = (dryRun: boolean) => session.client.config.removeNamespace(namespace, { dryRun, keepAccess });
  const subjects = [{ namespace }];
  if (!dryRun && !yes) {
    const found = await remove(true);
    const subject = describe(namespace, found);
    for (const line of accessLines(found)) session.writeError(line);
    if (found.exists) printRemains(session, await fetchRemains(session, subjects, found.access), true);
    if (found.exists && !(await confirmed(`Permanently remove ${subject}?`, session)))
      throw new CommandError(`this would permanently remove ${subject}: confirm with --yes`, CommandExit.USAGE);
  }
  const contents = await remove(dryRun);
  if (contents.exists && !dryRun)
    terminal.writeError(
      'warning: its values can remain readable in older revisions until "quorate cluster compact", and remain in backups permanently',
    );
  const text = () =>
    contents.exists
      ? [`${dryRun ? 'would remove' : 'removed'} ${describe(namespace, contents)}`, ...accessLines(contents)].join('\n')
      : `nothing is stored for namespace ${namespace}`;
  const result = { namespace, ...contents, dryRun };
  const ending = dryRun ? contents.access : [];
  await printWithRemains(session, terminal, {
    subjects,
    result,
    text,
    yes: yes || keepAccess,
    isPreview: dryRun,
    ending,
  });
}

function accessLines({ access }: NamespaceContents): string[] {
  return access.map(({ description }) => escapeControls(`  ${description}`));
}

function describe(namespace: string, contents: NamespaceContents): string {
  const some = (count: number, noun: string, plural?: string) => count > 0 && counted(count, noun, plural);
  const webhooks = contents.access.filter(({ kind }) => kind === 'webhook').length;
  const parts = [
    some(contents.documents, 'published document'),
    some(contents.deletedDocuments, 'deleted document'),
    some(contents.versions, 'version'),
    contents.services > 0 && `the settings of ${counted(contents.services, 'service')}`,
    some(contents.schemas, 'schema'),
    some(contents.policies, 'release policy', 'release policies'),
    contents.requiresReview && 'its review requirement',
    some(contents.openProposals, 'open proposal'),
    some(contents.quotas, 'quota'),
    ...contents.directories.map((name) => `the record of directory ${name}`),
    webhooks < contents.access.length && 'the grants inside it',
    webhooks > 0 && `its name in ${counted(webhooks, 'webhook filter')}`,
  ].filter((each) => each !== false);
  return `namespace ${namespace}${parts.length > 0 ? ` with ${parts.join(', ')}` : ''}`;
}
