/**
 * Preload script (node --import) for fault injection. QUORATE_FAULTS holds `methods`, each written as
 * `module#Class.method`, and the path of a `file`. A method throws while that file, a JSON array, lists it.
 */
import { readFileSync } from 'node:fs';

const { file, methods } = JSON.parse(process.env.QUORATE_FAULTS ?? '');

for (const name of methods) {
  const [module, className, method] = name.split(/[#.]/);
  const { prototype } = (await import(`../../dist/${module}.js`))[className];
  const original = prototype[method];
  if (typeof original !== 'function') throw new Error(`there is no method ${name}`);
  prototype[method] = function withFault(...args) {
    if (JSON.parse(readFileSync(file, 'utf8')).includes(name)) throw new TypeError(`injected into ${name}`);
    return original.apply(this, args);
  };
}
