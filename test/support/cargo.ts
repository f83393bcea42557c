/** Builds the Rust programs of the `verify` tasks. They share one target directory, and so most dependencies. */
import { readdirSync } from 'node:fs';
import path from 'node:path';
import { runOrThrow } from '../compat/processes.js';
import { type Build, buildCache, buildOnce, directoryOf } from './cached-build.js';

/** All features are enabled, because each set of features has its own build of the dependencies. */
const install = 'cargo install --quiet --locked --debug --all-features --path . --root .'.split(' ');

const buildOf = (project: string): Build => ({
  project,
  inputs: readdirSync(project).filter((name) => name !== 'target'),
  settings: install,
});

export function cargoBuild(project: string): Promise<void> {
  const target = path.join(buildCache, 'cargo-target');
  return buildOnce(buildOf(project), (cwd) => runOrThrow([...install, '--target-dir', target], { cwd }));
}

export function cargoProgram(project: string, name: string): string {
  return path.join(directoryOf(buildOf(project)), 'bin', name);
}
