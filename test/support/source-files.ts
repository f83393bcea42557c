/** Reads source files as text, for architecture tests. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';

export interface Import {
  /** The specifier as written, such as './log.js', 'node:fs' or 'yaml'. */
  readonly specifier: string;
  /** `import type` or `export type`: nothing is loaded at run time. */
  readonly typeOnly: boolean;
}

export interface SourceFile {
  /** Relative to the repository root, with forward slashes: 'src/core/raft/log.ts'. */
  readonly path: string;
  readonly text: string;
  /** The text with comments removed and string literals emptied. */
  readonly code: string;
  readonly imports: readonly Import[];
}

const root = path.resolve(import.meta.dirname, '../..');

/** All .ts and .tsx files under `folder` except generated ones. */
export function sourceFiles(folder: string): SourceFile[] {
  return readdirSync(path.join(root, folder), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && /\.tsx?$/.test(entry.name))
    .map((entry) => path.relative(root, path.join(entry.parentPath, entry.name)).replaceAll(path.sep, '/'))
    .filter((file) => !file.startsWith('src/wire/proto/gen/'))
    .sort()
    .map((file) => parseSource(file, readFileSync(path.join(root, file), 'utf8')));
}

/** Extracts the code and the imports of a source file. */
export function parseSource(file: string, text: string): SourceFile {
  const uncommented = withoutComments(text);
  return { path: file, text, code: withoutStrings(uncommented), imports: importsOf(uncommented) };
}

/** Resolves a relative import to a path such as 'src/core/raft/log.ts'. Returns undefined for a package. */
export function resolveImport(file: string, specifier: string): string | undefined {
  if (!specifier.startsWith('.')) return undefined;
  const target = path.posix.join(path.posix.dirname(file), specifier).replace(/\.js$/, '.ts');
  // Only the console has .tsx files.
  return target.startsWith('src/console/') && existsSync(path.join(root, `${target}x`)) ? `${target}x` : target;
}

function importsOf(code: string): Import[] {
  const found: Import[] = [];
  for (const match of code.matchAll(/\b(?:import|export)\s+(type\s+)?(?:[\w*{}\s,$]*?\bfrom\s*)?['"]([^'"\n]+)['"]/g)) {
    found.push({ specifier: match[2] ?? '', typeOnly: match[1] !== undefined });
  }
  for (const match of code.matchAll(/\b(?:import|require)\s*\(\s*['"]([^'"\n]+)['"]/g)) {
    found.push({ specifier: match[1] ?? '', typeOnly: false });
  }
  return found;
}

/** Removes comments and leaves strings and templates intact. */
export function withoutComments(text: string): string {
  return text.replace(
    /(\/\/[^\n]*|\/\*[\s\S]*?\*\/)|('(?:[^'\\\n]|\\.)*'|"(?:[^"\\\n]|\\.)*"|`(?:[^`\\]|\\[\s\S])*`|\/(?<=[=(,:[!&|?{};\n]\s*\/)(?![*/])(?:[^/\\\n[]|\\.|\[(?:[^\]\\\n]|\\.)*\])+\/)/g,
    (_match, _comment, literal: string | undefined) => literal ?? '',
  );
}

function withoutStrings(code: string): string {
  return code.replace(/'(?:[^'\\\n]|\\.)*'|"(?:[^"\\\n]|\\.)*"/g, "''");
}
