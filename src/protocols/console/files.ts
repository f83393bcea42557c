/** The console's static files, as built by tools/console.mjs. */
import { createHash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';

export interface ConsoleFile {
  readonly type: string;
  readonly etag: string;
  readonly gzipped: Buffer;
  readonly plain: Buffer;
}

const types: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
};

/**
 * Reads all console files at once, keyed by name. They therefore come from one build, and no request input is ever used
 * as a file path.
 */
export async function readConsole(directory: string): Promise<ReadonlyMap<string, ConsoleFile>> {
  const gunzip = promisify((await import('node:zlib')).gunzip);
  const read = async (stored: string): Promise<[string, ConsoleFile]> => {
    const name = path.basename(stored, '.gz');
    const gzipped = await readFile(path.join(directory, stored));
    // The ETag is weak because it covers both the gzip and the plain encoding.
    const etag = `W/"${createHash('sha256').update(gzipped).digest('base64url').slice(0, 22)}"`;
    const type = types[path.extname(name)] ?? 'application/octet-stream';
    return [name, { type, etag, gzipped, plain: await gunzip(gzipped) }];
  };
  const names = await readdir(directory);
  return new Map(await Promise.all(names.filter((name) => name.endsWith('.gz')).map(read)));
}
