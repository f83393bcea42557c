/** Checks the import rules of src (docs/internals/architecture.md) against the sources. */
import { describe, expect, it } from 'vitest';
import { parseSource, resolveImport, type SourceFile, sourceFiles } from './support/source-files.js';

/** The code that both members and programs use. */
const shared = 'content probes foreign validation';

/** The layers, and what each may import. */
const layers: Readonly<Record<string, string>> = {
  base: '',
  wire: 'base',
  net: 'base',
  core: 'base wire',
  content: 'base',
  probes: 'base wire net core/model',
  foreign: 'base core/model probes',
  validation: 'base wire core/model',
  storage: 'base wire core',
  replica: 'base wire net core storage',
  server: `base wire net core ${shared} storage replica`,
  protocols: `base wire net core ${shared} storage replica server`,
  member: `base wire net core ${shared} storage replica server protocols`,
  client: 'base wire net',
  testing: 'base',
  terminal: 'base wire net core/model client member/settings',
  programs: `base wire net core/model ${shared} client terminal`,
  cli: `base wire net core ${shared} storage replica server protocols member client testing terminal programs`,
  console: 'base wire/http',
};

/** Subdirectories that may import less than their layer. */
const narrower: Readonly<Record<string, string>> = {
  'wire/http': '',
  'net/grpc': '',
  'net/http': 'base',
  'net/connections': 'base',
  'core/raft': 'base',
  'core/model': 'base wire/proto',
  'core/machine': 'base wire/proto core',
  'replica/watch': 'base wire/proto core',
  'replica/transport': 'base wire/proto net core',
  'server/auth': 'base core replica',
  'server/audit': 'base wire/proto core replica',
  'server/secrets': 'base core foreign/zookeeper',
  'member/settings': 'base net/tls',
};

/** The pure cores, and the packages that each may use. Of node:net they use only isIP, and of node:crypto only createHash. */
const pure: Readonly<Record<string, readonly string[]>> = {
  'core/raft': [],
  'core/model': ['node:net', 'node:crypto'],
  'core/machine': ['node:net', 'node:crypto', 'sorted-btree'],
};

