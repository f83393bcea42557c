import { createRequire } from 'node:module';

/**
 * Loads a CommonJS package, at once: `load('grpc-health-check') as typeof import('grpc-health-check')`. For what a member needs only now and then: whatever is
 * loaded with the program makes every start longer.
 */
export function load(name: string): unknown {
  return createRequire(import.meta.url)(name);
}
