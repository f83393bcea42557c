/**
 * Caches the bundle chunks that a command uses, with their V8 code cache. The file contains a JSON header line, then
 * the compiled code and source of each chunk.
 */
import { closeSync, fstatSync, readFileSync, readSync } from 'node:fs';
import { Script } from 'node:vm';
import { openCache, writeCache } from '../../base/system/cache-file.js';

interface Header {
  readonly stamp: string;
  readonly lengths: readonly (readonly [name: string, code: number, all: number])[];
}

interface Part {
  readonly code: Buffer;
  readonly source: string;
}

const maxHeaderBytes = 32 * 1024;

export class CodeCache {
  /** A reader for each chunk. The code buffer that it returns is valid only until the next chunk is read. */
  private readonly parts = new Map<string, () => Part>();
  private readonly scripts: Script[] = [];
  private readonly file: number | undefined;

  /** @param stamp identifies the bundle and the Node.js version */
  constructor(
    private readonly name: string,
    private readonly stamp: string,
  ) {
    try {
      this.file = openCache(name);
      this.index(this.file);
    } catch {
      this.parts.clear();
    }
  }

  /** @param wrap turns the file's text into the script */
  compile(name: string, filename: string, wrap: (text: string) => string): Script {
    const cached = this.parts.get(name)?.();
    const source = cached?.source ?? wrap(readFileSync(filename, 'utf8'));
    const script = new Script(source, { filename, cachedData: cached?.code });
    this.scripts.push(script);
    this.parts.set(name, () => ({ source, code: script.createCachedData() }));
    return script;
  }

  /** Call this at exit, because V8 compiles each function lazily on its first call. */
  save(): void {
    if (this.scripts.every(({ cachedDataRejected }) => cachedDataRejected === false)) return;
    writeCache(this.name, () => {
      const parts = [...this.parts].map(([name, read]) => {
        const { code, source } = read();
        return { name, codeBytes: code.length, bytes: Buffer.concat([code, Buffer.from(source)]) };
      });
      // Windows cannot replace a file that is open.
      if (this.file !== undefined) closeSync(this.file);
      const head: Header = {
        stamp: this.stamp,
        lengths: parts.map(({ name, codeBytes, bytes }) => [name, codeBytes, bytes.length]),
      };
      return Buffer.concat([Buffer.from(`${JSON.stringify(head)}\n`), ...parts.map(({ bytes }) => bytes)]);
    });
  }

  /**
   * Reads the cache file's header. Entries are read later through the same file descriptor, so they still match the
   * header if another process replaces the file.
   */
  private index(file: number): void {
    const { size } = fstatSync(file);
    // Read every chunk into the start of one buffer, because touching fresh memory pages is slow.
    const buffer = Buffer.allocUnsafeSlow(size);
    const read = (at: number, length: number) => buffer.subarray(0, readSync(file, buffer, 0, length, at));
    let end = read(0, Math.min(size, maxHeaderBytes)).indexOf('\n') + 1;
    const { stamp, lengths }: Header = JSON.parse(buffer.toString('utf8', 0, end));
    for (const [name, code, all] of lengths) {
      const at = end;
      end += all;
      this.parts.set(name, () => {
        const bytes = read(at, all);
        return { code: bytes.subarray(0, code), source: bytes.toString('utf8', code) };
      });
    }
    if (stamp !== this.stamp || end !== size) this.parts.clear();
  }
}
