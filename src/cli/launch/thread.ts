/** Source of the worker threads' entry files in dist/bin. Threads share the bundle's chunks with the main thread. */
import { plainRuntime, runChunks } from './chunks.js';

/** The name of the thread's entry chunk, defined by the build. */
declare const entryChunk: string;

runChunks(entryChunk, plainRuntime);
