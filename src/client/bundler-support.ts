/**
 * grpc-js and protobufjs are CommonJS packages. In an ES module bundle, esbuild replaces their `require` calls with a
 * function that throws "Dynamic require is not supported" unless a global `require` exists. This module provides one in
 * that case only, when the application would otherwise crash at startup. Each entry point imports it first.
 */
import { createRequire } from 'node:module';

try {
  if (typeof require === 'function') require('node:os');
} catch {
  Object.assign(globalThis, { require: createRequire(process.execPath) });
}
