/** Runs the manual's install commands with one version of npm. */
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { inject } from 'vitest';
import { present } from '../../src/base/assert.js';
import { downloadVariables } from '../../tools/download-variables.mjs';
import { type Ran, run } from '../compat/processes.js';
import { Page } from '../docs/page.js';
import type { npmVersions } from './setup.js';

const { work, tarball, clientTarball } = inject('fixtures');

/** Returns the first match in a page, so that a test fails if the manual no longer has its command. */
export function documented(file: string, pattern: RegExp): string {
  return present(pattern.exec(new Page(file).text)?.[0], `${file} matches ${pattern}`);
}

/** Returns a row of the table in the installation reference. */
export function installCommands(source: 'A checkout' | 'A tarball' | 'A git URL') {
  const row = documented('docs/reference/installation.md', new RegExp(`^\\| ${source}.*`, 'm'));
  const [global, project] = [...row.matchAll(/\| `(npm .+?)`/g)].map(([, command]) => command);
  return { global: present(global, 'there is a global command'), project: present(project, 'and one for a project') };
}

export function clientInstallCommand(name: string): string {
  return documented('docs/guides/typescript.md', new RegExp(`^npm .*# import from '${name}'$`, 'm'));
}

/** Has its own global prefix, an empty project, and a place for a clone next to the project. */
export class User {
  readonly home = mkdtempSync(path.join(work, 'user-'));
  readonly prefix = path.join(this.home, 'global');
  readonly project = path.join(this.home, 'project');
  readonly checkout = path.join(this.home, 'quorate');
  readonly globalCommand = path.join(this.prefix, 'bin/quorate');
  readonly projectCommand = path.join(this.project, 'node_modules/.bin/quorate');
  readonly env: Readonly<Record<string, string>>;

  /** @param repository the path of the Git repository that `URL` stands for */
  constructor(
    npmVersion: (typeof npmVersions)[number],
    private readonly repository: string,
  ) {
    mkdirSync(path.join(this.prefix, 'lib'), { recursive: true });
    mkdirSync(this.project);
    writeFileSync(path.join(this.project, 'package.json'), '{ "private": true, "type": "module" }');
    this.env = {
      ...downloadVariables(),
      PATH: [path.join(work, `npm-${npmVersion}/node_modules/.bin`), process.env.PATH].join(path.delimiter),
      npm_config_prefix: this.prefix,
      npm_config_prefer_offline: 'true',
      npm_config_audit: 'false',
      npm_config_fund: 'false',
      npm_config_update_notifier: 'false',
      // `npm run --silent` would hide the warnings that tests look for.
      npm_config_loglevel: 'notice',
    };
  }

  async clone(): Promise<void> {
    await this.run('git clone --quiet "$REPOSITORY" quorate', this.home);
  }

  /** Fills in the manual's placeholders and runs a command line. Throws if it fails. */
  async run(line: string, cwd = this.project): Promise<Ran> {
    const script = line
      .replace('./quorate-VERSION.tgz', '"$TARBALL"')
      .replace('./quorate-client-VERSION.tgz', '"$CLIENT_TARBALL"')
      .replace(/\bURL\b/, '"$URL"');
    const env = {
      ...this.env,
      TARBALL: tarball,
      CLIENT_TARBALL: clientTarball,
      REPOSITORY: this.repository,
      URL: `git+${pathToFileURL(path.resolve(this.repository))}`,
    };
    const ran = await run(['sh', '-ec', script], { cwd, env });
    if (ran.code !== 0) throw new Error(`${line} exited with code ${ran.code}:\n${ran.errors.slice(-2_000)}`);
    return ran;
  }
}
