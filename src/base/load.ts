import { createRequire } from 'node:module';

/**
 * Loads a CommonJS package synchronously on demand: `load('grpc-health-check') as typeof import('grpc-health-check')`.
 * Use it for rarely needed dependencies, because every static import slows startup.
 */
export function load(name: string): unknown {
  return createRequire(import.meta.url)(name);
}
