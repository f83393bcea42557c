/** The data that every row reads: 20 documents of 1 MB, one service of 26 MB, and 26 MB of keys. */
import { kvService } from '../../src/wire/proto/gen/etcd.js';
import { configService, registryService } from '../../src/wire/proto/gen/quorate.js';
import { call } from '../driver/ask.js';
import { Connection } from '../driver/connection.js';
import { inParallel } from '../in-parallel.js';

export const namespace = 'default';
export const service = 'large';
export const documents = 20;
const totalBytes = 25_600_000;
/** The size of an instance in a list, without its metadata. */
const instanceBytes = 400;
const timeoutMs = 120_000;

function propertiesOf(document: number): Buffer {
  const lines = Array.from({ length: 80_000 }, (_, n) => `k${document}.${n}=v${n % 10}\n`);
  return Buffer.from(lines.join(''));
}

function metadataOf(bytes: number): Record<string, string> {
  const length = Math.floor(bytes / 250);
  return Object.fromEntries(Array.from({ length }, (_, n) => [`key-${n}`, 'x'.repeat(244)]));
}

export async function fill(address: string, count: number): Promise<void> {
  const connection = await Connection.open(address);
  const bytes = Math.floor(totalBytes / count);
  const metadata = metadataOf(bytes - instanceBytes);
  try {
    for (let n = 0; n < documents; n++)
      await call(
        connection,
        configService.put,
        { namespace, key: `app/d${n}.properties`, value: propertiesOf(n) },
        timeoutMs,
      );
    await inParallel(count, 64, async (n) => {
      const instance = { namespace, service, id: `i${n}`, address: '127.0.0.1', port: 1 + (n % 65_000), metadata };
      await call(connection, registryService.register, { instance, ttlMs: 3_600_000 }, timeoutMs);
      // Znodes start with a slash, and Consul's keys do not.
      for (const key of [`/data/${n}`, `data/${n}`])
        await call(connection, kvService.put, { key: Buffer.from(key), value: Buffer.alloc(bytes, 'x') }, timeoutMs);
    });
  } finally {
    connection.close();
  }
}
