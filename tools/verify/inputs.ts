/**
 * Decides whether a change affects a task. A file affects every task, unless it is in one of the areas below. There, it
 * affects only the tasks that read it: those that declare it in `reads`, and those whose code leads to it, through
 * imports or any other string literal that is a path.
 */
import path from 'node:path';
import { memoized } from '../../src/base/async/concurrently.js';
import type { Task } from '../tasks.mjs';
import type { Range, Repository } from './repository.js';

type Reader = Pick<Task, 'commands' | 'reads'>;

/** The code whose string literals are followed. */
const testCode = ['test', 'bench', 'demo', 'examples'];
const areas = [
  ...testCode,
  ...['.ci', '.github', 'clients', 'deploy', 'docs', 'tools/reference', 'tools/release', 'tools/verify'],
  ...['src/console', 'src/programs/kubernetes'],
  ...['apollo', 'consul', 'dns', 'etcd', 'eureka', 'nacos', 'xds', 'zookeeper'].map((name) => `src/protocols/${name}`),
];
const literal = '[\'"`][A-Za-z0-9_./-]+[\'"`]';

const isWithin = (file: string, place: string) => file === place || file.startsWith(`${place}/`);
const isPage = (file: string) => file.endsWith('.md');
const isTestCode = (file: string) => /\.(ts|mjs)$/.test(file) && testCode.some((area) => isWithin(file, area));
const isVitestFile = (file: string) => file.endsWith('.test.ts');

export class Inputs {
  private readonly literals = new Map<string, string[]>();
  private readonly treeOf = memoized((commit: string) => new Tree(this.repository, commit, this.literals));
  /** Many tasks read the same pages. */
  private readonly examplesInBlob = memoized((hash: string) => examplesOf(this.repository.git('show', hash)));
  private readonly changedIn = memoized(({ from, to }: Range) => {
    const [before, after] = [this.treeOf(from).versions, this.treeOf(to).versions];
    return [...new Set([...before.keys(), ...after.keys()])].filter((file) => before.get(file) !== after.get(file));
  });

  constructor(private readonly repository: Repository) {}

  /** Returns a file that differs between two commits and affects the task, or undefined if there is none. */
  changeAffecting(task: Reader, range: Range): string | undefined {
    const { from, to } = range;
    // A file that was deleted is an input only of the earlier commit.
    const isRead = (file: string) => [from, to].some((commit) => this.treeOf(commit).filesReadBy(task).has(file));
    return this.changedIn(range).find((file) => {
      if (isPage(file)) return isRead(file) && this.examplesIn(file, from) !== this.examplesIn(file, to);
      return !areas.some((area) => isWithin(file, area)) || isRead(file);
    });
  }

  private examplesIn(page: string, commit: string): string {
    const hash = this.treeOf(commit).versions.get(page)?.split(' ').at(-1);
    return hash === undefined ? '' : this.examplesInBlob(hash);
  }
}

/** Tasks run a page's code blocks and npm commands, and find them by their headings. The prose does not matter. */
function examplesOf(page: string): string {
  let heading = '';
  let examples = '';
  for (const [part] of page.matchAll(/^ *```[\s\S]*?^ *```$|`npm .+?`|^#+ .*/gm))
    if (part.startsWith('#')) heading = part;
    else examples += `${heading}\n${part}\n`;
  return examples;
}

/** The files of one commit, and the paths that each of them names. */
class Tree {
  /** Each file's mode and hash. */
  readonly versions = new Map<string, string>();
  /** Maps each directory to all files below it, and each file to itself. */
  private readonly contents = new Map<string, string[]>();
  readonly filesReadBy = memoized((task: Reader): ReadonlySet<string> => this.follow(task));
  private readonly filesNamedIn = memoized((file: string) =>
    [...new Set(this.literals.get(this.keyOf(file)))].flatMap((text) => this.filesNamedBy(text, file)),
  );

  /** @param literals the string literals of each version of a file. Trees share them, because few files differ. */
  constructor(
    repository: Repository,
    commit: string,
    private readonly literals: Map<string, string[]>,
  ) {
    for (const [, version = '', file = ''] of repository.git('ls-tree', '-rz', commit).matchAll(/(.+?)\t([^\0]+)\0/g)) {
      this.versions.set(file, version);
      for (let place = file; place !== '.'; place = path.posix.dirname(place)) append(this.contents, place, file);
    }
    const unread = [...this.versions.keys()].filter((file) => isTestCode(file) && !literals.has(this.keyOf(file)));
    for (const file of unread) literals.set(this.keyOf(file), []);
    for (const { file, match } of repository.grep(literal, commit, unread))
      append(literals, this.keyOf(file), match.slice(1, -1));
  }

  private keyOf(file: string): string {
    return `${this.versions.get(file)} ${file}`;
  }

  private follow({ commands, reads = [] }: Reader): Set<string> {
    const scripts = commands.flat().filter((word) => testCode.some((area) => word.startsWith(`${area}/`)));
    // A Vitest project is named after its directory.
    const directories = scripts.map((place) => (path.posix.extname(place) ? path.posix.dirname(place) : place));
    const files = new Set([...directories, ...reads].flatMap((place) => this.filesIn(place)));
    // The loop also visits the files that it adds.
    for (const file of files) for (const named of this.filesNamedIn(file)) files.add(named);
    return files;
  }

  /** Leaves out the `.test.ts` files, which lie beside a task's own, unless `place` is one or holds them all. */
  private filesIn(place: string): string[] {
    const files = this.contents.get(place) ?? [];
    return place === 'test' ? files : files.filter((file) => file === place || !isVitestFile(file));
  }

  private filesNamedBy(text: string, file: string): string[] {
    const candidates = [path.posix.join(path.posix.dirname(file), text), text]
      .map((place) => place.replace(/\/$/, ''))
      .flatMap((place) => [place, place.replace(/\.js$/, '.ts')]);
    // A word such as 'test' is rarely a path, and a parent directory is only the start of one.
    const isSpecific = (place: string) => (place.includes('/') || isPage(place)) && !isWithin(file, place);
    return candidates.filter(isSpecific).flatMap((place) => this.filesIn(place));
  }
}

function append(map: Map<string, string[]>, key: string, value: string): void {
  const values = map.get(key);
  if (values) values.push(value);
  else map.set(key, [value]);
}
