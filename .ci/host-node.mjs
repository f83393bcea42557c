/**
 * Prints the path of this Node.js if it is supported and its built-in modules are precompiled, as in the official
 * builds. conda-forge's builds compile them again in every process.
 */
import { manifest } from '../tools/project.mjs';

const oldest = manifest.engines.node.replace('>=', '');
const isSupported = process.versions.node.localeCompare(oldest, 'en', { numeric: true }) >= 0;
if (isSupported && process.features.cached_builtins) console.log(process.execPath);
