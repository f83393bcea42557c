/** Builds the programs in programs/libraries and programs/caches, once for each version of their library. */
import { accessSync, constants, mkdtempSync } from 'node:fs';
import path from 'node:path';
import { memoized } from '../../src/base/async/concurrently.js';
import { releasedLibraries } from './built-release.js';
import { languages, type Program } from './languages.js';
import { lastRelease } from './releases.js';
import type { Version, Versions } from './versions.js';

export interface LibraryPrograms {
  readonly language: string;
  readonly caches: Program;
  /** By file name. Empty for a release before the last one. */
  readonly programs: ReadonlyMap<string, Program>;
}

const built = new Map<string, Promise<LibraryPrograms[]>>();

/** Returns the programs of each language whose tools are installed. */
export function libraryPrograms(versions: Versions, version: Version): Promise<LibraryPrograms[]> {
  const { directory } = versions[version];
  const programs = built.get(directory) ?? build(versions, version);
  built.set(directory, programs);
  return programs;
}

async function build(versions: Versions, version: Version): Promise<LibraryPrograms[]> {
  const { release } = versions;
  const clients =
    version === 'new' ? path.join(import.meta.dirname, '../../clients') : await releasedLibraries(release);
  const all: LibraryPrograms[] = [];
  for (const [language, { programs, caches, build }] of Object.entries(languages)) {
    if (!hasTools(language)) continue;
    const files = version === 'new' || release === lastRelease ? programs : [];
    const sources = [sourceOf('caches', caches), ...files.map((file) => sourceOf('libraries', file))];
    const directory = mkdtempSync(path.join(versions[version].directory, `${language}-`));
    const programOf = await build(path.join(clients, language), directory, sources);
    all.push({
      language,
      caches: programOf(sourceOf('caches', caches)),
      programs: new Map(files.map((file) => [file, programOf(sourceOf('libraries', file))])),
    });
  }
  return all;
}

function sourceOf(folder: string, file: string): string {
  return path.join(import.meta.dirname, 'programs', folder, file);
}

/** Reports a missing tool once. */
const hasTools = memoized((language: string) => {
  const missing = Object.entries(languages[language]?.tools ?? {}).find(([tool]) => !isInstalled(tool));
  if (missing) console.log(`NOT TRIED WITH ${missing[0]}: the ${language} library needs it (Debian: ${missing[1]})`);
  return !missing;
});

function isInstalled(tool: string): boolean {
  return (process.env.PATH ?? '').split(path.delimiter).some((directory) => {
    try {
      accessSync(path.join(directory, tool), constants.X_OK);
      return true;
    } catch {
      return false;
    }
  });
}
