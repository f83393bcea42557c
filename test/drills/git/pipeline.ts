/** A team's repository, its CI job, and the programs whose configuration it manages. */
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { stringify } from 'yaml';
import { Repository } from '../../cli/repository.js';
import type { CommandResult } from '../../support/command.js';
import type { Row } from '../drill.js';
import type { Site } from '../site.js';
import type { Actions } from './actions.js';
import type { AppInput, Loaded } from './programs/app.js';

export interface Recipe extends Row {
  readonly isShallow?: boolean;
  /** The job runs in a checkout of the first commit, whatever has been merged since. */
  readonly isStale?: boolean;
}

const program = new URL('programs/app.ts', import.meta.url);
/** How long programs get to load what a job has reported as done. */
const settleMs = 10_000;

export class Pipeline {
  readonly repository: Repository;
  /** Everything that each program has loaded. This is the drill's oracle. */
  private readonly loaded: Loaded[][] = [[], []];
  private firstClone: string | undefined;

  constructor(
    readonly site: Site,
    readonly recipe: Recipe,
    readonly namespace: string,
    readonly actions: Actions,
  ) {
    this.repository = new Repository(path.join(site.cluster.directory, namespace));
    this.repository.commit({
      'shop/quorate.yaml': [
        `name: ${namespace}`,
        'documents:',
        `  ${namespace}/web/app.json: {layers: [${namespace}/defaults.json]}`,
        `  ${namespace}/db/password: {secret: {env: DB_PASSWORD}}`,
      ].join('\n'),
      'platform/quorate.yaml': stringify(actions.platform),
      ...this.files({ 'defaults.json': '{"limit": 1}', 'web/app.json': '{}', 'web/banner': 'first' }),
    });
  }

  /** The guide's rules, with a release policy for the programs' defaults. */
  get platform(): string {
    const policy = { steps: [{ count: 1, for: '15s' }], requireRelease: true };
    return stringify({ ...this.actions.platform, policies: { [`${this.namespace}/defaults.json`]: policy } });
  }

  /** Commits new contents of documents. Null deletes one. */
  commit(documents: Readonly<Record<string, string | null>>): void {
    this.repository.commit(this.files(documents));
  }

  clone(): string {
    this.firstClone ??= this.repository.clone(this.recipe);
    return this.recipe.isStale ? this.firstClone : this.repository.clone(this.recipe);
  }

  /** Runs the jobs that follow a merge. */
  async deploy(clone = this.clone()): Promise<CommandResult> {
    const platform = await this.actions.run('platform', 'push', clone);
    return platform.code === 0 ? this.actions.run('deploy', 'push', clone) : platform;
  }

  plan(event: 'pull_request' | 'schedule'): Promise<CommandResult> {
    return this.actions.run('plan', event, this.clone());
  }

  async startPrograms(token: string): Promise<void> {
    const { site, namespace } = this;
    for (const [at, loaded] of this.loaded.entries()) {
      const input = { endpoints: site.cluster.endpoints, token, namespace, name: `${namespace}-${at}` };
      await site.run<AppInput, Loaded>(program, input, (message) => loaded.push(message));
    }
    await site.until('the programs have started', () => this.loaded.every(({ length }) => length > 0));
  }

  /** Counts the programs that have ever loaded a limit. */
  countWith(limit: number): number {
    return this.loaded.filter((all) => all.some((each) => each['app.json'].limit === limit)).length;
  }

  /** Waits for the programs to run with these values. Describes what they have instead if they do not. */
  async mismatch(limit: number, banner: string | undefined): Promise<string | undefined> {
    const current = () => this.loaded.map((all) => [all.at(-1)?.['app.json'].limit, all.at(-1)?.banner]);
    const matches = () => current().every((each) => isDeepStrictEqual(each, [limit, banner]));
    const deadline = performance.now() + settleMs;
    await this.site.until('the programs have settled', () => matches() || performance.now() > deadline);
    return matches() ? undefined : `the programs have ${JSON.stringify(current())}, not ${limit} and ${banner}`;
  }

  private files(documents: Readonly<Record<string, string | null>>) {
    return Object.fromEntries(
      Object.entries(documents).map(([key, text]) => [`shop/documents/${this.namespace}/${key}`, text]),
    );
  }
}
