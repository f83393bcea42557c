/** Stores the instances and settings of one service in the client's cache directory. */

import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { Serial } from '../../base/async/serial.js';
import type { Log } from '../../base/log.js';
import { makeDirectory } from '../../base/system/make-directory.js';
import { replaceFile } from '../../base/system/replace-file.js';
import { errorMessage } from '../../base/thrown.js';
import type { CacheLabel } from '../cache-label.js';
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

export class InstanceFile {
  readonly file: string;
  private hasFailed = false;

  /** @param service `namespace/service` */
  constructor(
    directory: string,
    readonly service: string,
    private readonly log: Log,
  ) {
    this.file = path.join(directory, `${new URLSearchParams({ '': service }).toString().slice(1)}.instances.json`);
  }

  /** Returns undefined if the file is missing or unusable. */
  load(): CachedService | undefined {
    try {
      const { checksum, content } = JSON.parse(readFileSync(this.file, 'utf8'));
      if (checksum !== this.checksumOf(content)) throw new Error(`it is damaged, or not a cache of ${this.service}`);
      return content;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT')
        this.log.warn({ file: this.file, error: errorMessage(error) }, 'ignoring a file of cached instances');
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
        if (!this.hasFailed) this.log.warn({ file: this.file, error: errorMessage(error) }, 'cannot cache instances');
        this.hasFailed = true;
      }
    });
  }

  /** A match shows that a client wrote the content in this format, so its fields need no validation. */
  private checksumOf(content: unknown): string {
    return createHash('sha256')
      .update(JSON.stringify([format, this.service, content]))
      .digest('hex');
  }
}
