/** Reads the files in `recorded`. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { gunzipSync } from 'node:zlib';

export function recorded(file: string): string {
  return path.join(import.meta.dirname, 'recorded', file);
}

export function recordedBytes(file: string): Buffer {
  return gunzipSync(readFileSync(recorded(file)));
}
