/** Applies a mutant to a copy of the project, or to a bundle of the simulator. */
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build, type Plugin } from 'esbuild';
import { present } from '../../../src/base/assert.js';
import type { Edit, Mutant } from './mutant.js';

const root = fileURLToPath(new URL('../../..', import.meta.url));

/** Other verify tasks may be building their clients in these directories. */
const isSource = (path: string) => !['target', 'node_modules', '.venv'].includes(basename(path));

/** Thrown if an edit no longer matches the code. */
export class DoesNotApply extends Error {
  override readonly name = 'DoesNotApply';
}

/** A temporary copy of the project, with node_modules linked. Call remove() when done. */
export class Copy {
  readonly directory = mkdtempSync(join(tmpdir(), 'quorate-mutant-'));

  /** @param parts the files and directories that the run needs, besides package.json */
  constructor(parts: readonly string[] = []) {
    for (const part of ['package.json', ...parts])
      cpSync(join(root, part), join(this.directory, part), { recursive: true, filter: isSource });
    symlinkSync(join(root, 'node_modules'), join(this.directory, 'node_modules'), 'dir');
  }

  /** Returns a function that reverts the edits. */
  plant(mutant: Pick<Mutant, 'name' | 'edits'>): () => void {
    const texts = planted(mutant);
    for (const [file, text] of texts) this.write(file, text);
    return () => {
      for (const file of texts.keys()) cpSync(join(root, file), join(this.directory, file));
    };
  }

  /**
   * Bundles the simulator with a mutant's edits into this copy, and returns the bundle's path. Copying the sources, or
   * loading the modules one by one, would take longer than detecting most mutants.
   */
  async bundleSimulator(mutant?: Mutant): Promise<string> {
    const edited = new Map([...(mutant ? planted(mutant) : [])].map(([file, text]) => [join(root, file), text]));
    const edits: Plugin = {
      name: 'edits',
      setup(bundler) {
        for (const [file, contents] of edited)
          bundler.onLoad({ filter: new RegExp(`${basename(file)}$`) }, ({ path }) =>
            path === file ? { contents, loader: 'ts' } : undefined,
          );
      },
    };
    // At the same depth as src/base/package.ts, which locates the project root from its own path.
    const outfile = join(this.directory, 'dist/sim/main.js');
    await build({
      absWorkingDir: root,
      plugins: [edits],
      entryPoints: ['test/sim/main.ts'],
      outfile,
      bundle: true,
      format: 'esm',
      platform: 'node',
      target: 'node20',
      packages: 'external',
      external: ['./mutants/main.js'],
      logLevel: 'silent',
    });
    return outfile;
  }

  write(file: string, text: string): void {
    writeFileSync(join(this.directory, file), text);
  }

  remove(): void {
    rmSync(this.directory, { recursive: true, force: true });
  }
}

/**
 * Returns the contents of a mutant's edited files, by path.
 * @throws DoesNotApply if a `find` text is missing or occurs more than once
 */
export function planted(mutant: Pick<Mutant, 'name' | 'edits'>): Map<string, string> {
  const texts = new Map<string, string>();
  for (const edit of mutant.edits) {
    if (!texts.has(edit.file)) texts.set(edit.file, readFileSync(join(root, edit.file), 'utf8'));
    texts.set(edit.file, applied(mutant.name, edit, present(texts.get(edit.file), 'the file was read')));
  }
  return texts;
}

function applied(name: string, { file, find, replace }: Edit, text: string): string {
  const at = text.indexOf(find);
  if (at < 0) throw new DoesNotApply(`${name}: ${file} does not contain: ${find.trim()}`);
  if (text.includes(find, at + 1)) throw new DoesNotApply(`${name}: ${file} contains more than once: ${find.trim()}`);
  if (find === replace) throw new DoesNotApply(`${name}: the edit of ${file} changes nothing`);
  return text.slice(0, at) + replace + text.slice(at + find.length);
}