/** Identifiers that read a clock, use randomness, wait or do I/O. */
const impure =
  /\b(?:Date|performance|setTimeout|setInterval|setImmediate|queueMicrotask|process|console|fetch|crypto|globalThis|Promise|async|await)\b|\brequire\s*[(.]|\bMath\s*\.\s*random\b/g;

/** Ways to bypass the type checker, in code and in suppression comments. */
const escapes = /\bas\s+any\b|[:<,|&]\s*any\b|\bany\s*\[|\bas\s+unknown\s+as\b/g;
const suppressions = /@ts-(?:ignore|expect-error|nocheck)|biome-ignore|eslint-disable/g;

/** Nonstandard terms and their standard replacements. See docs/start/concepts.md. */
const nonstandardTerms: Readonly<Record<string, string>> = {
  door: 'server, protocol',
  founder: 'bootstraps',
  lane: 'queue',
  ledger: 'deduplication',
  sheds: 'load shedding',
};

const files = sourceFiles('src');
const byPath = new Map(files.map((file) => [file.path, file]));

function layerOf(file: string): string {
  return file.split('/')[1] ?? '';
}

function isIn(folder: string, file: string): boolean {
  return file.startsWith(`src/${folder}/`);
}

const targets = new Map<SourceFile, readonly (string | undefined)[]>();

function importedFiles(file: SourceFile, alsoTypes: boolean): string[] {
  const resolved = targets.get(file) ?? file.imports.map(({ specifier }) => resolveImport(file.path, specifier));
  targets.set(file, resolved);
  return resolved.filter((target, at): target is string => !!target && (alsoTypes || !file.imports[at]?.typeOnly));
}

function packagesOf(file: SourceFile): string[] {
  return file.imports.filter(({ specifier }) => !specifier.startsWith('.')).map(({ specifier }) => specifier);
}

/** Returns all files that these files load at run time, transitively. */
function loadedWith(starts: readonly SourceFile[]): Set<string> {
  const seen = new Set<string>();
  const visit = (path: string) => {
    if (seen.has(path)) return;
    seen.add(path);
    const file = byPath.get(path);
    if (file) for (const next of importedFiles(file, false)) visit(next);
  };
  for (const { path } of starts) visit(path);
  return seen;
}

/** Returns an import cycle as 'a -> b -> a', or undefined if there is none. */
function cycleIn(edges: ReadonlyMap<string, readonly string[]>): string | undefined {
  const done = new Set<string>();
  const trail: string[] = [];
  const visit = (node: string): string | undefined => {
    if (trail.includes(node)) return [...trail.slice(trail.indexOf(node)), node].join(' -> ');
    if (done.has(node)) return undefined;
    trail.push(node);
    for (const next of edges.get(node) ?? []) {
      const cycle = visit(next);
      if (cycle !== undefined) return cycle;
    }
    trail.pop();
    done.add(node);
    return undefined;
  };
  for (const node of edges.keys()) {
    const cycle = visit(node);
    if (cycle !== undefined) return cycle;
  }
  return undefined;
}

describe('the source parser', () => {
  const sample = parseSource(
    'src/core/raft/sample.ts',
    [
      "import type { A } from './a.js';",
      "import { b,\n  type B } from '../base/b.js'; // import x from 'comment'",
      "import * as path from 'node:path';",
      "export type { C } from './c.js';",
      "export * from './d.js';",
      "import './e.js';",
      "const text = 'Date.now()'; /* import 'f'; Math.random() */",
      "const g = await import('./g.js');",
    ].join('\n'),
  );

  it('finds every import and marks type-only ones', () => {
    expect(sample.imports).toEqual([
      { specifier: './a.js', typeOnly: true },
      { specifier: '../base/b.js', typeOnly: false },
      { specifier: 'node:path', typeOnly: false },
      { specifier: './c.js', typeOnly: true },
      { specifier: './d.js', typeOnly: false },
      { specifier: './e.js', typeOnly: false },
      { specifier: './g.js', typeOnly: false },
    ]);
  });

  it('ignores strings and comments', () => {
    expect(sample.code.match(impure)).toEqual(['await']);
    expect(parseSource('x.ts', 'const t = Date.now() + Math.random();').code.match(impure)).toHaveLength(2);
    expect('let a: any = b as unknown as C;'.match(escapes)).toHaveLength(2);
    expect('// @ts-ignore'.match(suppressions)).toHaveLength(1);
  });

  it('finds a cycle', () => {
    const edges = new Map([
      ['a', ['b']],
      ['b', ['c']],
      ['c', ['b']],
    ]);
    expect(cycleIn(edges)).toBe('b -> c -> b');
  });

  it('covers every directory that has a rule', () => {
    const folders = Object.keys({ ...layers, ...narrower, ...pure });
    expect(folders.filter((folder) => !files.some(({ path }) => isIn(folder, path)))).toEqual([]);
  });
});

describe('src', () => {
  it('consists of the layers', () => {
    expect(new Set(files.map(({ path }) => layerOf(path)))).toEqual(new Set(Object.keys(layers)));
  });

  it.each(Object.entries({ ...layers, ...narrower }))('%s imports only [%s]', (folder, others) => {
    const allowed = [folder, ...others.split(' ')];
    const wrong = files
      .filter(({ path }) => isIn(folder, path))
      .flatMap((file) =>
        importedFiles(file, true)
          .filter((target) => !allowed.some((each) => isIn(each, target)))
          .map((target) => `${file.path} -> ${target}`),
      );
    expect(wrong).toEqual([]);
  });

  it('has a state machine that uses only the types of Raft', () => {
    const loaded = files.filter(({ path }) => isIn('core/machine', path)).flatMap((file) => importedFiles(file, false));
    expect(loaded.filter((path) => isIn('core/raft', path))).toEqual([]);
  });

  it('checks the feature levels up to the minimum only in the state machine and storage', () => {
    const importers = files.filter((file) => importedFiles(file, true).includes('src/core/machine/replay-levels.ts'));
    const paths = importers.map(({ path }) => path);
    expect(paths).toContain('src/storage/records.ts');
    expect(paths.filter((path) => !isIn('core/machine', path) && !isIn('storage', path))).toEqual([]);
  });

  it('has protocols that do not import each other', () => {
    const protocolOf = (file: string) => /^src\/protocols\/([^/]+)\//.exec(file)?.[1];
    const wrong = files.flatMap((file) => {
      const own = protocolOf(file.path);
      if (own === undefined) return [];
      return importedFiles(file, true).filter((target) => (protocolOf(target) ?? own) !== own);
    });
    expect(wrong).toEqual([]);
  });

  it('has no import cycle between files at run time, and none of more than four files through types', () => {
    expect(cycleIn(new Map(files.map((file) => [file.path, importedFiles(file, false)])))).toBeUndefined();

    const imports = new Map(files.map((file) => [file.path, importedFiles(file, true)]));
    const reachable = new Map<string, Set<string>>();
    for (const [path, direct] of imports) {
      const found = new Set(direct);
      for (const each of found) for (const next of imports.get(each) ?? []) found.add(next);
      reachable.set(path, found);
    }
    const cycles = [...reachable].map(([path, found]) => [...found].filter((each) => reachable.get(each)?.has(path)));
    expect(cycles.find((cycle) => cycle.length > 4)).toBeUndefined();
  });

  it('never imports the index of an enclosing directory', () => {
    const wrong = files.filter((file) =>
      importedFiles(file, true).some(
        (target) => target.endsWith('/index.ts') && file.path.startsWith(target.replace(/index\.ts$/, '')),
      ),
    );
    expect(wrong.map((file) => file.path)).toEqual([]);
  });

  it('uses standard terminology', () => {
    const own = new RegExp(`\\b(?:${Object.keys(nonstandardTerms).join('|')})s?\\b`, 'gi');
    // CLI output is exempt, because its text may mention lanes.
    const named = files.filter(({ path }) => !['cli', 'programs', 'terminal'].includes(layerOf(path)));
    const wrong = named.flatMap(({ path, code }) =>
      (code.match(own) ?? []).map(
        (word) => `${path}: ${word}, which is ${nonstandardTerms[word.toLowerCase()] ?? 'another word'}`,
      ),
    );
    expect(wrong).toEqual([]);
  });

  // An abort rejects Node's timer, but resolves `pause` of base/async/timers.ts.
  it("imports Node's promise timer only as sleep", () => {
    const wrong = files.filter(({ code }) => /\bsetTimeout as (?!sleep\b)/.test(code));
    expect(wrong.map((file) => file.path)).toEqual([]);
  });

  // Some responses make Node's fetch throw an assertion that nothing can catch.
  it('uses fetch only in the browser, and where an application asks for it', () => {
    const wrapper = ['src/client/balancing/fetch.ts', 'src/client/balancing/service-picker.ts'];
    const wrong = files.filter(({ path, code }) => !isIn('console', path) && /\bfetch\b/.test(code));
    expect(wrong.map((file) => file.path)).toEqual(wrapper);
  });

  it('does not bypass the type checker', () => {
    const wrong = files.flatMap(({ path, code, text }) =>
      [...(code.match(escapes) ?? []), ...(text.match(suppressions) ?? [])].map((found) => `${path}: ${found}`),
    );
    expect(wrong).toEqual([]);
  });
});

describe('protocols leave the registry to server/registry', () => {
  const adapters = files.filter(({ path }) => isIn('protocols', path));
  /** Consul writes a service with its node, checks and sessions in one transaction, which needs the machine's rules. */
  const consulTransactions = /\/consul\/\w+\/(?:registrations|service-writes|maintenance|host-holds)\.ts$/;
  const matching = (pattern: RegExp, except?: RegExp) =>
    adapters.filter(({ path, text }) => pattern.test(text) && !except?.test(path)).map(({ path }) => path);

  it('do not follow the instance mirror', () => {
    expect(matching(/registry\/mirror\.js|InstanceMirror/)).toEqual([]);
  });

  it("do not import the state machine's registry", () => {
    expect(matching(/machine\/registry\//, consulTransactions)).toEqual([]);
  });

  it('do not parse instances', () => {
    expect(matching(/\b(?:instanceFromVersion|parseInstance)\b/)).toEqual([]);
    // These two parse their own records, which are not instances.
    const parsing = matching(/\b(?:parseObject|decodeJson)\b[^(\n]*\([\w.?]*\bvalue\)/, consulTransactions);
    expect(parsing).toEqual([
      'src/protocols/nacos/naming/service-record.ts',
      'src/protocols/zookeeper/discovery-keeper.ts',
    ]);
  });

  it('use the condition of an instance instead of comparing its health', () => {
    const healthRule =
      /v1\/Health\.js|'(?:PASSING|FAILING|SUSPECT|UNCHECKED)'|\b(?:PASSING|FAILING|SUSPECT|UNCHECKED):|\bhealth [!=]==/;
    expect(matching(healthRule)).toEqual([]);
  });
});

describe.each(Object.entries(pure))('src/%s is pure', (folder, packages) => {
  const own = files.filter(({ path }) => isIn(folder, path));

  it('loads only pure modules and its allowed packages', () => {
    const loaded = loadedWith(own);
    // The subdirectories of gen contain only enums and types. The codecs are in the modules next to them.
    const isPure = (path: string) => isIn('core', path) || isIn('base', path) || /\/gen\/.+\//.test(path);
    const wrong = [...loaded].filter((path) => !isPure(path));
    expect(wrong).toEqual([]);
    const used = [...loaded].flatMap((path) => {
      const file = byPath.get(path);
      return file ? packagesOf(file).map((name) => ({ path, name })) : [];
    });
    expect(used.filter(({ name }) => !packages.includes(name))).toEqual([]);
  });

  it('uses no clock, randomness, timers or I/O', () => {
    const wrong = own.flatMap((file) => (file.code.match(impure) ?? []).map((found) => `${file.path}: ${found}`));
    expect(wrong).toEqual([]);
  });
});

describe('outside src', () => {
  const importsOf = (...folders: string[]) =>
    folders
      .flatMap(sourceFiles)
      .flatMap((file) => importedFiles(file, true).map((target) => `${file.path} -> ${target}`));

  it('the demo and the tools do not import test', () => {
    expect(importsOf('demo', 'tools').filter((edge) => edge.includes('-> test/'))).toEqual([]);
  });

  it('benchmarks and examples take ports and polling from quorate/testing', () => {
    expect(importsOf('bench', 'examples').filter((edge) => /test\/support\/(?:ports|until)\.ts$/.test(edge))).toEqual(
      [],
    );
  });
});
