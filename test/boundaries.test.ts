/** How the folders of src may depend on each other (docs/architecture.md), proved from the sources. */
import { describe, expect, it } from 'vitest';
import { parseSource, resolveImport, type SourceFile, sourceFiles } from './support/source-files.js';

/** Which folders (or files) a folder may import. Nothing may import cli. */
const mayImport: Readonly<Record<string, readonly string[]>> = {
  base: [],
  api: [],
  proto: ['base'],
  connections: ['base'],
  raft: ['base'],
  model: ['base', 'proto'],
  machine: ['base', 'model', 'proto'],
  settings: ['base', 'tls'],
  certs: ['base', 'tls', 'settings'],
  log: ['base'],
  watch: ['base', 'proto', 'model', 'raft', 'machine'],
  storage: ['base', 'proto', 'model', 'raft', 'machine'],
  tls: ['base', 'connections', 'grpc'],
  transport: ['base', 'connections', 'proto', 'grpc', 'tls', 'model', 'raft', 'machine'],
  replica: ['base', 'proto', 'model', 'raft', 'machine', 'watch', 'storage', 'transport'],
  grpc: [],
  jute: ['base', 'model'],
  instances: ['base', 'model', 'machine', 'watch'],
  secrets: ['base', 'model', 'machine'],
  auth: ['base', 'model', 'machine', 'replica'],
  audit: ['base', 'proto', 'model', 'machine', 'replica'],
  server: [
    'secrets',
    'audit',
    'auth',
    'base',
    'connections',
    'proto',
    'model',
    'grpc',
    'tls',
    'machine',
    'instances',
    'watch',
    'storage',
    'replica',
  ],
  content: ['base'],
  config: [
    'audit',
    'content',
    'secrets',
    'base',
    'proto',
    'model',
    'machine',
    'instances',
    'watch',
    'replica',
    'server',
  ],
  protocols: [
    'jute',
    'config',
    'secrets',
    'api',
    'audit',
    'auth',
    'base',
    'connections',
    'proto',
    'model',
    'grpc',
    'tls',
    'raft',
    'machine',
    'instances',
    'watch',
    'storage',
    'replica',
    'server',
    'health',
  ],
  health: ['base', 'proto', 'model', 'grpc', 'machine', 'instances', 'watch', 'replica'],
  dns: ['audit', 'auth', 'base', 'connections', 'proto', 'model', 'machine', 'instances', 'watch', 'replica'],
  'open-member.ts': ['base', 'settings', 'storage', 'replica'],
  'member.ts': ['assemble.ts', 'base', 'open-member.ts', 'settings', 'storage', 'tls'],
  'assemble.ts': [
    'model',
    'config',
    'audit',
    'open-member.ts',
    'snapshot',
    'server',
    'base',
    'connections',
    'proto',
    'raft',
    'machine',
    'watch',
    'storage',
    'transport',
    'replica',
    'instances',
    'protocols',
    'health',
    'dns',
    'settings',
    'tls',
    'log',
  ],
  'start-member.ts': ['base', 'settings', 'log', 'storage', 'open-member.ts', 'member.ts'],
  snapshot: ['base', 'proto', 'model', 'raft', 'machine', 'settings', 'storage', 'replica'],
  rescue: ['base', 'proto', 'model', 'raft', 'machine', 'storage', 'replica', 'snapshot'],
  console: ['api', 'base'],
  // Only quorate/parsers imports content: test/client/binding/parsers.test.ts checks that.
  client: ['base', 'content', 'grpc', 'proto'],
  cli: [
    'content',
    'secrets',
    'base',
    'proto',
    'model',
    'client',
    'settings',
    'certs',
    'grpc',
    'jute',
    'tls',
    'log',
    'storage',
    'snapshot',
    'rescue',
    'health',
    'open-member.ts',
    'start-member.ts',
  ],
};

/** The pure cores, and the packages that each may use; of node:net, what tells IP addresses from names. */
const pure: Readonly<Record<string, readonly string[]>> = {
  raft: [],
  model: ['node:net'],
  machine: ['node:net', 'sorted-btree'],
};

/** What reads a clock, draws chance, waits or does I/O. */
const impure =
  /\b(?:Date|performance|setTimeout|setInterval|setImmediate|queueMicrotask|process|console|fetch|crypto|require|globalThis|Promise|async|await)\b|\bMath\s*\.\s*random\b/g;

