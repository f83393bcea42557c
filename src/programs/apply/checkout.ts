/** Keeps an old commit, another branch or another repository from undoing what a directory has applied. */
import { realpathSync } from 'node:fs';
import path from 'node:path';
import { shortCommit } from '../../base/documents/provenance.js';
import { limits } from '../../base/limits.js';
import type { AppliedCommit } from '../../core/model/ownership.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { isInRepository, runGit } from '../../terminal/files/git-commit.js';
import { GitHead } from '../../terminal/files/git-history.js';
import { escapeControls } from '../../terminal/output/table.js';
import type { Terminal } from '../../terminal/terminal.js';
import type { Directory } from './directory.js';
import { manifestFile } from './manifest-schema.js';

/** The checkout does not contain the commit that was last applied. */
export class OlderCommit extends CommandError {}

interface Tracked {
  readonly head: GitHead;
  readonly commit: Required<AppliedCommit>;
}

export class Checkout {
  /** @param failure why Git cannot read the directory, although it seems to come from a repository */
  private constructor(
    private readonly directory: Directory,
    private readonly tracked: Tracked | undefined,
    private readonly failure?: string,
  ) {}

  static async of(directory: Directory, terminal: Terminal): Promise<Checkout> {
    const folder = realpathSync(directory.path);
    const { environment } = terminal;
    if (!isInRepository(folder)) {
      // Without Git, actions/checkout downloads an archive instead, and succeeds.
      const { GITHUB_WORKSPACE: workspace } = environment;
      const isArchive = workspace && !path.relative(workspace, path.resolve(directory.path)).startsWith('..');
      return new Checkout(
        directory,
        undefined,
        isArchive ? 'the workspace has no .git: install git before the checkout' : undefined,
      );
    }
    try {
      const files = await runGit(folder, environment, ['ls-files', '-z', '--', '.']);
      if (files.length === 0) return new Checkout(directory, undefined);
    } catch (error) {
      return new Checkout(directory, undefined, failureOf(error));
    }
    const head = await GitHead.of(folder, terminal);
    if (!head) return new Checkout(directory, undefined, 'its Git branch has no commits yet: commit the files');
    const { remote, branch, prefix } = await head.location();
    const [repository = '', name = '', within = ''] = [repositoryOf(remote), branch, `/${prefix}`].map((text) =>
      text.slice(0, limits.labelLength),
    );
    const commit = { hash: head.hash, timeMs: head.timeMs, repository, branch: name, path: within };
    return new Checkout(directory, { head, commit });
  }

  /** Returns the commit to record, or undefined if the record is up to date. */
  newerThan(last: AppliedCommit | undefined): AppliedCommit | undefined {
    const commit = this.tracked?.commit;
    if (!commit) return undefined;
    const hasMoved = differ(commit.repository, last?.repository) || differ(commit.path, last?.path);
    if (commit.hash === last?.hash && !hasMoved) return undefined;
    return { ...commit, repository: commit.repository || last?.repository };
  }

  /** @throws CommandError if the directory's name belongs to another repository, or to another directory of this one */
  async checkSameSource(last: AppliedCommit | undefined): Promise<void> {
    if (!this.tracked || !last) return;
    const { head, commit } = this.tracked;
    const isOther =
      differ(commit.repository, last.repository) ||
      (differ(commit.path, last.path) && (await head.hasFile(`${last.path?.slice(1)}${manifestFile}`)));
    if (!isOther) return;
    const [theirs, ours] = [last, commit].map(({ repository = '', path = '' }) => repository + path);
    throw new CommandError(
      escapeControls(
        `the name ${this.directory.name} belongs to the directory ${theirs}, and this is ${ours}: choose another name in ${manifestFile}, or use --take-over if the directory has moved`,
      ),
      CommandExit.PRECONDITION,
    );
  }

  /** @throws CommandError unless the checkout is known to contain the last commit */
  async checkContains(last: AppliedCommit | undefined): Promise<void> {
    const { tracked, failure, directory } = this;
    if (failure || (last && !tracked)) {
      const cause = failure ?? 'Git does not track it: apply it from a checkout';
      throw new CommandError(
        escapeControls(
          `cannot tell whether ${directory.path} is older than the last apply, because ${cause}, or use --allow-older-commit`,
        ),
        CommandExit.PRECONDITION,
      );
    }
    if (!tracked || !last || (await tracked.head.contains(last.hash))) return;
    const problem = await problemWith(tracked, last);
    if (!problem) return;
    const from = differ(tracked.commit.branch, last.branch) ? ` from branch ${last.branch}` : '';
    throw new OlderCommit(
      escapeControls(
        `commit ${shortCommit(last.hash)} has been applied${from}, and ${shortCommit(tracked.head.hash)} ${problem}, or use --allow-older-commit`,
      ),
      CommandExit.PRECONDITION,
    );
  }
}

/** Judges a checkout whose history does not show the last commit. Dates order only the commits of one branch. */
async function problemWith({ head, commit }: Tracked, last: AppliedCommit): Promise<string | undefined> {
  if (!(await head.supersedes(last))) return 'is not newer: update the checkout';
  if (!(await head.isShallow()) || (await head.sharesHistoryWith(last.hash)))
    return 'does not contain it: merge or rebase, or choose another name if the commit is from another repository';
  const isSame = (field: 'repository' | 'branch') => commit[field] !== '' && commit[field] === last[field];
  if (isSame('repository') && isSame('branch')) return undefined;
  return 'is in a shallow clone, which does not show whether it contains that commit: run "git fetch --unshallow"';
}

/** An empty value is unknown, and differs from nothing. */
function differ(a: string | undefined, b: string | undefined): boolean {
  return Boolean(a && b && a !== b);
}

/** Returns the owner and name in a remote's URL. They are the same over SSH and HTTPS, and hold no credentials. */
export function repositoryOf(remote: string): string {
  const withoutHost = remote.replace(/^[a-z][\w+.-]*:\/\/[^/]*|^[^/\\]*:/i, '').replace(/[?#].*/, '');
  const parts = withoutHost.replace(/[/\\]?\.git[/\\]*$/, '').split(/[/\\]/);
  return parts
    .filter((part) => !['', '.', '_git'].includes(part))
    .slice(-2)
    .join('/')
    .toLowerCase();
}

function failureOf(error: unknown): string {
  const { code, message } = error as NodeJS.ErrnoException;
  if (code === 'ENOENT') return 'git is not installed: install it';
  const reason = /^fatal: (.*)/m.exec(message)?.[1] ?? message.split('\n')[0];
  const advice = message.includes('safe.directory') ? 'add the checkout to safe.directory' : 'repair the checkout';
  return `git failed (${reason}): ${advice}`;
}
