/**
 * npm's `prepare` script, which bin/quorate.cjs also runs: builds `dist`. npm installs no build tools when it links or
 * packs a checkout, so they are installed first.
 */
import {
  copyFileSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  realpathSync,
  renameSync,
  rmSync,
  unlinkSync,
} from 'node:fs';
import path from 'node:path';
import { manifest, npm, root } from './project.mjs';

const { npm_config_global, npm_config_location, npm_config_global_prefix = '', _PACOTE_NO_PREPARE_ } = process.env;
const isGlobal = npm_config_global === 'true' || npm_config_location === 'global';
/** Whether npm has just installed this checkout's dependencies. Any that are missing were omitted on purpose. */
const isOwnInstall =
  !isGlobal &&
  ['ci', 'install'].includes(process.env.npm_command) &&
  path.resolve(process.env.npm_config_local_prefix ?? root) === path.resolve(root);
/** Overrides the settings that npm passes down in the environment. */
const cleanInstall = ['ci', '--global=false', '--location=project', '--ignore-scripts', '--no-audit', '--no-fund'];

/**
 * To install from a git URL, npm clones into a temporary directory and runs a second `npm install` there. Before
 * npm 12, that install inherits `--global`, so it replaces the destination, dependencies included, with a link to the
 * clone. The first npm would then unpack the package through the link and delete the clone, which leaves a broken
 * installation.
 * @returns the destination if it has been replaced in this way
 */
function linkedDestination() {
  // npm sets this variable only for the second install. Without it, the link is intended, as in `npm i -g .`.
  if (!isGlobal || !_PACOTE_NO_PREPARE_) return undefined;
  const modules = process.platform === 'win32' ? 'node_modules' : 'lib/node_modules';
  const destination = path.join(npm_config_global_prefix, modules, manifest.name);
  const isLink = lstatSync(destination, { throwIfNoEntry: false })?.isSymbolicLink() && existsSync(destination);
  return isLink && realpathSync(destination) === realpathSync(root) ? destination : undefined;
}

/**
 * Replaces the dependencies that were lost with the destination. The first npm may still be unpacking there, which would
 * make `npm ci` fail as it empties node_modules, so they are installed in a directory of their own and then moved.
 */
function reinstallDependencies(destination) {
  const staging = mkdtempSync(path.join(destination, '.staging-'));
  for (const file of ['package.json', 'package-lock.json'])
    copyFileSync(path.join(root, file), path.join(staging, file));
  npm([...cleanInstall, '--omit=dev', '--include=optional'], staging);
  const modules = path.join(destination, 'node_modules');
  if (existsSync(modules)) renameSync(modules, path.join(staging, 'incomplete'));
  renameSync(path.join(staging, 'node_modules'), modules);
  rmSync(staging, { recursive: true });
}

const destination = linkedDestination();
if (destination) {
  unlinkSync(destination);
  mkdirSync(destination, { recursive: true });
}
if (destination || (!isOwnInstall && !existsSync(path.join(root, 'node_modules/esbuild'))))
  npm([...cleanInstall, '--include=dev', '--include=optional'], root);
await import('./build.mjs');
if (destination) reinstallDependencies(destination);
