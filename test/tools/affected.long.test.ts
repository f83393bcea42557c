/** Tests which verify tasks a change affects, on a copy of this project's files. */
import { cpSync, existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, it } from 'vitest';
import { tasksOf } from '../../tools/tasks.mjs';
import { Inputs } from '../../tools/verify/inputs.js';
import { missingTool } from '../support/tool.js';
import { ScratchRepository } from './scratch-repository.js';

const tasks = tasksOf('verify').filter(({ isRunner, tier }) => !isRunner && tier !== 'soak');
const every = tasks.map(({ name }) => name);
const text = (file: string) => readFileSync(file, 'utf8');
const edited = (file: string) => ({ [file]: `${text(file)}\n` });

it('declares only files that exist', () => {
  expect(tasksOf('verify').flatMap(({ reads = [] }) => reads.filter((place) => !existsSync(place)))).toEqual([]);
});

describe.skipIf(missingTool('git', 'git'))('a change', () => {
  it('affects the tasks that depend on it, and no others', { timeout: 600_000 }, () => {
    const repository = new ScratchRepository();
    const filter = (file: string) => !/node_modules|target|\.venv/.test(file);
    for (const place of ['.gitignore', 'README.md', 'clients', 'deploy', 'docs', 'examples', 'test'])
      cpSync(place, path.join(repository.directory, place), { recursive: true, filter });
    let from = repository.commit({ 'src/protocols/apollo/old.ts': '' });
    const inputs = new Inputs(repository);
    function affectedBy(files: Record<string, string | null>): string[] {
      const range = { from, to: repository.commit(files) };
      from = range.to;
      return tasks.filter((task) => inputs.changeAffecting(task, range)).map(({ name }) => name);
    }
    const withCode = (page: string, language: string) => ({
      [page]: text(page).replaceAll(`\`\`\`${language}\n`, '$&changed\n'),
    });

    const prose = repository.git('ls-files', '*.md').trim().split('\n');
    expect(prose.length).toBeGreaterThan(50);
    expect(affectedBy(Object.fromEntries(prose.map((page) => [page, `${text(page)}\n## More\n\nText.\n`])))).toEqual(
      [],
    );
    expect(affectedBy(withCode('docs/compatibility/nacos.md', 'sh'))).toEqual([]);
    expect(affectedBy(withCode('docs/guides/git.md', 'yaml'))).toContain('git');
    expect(affectedBy(withCode('docs/guides/regions.md', 'sh'))).toContain('regions');
    expect(affectedBy(withCode('docs/guides/go.md', 'go'))).toContain('xds');
    expect(affectedBy(withCode('README.md', 'ts'))).toEqual(['install']);

    expect(affectedBy(edited('test/protocols/etcd/election.medium.test.ts'))).toEqual([]);
    expect(affectedBy(edited('test/protocols/eureka/peer.verify.ts'))).toEqual(['eureka']);
    expect(affectedBy({ 'src/console/new.ts': '' })).toContain('browser');
    expect(affectedBy(edited('examples/nacos/pom.xml'))).toEqual(['drills', 'regions', 'nacos']);
    expect(affectedBy(edited('test/support/cluster.ts'))).toEqual(expect.arrayContaining(['disk', 'nacos', 'xds']));
    expect(affectedBy({ 'clients/go/new.go': '' })).toEqual([
      'compat',
      'install',
      'release',
      'drills',
      'aging',
      'outage',
      'lasting-faults',
      'regions',
      'servers',
      'languages',
      'ways',
    ]);
    expect(affectedBy({ 'src/protocols/apollo/old.ts': null })).toEqual([
      'compat',
      'drills',
      'aging',
      'outage',
      'regions',
      'apollo',
      'zookeeper',
    ]);

    for (const file of ['src/core/raft/raft.ts', 'src/protocols/quorate/new.ts', 'package-lock.json', 'unknown/file'])
      expect(affectedBy({ [file]: 'changed' }), file).toEqual(every);
  });

  it('is selected by a range of commits', () => {
    const repository = new ScratchRepository();
    const first = repository.commit({ a: '1' });
    const main = repository.commit({ a: '2' });
    repository.git('checkout', '--quiet', first);
    const branch = repository.commit({ b: '1' });
    for (const range of [main, `${main}..`, `${main}..HEAD`, `${main}...${branch}`, 'HEAD~1'])
      expect(repository.resolveRange(range)).toEqual({ from: first, to: branch });
    expect(() => repository.resolveRange('--all')).toThrow('"--all" is not a commit');
    expect(() => repository.resolveRange('..HEAD')).toThrow('is not a range');
  });
});
