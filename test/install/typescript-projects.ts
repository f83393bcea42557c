/** The kinds of TypeScript project that must be able to import the packages. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { run } from '../compat/processes.js';

export const projects = {
  // This implies the node10 resolution, which ignores `exports`, and leaves esModuleInterop off.
  commonjs: { module: 'commonjs' },
  node16: { module: 'node16' },
  nodenext: { module: 'nodenext' },
  bundler: { module: 'preserve', moduleResolution: 'bundler' },
} as const;

export type ProjectKind = keyof typeof projects;

/** An old `lib` has no `Symbol.asyncDispose` or `ErrorOptions`, and the packages' own declarations are checked too. */
const common = { target: 'es2020', lib: ['es2020'], types: ['node'], strict: true, skipLibCheck: false, noEmit: true };

/** One export of each entry point. */
const exported: Readonly<Record<string, string>> = {
  '.': 'connect',
  './grpc': 'useClient',
  './parsers': 'parseByFormat',
  './testing': 'startCluster',
};

/**
 * Compiles a project that imports every entry point in both module formats, and returns the compiler's errors.
 * @param parent a directory in which the package is installed
 * @param entryPoints the keys of the package's `exports`
 */
export async function typeErrors(
  parent: string,
  name: string,
  entryPoints: readonly string[],
  kind: ProjectKind,
): Promise<string> {
  const cwd = mkdtempSync(path.join(parent, `${kind}-`));
  const imports = entryPoints.map(
    (entry) => `import { ${exported[entry]} } from '${path.posix.join(name, entry)}';
    // @ts-expect-error An import without types would accept this.
    ${exported[entry]}.missing;`,
  );
  const files = {
    'app.cts': `${imports.join('\n')}\nexport const client = connect();`,
    // A client from a CommonJS file must have the same type as one from an ES module.
    'app.mts': `${imports.join('\n')}\nimport { client } from './app.cjs';\nuseClient(client);`,
    'tsconfig.json': JSON.stringify({ compilerOptions: { ...common, ...projects[kind] } }),
  };
  for (const [file, text] of Object.entries(files)) writeFileSync(path.join(cwd, file), text);
  const compiler = path.join(parent, 'node_modules/typescript/bin/tsc');
  const { code, output, errors } = await run([process.execPath, compiler], { cwd });
  return code === 0 ? '' : `exit code ${code}\n${output}${errors}`;
}
