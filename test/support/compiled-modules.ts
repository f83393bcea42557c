/**
 * Makes tests import `dist/x.js` for `src/x.ts`. The build has just compiled it, and Node.js loads it several times faster
 * than Vitest, which would compile it again and fetch each import from the main process.
 */
import path from 'node:path';
import type { Plugin } from 'vitest/config';
import { dist } from '../../tools/shipped.mjs';

const source = path.resolve(dist, '../src');

export function compiledModules(): Plugin {
  return {
    name: 'compiled-modules',
    enforce: 'pre',
    resolveId(specifier, importer) {
      if (!importer || !specifier.startsWith('.') || !specifier.endsWith('.js')) return undefined;
      const module = path.relative(source, path.resolve(path.dirname(importer), specifier));
      const [folder] = module.split(path.sep);
      // The console is only bundled.
      if (folder === '..' || folder === 'console') return undefined;
      return path.join(dist, module).replaceAll(path.sep, '/');
    },
  };
}
