/**
 * Preload script (node --import) that overrides the built-in limits. QUORATE_LIMITS has the new values, and the file that
 * exports the limits: a chunk of the bundle, or the unbundled module.
 */
import { createRequire } from 'node:module';
import { pathToFileURL } from 'node:url';

const { file, values } = JSON.parse(process.env.QUORATE_LIMITS);
const { limits } = file.endsWith('.cjs') ? createRequire(file)(file) : await import(pathToFileURL(file));
Object.assign(limits, values);
