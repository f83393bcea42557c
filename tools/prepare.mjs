/**
 * npm's `prepare` script, which bin/quorate.cjs also runs: builds `dist`. npm installs no build tools when it links or
 * packs a checkout, so they are installed first.
 */
import { copyFileSync, existsSync, lstatSync, mkdirSync, realpathSync, rmSync, unlinkSync } from 'node:fs';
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

const destination = linkedDestination();
if (destination) {
  unlinkSync(destination);
  mkdirSync(destination);
}
if (destination || (!isOwnInstall && !existsSync(path.join(root, 'node_modules/esbuild'))))
  npm([...cleanInstall, '--include=dev', '--include=optional'], root);
if (destination) {
  for (const file of ['package.json', 'package-lock.json'])
    copyFileSync(path.join(root, file), path.join(destination, file));
  npm([...cleanInstall, '--omit=dev', '--include=optional'], destination);
  rmSync(path.join(destination, 'package-lock.json'));
}
await import('./build.mjs');
