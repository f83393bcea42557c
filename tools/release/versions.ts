/** Checks that every file that states the version agrees with package.json, and that a tag describes the checkout. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import path from 'node:path';

const mavenVersion = /<artifactId>quorate-client<\/artifactId>\s*<version>(.*?)</;

/** The first group of each pattern is the version. */
export const versionFields: readonly (readonly [file: string, pattern: RegExp])[] = [
  ['package-lock.json', /^ {2}"version": "(.*)"/m],
  ['package-lock.json', /"": \{\s*"name": "quorate",\s*"version": "(.*)"/],
  ['CHANGELOG.md', /^## \[(.*?)\]/m],
  ['clients/python/pyproject.toml', /^version = "(.*)"/m],
  ['clients/java/pom.xml', mavenVersion],
  ['deploy/helm/quorate/Chart.yaml', /^version: (.*)/m],
  ['deploy/helm/quorate/Chart.yaml', /^appVersion: (.*)/m],
  ['examples/go/go.mod', /^require quorate\/client v(.*)/m],
  ['examples/java/pom.xml', mavenVersion],
  ['test/drills/servers/spring/pom.xml', mavenVersion],
  ['test/drills/servers/servlets/pom.xml', mavenVersion],
];

const read = (root: string, file: string) => readFileSync(path.join(root, file), 'utf8');

export function versionOf(root: string): string {
  return JSON.parse(read(root, 'package.json')).version;
}

export function versionProblems(root: string): string[] {
  const version = versionOf(root);
  // npm, pip and Maven each have their own syntax for a prerelease.
  if (!/^\d+\.\d+\.\d+$/.test(version)) return [`package.json has version ${version}, which is not of the form X.Y.Z`];
  const problems = versionFields.flatMap(([file, pattern]) => {
    const found = pattern.exec(read(root, file))?.[1];
    if (found === version) return [];
    return `${file} has ${found === undefined ? 'no version' : `version ${found}`}, but package.json has ${version}`;
  });
  return [...new Set(problems)];
}

/** Returns undefined if Git fails, as it does outside a repository. */
function git(root: string, ...args: string[]): string | undefined {
  const { status, stdout } = spawnSync('git', args, { cwd: root, encoding: 'utf8' });
  return status === 0 ? stdout.trimEnd() : undefined;
}

/** Returns the release tags of the commit that is checked out. */
export function tagsOfHead(root: string): string[] {
  return git(root, 'tag', '--points-at', 'HEAD', '--list', 'v[0-9]*')?.split('\n').filter(Boolean) ?? [];
}

export function tagProblems(root: string, tag: string): string[] {
  const version = versionOf(root);
  if (tag !== `v${version}`) return [`the tag is "${tag}", but version ${version} needs the tag v${version}`];
  if (!tagsOfHead(root).includes(tag)) return [`the checkout is not at the tag ${tag}: create it, or check it out`];
  const changes = git(root, 'status', '--porcelain');
  return [
    changes !== '' && `the checkout differs from ${tag}:\n${changes ?? 'git status failed'}`,
    !/^## \[.*?\] - \d{4}-\d\d-\d\d$/.test(/^## .*/m.exec(read(root, 'CHANGELOG.md'))?.[0] ?? '') &&
      `CHANGELOG.md has no release date for ${version}`,
  ].filter((problem) => problem !== false);
}
