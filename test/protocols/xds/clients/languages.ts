/** How to build and start each language's driver, and what its gRPC library supports. */
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { runOrThrow } from '../../../compat/processes.js';
import { buildProject, classpathOf, lightJvm } from '../../../support/java.js';
import { installRequirements, pythonOf } from '../../../support/virtual-environment.js';

export interface Language {
  /** The value for `quorate xds bootstrap --client`. */
  readonly name: 'go' | 'java' | 'python' | 'node';
  readonly lacks: readonly ('tls' | 'address list' | 'least_request' | 'pick_first' | 'outlier detection')[];
  /** Downloads and compiles. The results are cached. */
  build(): Promise<unknown>;
  /** @param directory the cluster's directory */
  driver(directory: string): readonly string[];
  /** Turns the code in the language's guide into a program in `directory`, and returns its command line. */
  example?(code: string, directory: string): Promise<readonly string[]>;
}

const here = (file: string) => path.join(import.meta.dirname, file);
const python = () => pythonOf(here('python'));
/** Linking is faster without debug information. */
const goBuild = ['go', 'build', '-buildvcs=false', '-ldflags=-s -w', '-o'];

/** Java ignores the bootstrap file's CA, and needs a trust store. */
export const trustStore = { file: 'trust.p12', password: 'changeit' };

function java(directory: string): string[] {
  return [
    'java',
    ...lightJvm,
    `-Djavax.net.ssl.trustStore=${path.join(directory, trustStore.file)}`,
    `-Djavax.net.ssl.trustStorePassword=${trustStore.password}`,
    '-cp',
    classpathOf(here('java')),
  ];
}

/** Splits an example into its imports and its statements, which the first empty line separates. */
function partsOf(code: string): [string, string] {
  const end = code.indexOf('\n\n');
  return [code.slice(0, end), code.slice(end)];
}

async function saved(directory: string, name: string, code: string): Promise<string> {
  await writeFile(path.join(directory, name), code);
  return path.join(directory, name);
}

export const languages: readonly Language[] = [
  {
    name: 'go',
    lacks: ['address list'],
    build: () => runOrThrow([...goBuild, 'target/driver'], { cwd: here('go') }),
    driver: () => [here('go/target/driver')],
    async example(code, directory) {
      const [imports, statements] = partsOf(code);
      const program = `package main\nimport ("context"; "fmt"; "log")\n${imports}\nfunc main() {\nctx := context.Background()${statements}}`;
      const binary = path.join(directory, 'example');
      await runOrThrow([...goBuild, binary, await saved(directory, 'example.go', program)], {
        cwd: here('go'),
      });
      return [binary];
    },
  },
  {
    name: 'java',
    lacks: ['address list', 'outlier detection'],
    build: () => buildProject(here('java')),
    driver: (directory) => [...java(directory), 'Driver'],
    async example(code, directory) {
      const [imports, statements] = partsOf(code);
      const program = `${imports}\nclass Example { public static void main(String[] args) {${statements}} }`;
      return [...java(directory), await saved(directory, 'Example.java', program)];
    },
  },
  {
    name: 'python',
    lacks: ['least_request'],
    build: () => installRequirements(here('python')),
    driver: () => [python(), here('python/driver.py')],
    example: async (code, directory) => [python(), await saved(directory, 'example.py', code)],
  },
  {
    name: 'node',
    lacks: ['tls', 'least_request', 'pick_first'],
    build: async () => {},
    driver: () => [process.execPath, here('node/driver.mjs')],
  },
];

/**
 * Returns the named languages, or all if there are no names.
 * @throws if a name is unknown
 */
export function languagesNamed(names: readonly string[]): readonly Language[] {
  const known = languages.map(({ name }): string => name);
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) throw new Error(`unknown client "${unknown}"; use ${known.join(', ')}`);
  return languages.filter(({ name }) => names.length === 0 || names.includes(name));
}
