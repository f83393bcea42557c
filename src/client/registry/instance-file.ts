/** Stores the instances and settings of one service in the client's cache directory. */

import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import path from 'node:path';
import { Serial } from '../../base/async/serial.js';
import type { Log } from '../../base/log.js';
import { makeDirectory } from '../../base/system/make-directory.js';
import { replaceFile } from '../../base/system/replace-file.js';
import { errorMessage } from '../../base/thrown.js';
import { type CacheLabel, warnAboutCache } from '../cache-label.js';
import type { Instance } from './instance.js';
import type { BalancingSettings } from './service.js';

export interface CachedService extends CacheLabel {
  readonly revision: number;
  readonly instances: readonly Instance[];
  readonly settings?: BalancingSettings | undefined;
}

const format = 'quorate-instances-1';
/** Several views may follow one service, and their writes would share a temporary file. */
const writes = new Serial();
const suffix = '.instances.json';

function fileNameOf(service: string): string {
  return new URLSearchParams({ '': service }).toString().slice(1) + suffix;
}

/** Returns the `namespace/service` that a file name stands for, or undefined for any other file. */
export function serviceOfFile(name: string): string | undefined {
  const service = new URLSearchParams(`=${name.slice(0, -suffix.length)}`).get('') ?? '';
  return fileNameOf(service) === name ? service : undefined;
}

/** A process that is killed during a write leaves such a file. */
export function isTemporaryFile(name: string): boolean {
  return name.includes(`${suffix}.`) && name.endsWith('.tmp');
}

export class InstanceFile {
  readonly file: string;
  private hasFailed = false;

  /** @param service `namespace/service` */
  constructor(
    directory: string,
    readonly service: string,
    private readonly log: Log,
  ) {
    this.file = path.join(directory, fileNameOf(service));
  }

  /** Returns undefined if the file is missing or unusable. */
  load(): CachedService | undefined {
    try {
      return this.read();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT')
        warnAboutCache(
          this.log,
          { file: this.file, error: errorMessage(error) },
          'ignoring a file of cached instances',
        );
      return undefined;
    }
  }

  /** Like load(), without the warning. */
  peek(): CachedService | undefined {
    try {
      return this.read();
    } catch {
      return undefined;
    }
  }

  /** Never rejects. */
  save(content: CachedService): Promise<void> {
    return writes.run(async () => {
      try {
        await makeDirectory(path.dirname(this.file), 0o700);
        await replaceFile(this.file, `${JSON.stringify({ checksum: this.checksumOf(content), content })}\n`);
        this.hasFailed = false;
      } catch (error) {
        if (!this.hasFailed)
          warnAboutCache(this.log, { file: this.file, error: errorMessage(error) }, 'cannot cache instances');
        this.hasFailed = true;
      }
    });
  }

  /** Never rejects. */
  remove(): Promise<void> {
    return writes.run(() => rm(this.file, { force: true }).catch(() => {}));
  }

  private read(): CachedService {
    const { checksum, content } = JSON.parse(readFileSync(this.file, 'utf8'));
    if (checksum !== this.checksumOf(content)) throw new Error(`it is damaged, or not a cache of ${this.service}`);
    return content;
  }

  /** A match shows that a client wrote the content in this format, so its fields need no validation. */
  private checksumOf(content: unknown): string {
    return createHash('sha256')
      .update(JSON.stringify([format, this.service, content]))
      .digest('hex');
  }
}
