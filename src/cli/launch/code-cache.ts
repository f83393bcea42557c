/**
 * Caches the bundle chunks that a command uses, with their V8 code cache. The file contains a JSON header line, then
 * the compiled code and source of each chunk.
 */
import { closeSync, fstatSync, readFileSync, readSync } from 'node:fs';
import { Script } from 'node:vm';
import { openCache, writeCache } from '../../base/system/cache-file.js';

interface Header {
  readonly stamp: string;
  readonly lengths: readonly (readonly [name: string, code: number, all: number, checksum: number])[];
}

interface Part {
  readonly code: Buffer;
  readonly source: string;
}

const maxHeaderBytes = 64 * 1024;

export class CodeCache {
  /** A reader for each chunk, which returns undefined if it is damaged. Its buffer is valid until the next read. */
  private readonly parts = new Map<string, () => Part | undefined>();
  private readonly scripts: Script[] = [];
  private readonly file: number | undefined;

  /**
   * @param stamp identifies the bundle and the Node.js version
   * @param checksum detects damaged code, which V8 would run
   */
  constructor(
    private readonly name: string,
    private readonly stamp: string,
    private readonly checksum: (bytes: Buffer) => number = () => 0,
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

  /** Call this once, as late as possible, because V8 compiles each function lazily on its first call. */
  save(): void {
    if (this.scripts.every(({ cachedDataRejected }) => cachedDataRejected === false)) return;
    writeCache(this.name, () => {
      const parts = [...this.parts].flatMap(([name, read]) => {
        const part = read();
        if (!part) return [];
        const { code, source } = part;
        return { name, codeBytes: code.length, bytes: Buffer.concat([code, Buffer.from(source)]) };
      });
      this.parts.clear();
      // Windows cannot replace a file that is open.
      if (this.file !== undefined) closeSync(this.file);
      const head: Header = {
        stamp: this.stamp,
        lengths: parts.map(({ name, codeBytes, bytes }) => [name, codeBytes, bytes.length, this.checksum(bytes)]),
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
    for (const [name, code, all, checksum] of lengths) {
      const at = end;
      end += all;
      this.parts.set(name, () => {
        try {
          const bytes = read(at, all);
          if (this.checksum(bytes) !== checksum) return undefined;
          return { code: bytes.subarray(0, code), source: bytes.toString('utf8', code) };
        } catch {
          return undefined;
        }
      });
    }
    if (stamp !== this.stamp || end !== size) this.parts.clear();
  }
}