/** Ways around the type checker: in code, and in comments for the tools. */
const escapes = /\bas\s+any\b|[:<,|&]\s*any\b|\bany\s*\[|\bas\s+unknown\s+as\b/g;
const suppressions = /@ts-(?:ignore|expect-error|nocheck)|biome-ignore|eslint-disable/g;

/** Words that only this project would use, with those of the field: docs/glossary.md explains the latter. */
const ownWords: Readonly<Record<string, string>> = {
  door: 'server, protocol',
  founder: 'bootstraps',
  lane: 'queue',
  ledger: 'deduplication',
  sheds: 'load shedding',
};

const files = sourceFiles('src');
const byPath = new Map(files.map((file) => [file.path, file]));

/** 'raft' of src/raft/log.ts, 'member.ts' of src/member.ts. */
function folderOf(file: string): string {
  return file.split('/')[1] ?? '';
}

function importedFiles(file: SourceFile, alsoTypes: boolean): string[] {
  return file.imports.flatMap(({ specifier, typeOnly }) => {
    const target = resolveImport(file.path, specifier);
    return target === undefined || (typeOnly && !alsoTypes) ? [] : [target];
  });
}

function packagesOf(file: SourceFile): string[] {
  return file.imports.filter(({ specifier }) => !specifier.startsWith('.')).map(({ specifier }) => specifier);
}

/** Everything that is loaded with a file. */
function loadedWith(start: SourceFile): Set<string> {
  const seen = new Set<string>();
  const visit = (path: string) => {
    if (seen.has(path)) return;
    seen.add(path);
    const file = byPath.get(path);
    if (file) for (const next of importedFiles(file, false)) visit(next);
  };
  visit(start.path);
  return seen;
}

/** A cycle of imports as 'a -> b -> a', or undefined. */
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

describe('the reading of sources', () => {
  const sample = parseSource(
    'src/raft/sample.ts',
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

  it('finds every import and tells which are for types only', () => {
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

  it('does not take text for code', () => {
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

  it('covers the project', () => {
    expect(files.length).toBeGreaterThan(50);
    for (const folder of ['base', 'raft', 'machine']) {
      expect(files.some((file) => folderOf(file.path) === folder)).toBe(true);
    }
  });
});

describe('src', () => {
  it('has only folders whose place is known', () => {
    const unknown = files.map((file) => folderOf(file.path)).filter((folder) => !(folder in mayImport));
    expect([...new Set(unknown)]).toEqual([]);
  });

  it('imports in one direction only', () => {
    const wrong = files.flatMap((file) => {
      const from = folderOf(file.path);
      return file.imports.flatMap(({ specifier, typeOnly }) => {
        const target = resolveImport(file.path, specifier);
        if (target === undefined) return [];
        const to = folderOf(target);
        const typesOfTheOtherCore = typeOnly && from in pure && to in pure;
        return to === from || typesOfTheOtherCore || mayImport[from]?.includes(to)
          ? []
          : [`${file.path}: ${specifier}`];
      });
    });
    expect(wrong).toEqual([]);
  });

  it('has no circle between folders', () => {
    const folders = new Map<string, string[]>();
    for (const file of files) {
      const own = folderOf(file.path);
      const others = importedFiles(file, true).map(folderOf);
      folders.set(own, [...(folders.get(own) ?? []), ...others.filter((other) => other !== own)]);
    }
    expect(cycleIn(folders)).toBeUndefined();
  });

  it('has protocols that know nothing of each other', () => {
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

  it('never reaches up to an index of its own folder', () => {
    const wrong = files.filter((file) =>
      importedFiles(file, true).some(
        (target) => target.endsWith('/index.ts') && file.path.startsWith(target.replace(/index\.ts$/, '')),
      ),
    );
    expect(wrong.map((file) => file.path)).toEqual([]);
  });

  it('uses the words of the field', () => {
    const own = new RegExp(`\\b(?:${Object.keys(ownWords).join('|')})s?\\b`, 'gi');
    // What commands print is text, and may speak of lanes.
    const named = files.filter(({ path }) => !path.startsWith('src/cli/'));
    const wrong = named.flatMap(({ path, code }) =>
      (code.match(own) ?? []).map(
        (word) => `${path}: ${word}, which is ${ownWords[word.toLowerCase()] ?? 'another word'}`,
      ),
    );
    expect(wrong).toEqual([]);
  });

  // Some responses make Node's fetch throw an assertion that nothing can catch.
  it('uses fetch only in the browser', () => {
    const wrong = files.filter(({ path, code }) => folderOf(path) !== 'console' && /\bfetch\b/.test(code));
    expect(wrong.map((file) => file.path)).toEqual([]);
  });

  it('does not escape from its types', () => {
    const wrong = files.flatMap(({ path, code, text }) =>
      [...(code.match(escapes) ?? []), ...(text.match(suppressions) ?? [])].map((found) => `${path}: ${found}`),
    );
    expect(wrong).toEqual([]);
  });
});

describe.each(Object.entries(pure))('src/%s is pure', (folder, packages) => {
  const own = files.filter((file) => folderOf(file.path) === folder);

  it('loads nothing but what is pure, and its packages', () => {
    const loaded = new Set(own.flatMap((file) => [...loadedWith(file)]));
    // The subfolders of gen hold only enums and types. The modules beside them hold the codecs.
    const isPure = (path: string) =>
      [...Object.keys(pure), 'base'].includes(folderOf(path)) || /\/gen\/.+\//.test(path);
    const wrong = [...loaded].filter((path) => !isPure(path));
    expect(wrong).toEqual([]);
    const used = [...loaded].flatMap((path) => {
      const file = byPath.get(path);
      return file ? packagesOf(file).map((name) => ({ path, name })) : [];
    });
    expect(used.filter(({ name }) => !packages.includes(name))).toEqual([]);
  });

  it('reads no clock, draws no chance, waits for nothing and does no I/O', () => {
    const wrong = own.flatMap((file) => (file.code.match(impure) ?? []).map((found) => `${file.path}: ${found}`));
    expect(wrong).toEqual([]);
  });
});
