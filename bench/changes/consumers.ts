/** Programs that follow many documents, of which one changes. The size is the number of documents. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { until } from 'quorate/testing';
import { z } from 'zod';
import { connect } from '../../src/client/index.js';
import { removeDirectory, temporaryDirectory } from '../../src/testing/cleanup.js';
import { cliOf, publishAll, yamlOf } from './commands.js';
import type { Group } from './group.js';
import { cpuMsOf, startMember } from './servers.js';

const waitMs = 120_000;

async function startWithDocuments(checkout: string, size: number) {
  const member = await startMember({ checkout });
  const writer = connect({ endpoints: member.client });
  await publishAll(writer.config, 'prod/app/', size, 'first');
  let changes = 0;
  return {
    endpoint: member.client,
    /** Changes `0.yaml`, and returns its new mark. */
    async change(): Promise<string> {
      const mark = `change-${++changes}`;
      await writer.config.put('prod/app/0.yaml', yamlOf(mark));
      return mark;
    },
    async stop(): Promise<void> {
      await writer.close();
      await member.stop();
    },
  };
}

export const binding: Group = {
  rows: ['binding'],
  sizes: [100, 1_000],
  async prepare(checkout, size) {
    const load = (file: string) => import(pathToFileURL(path.join(checkout, 'dist/lib', file)).href);
    const library: typeof import('../../src/client/index.js') = await load('index.js');
    const { parseYaml }: typeof import('../../src/client/parsers.js') = await load('parsers.js');
    const store = await startWithDocuments(checkout, size);
    const client = library.connect({ endpoints: store.endpoint });
    const schema = z.record(z.string(), z.looseObject({ mark: z.string() }));
    const bound = client.config.bind('prod', 'app/', schema, { parse: parseYaml });
    await bound.ready({ timeoutMs: waitMs });
    return {
      async measure() {
        const before = process.cpuUsage();
        const mark = await store.change();
        await until('the binding has changed', () => bound.current['0.yaml']?.mark === mark, waitMs);
        const { user, system } = process.cpuUsage(before);
        return { 'program CPU, ms': (user + system) / 1_000 };
      },
      async close() {
        await client.close();
        await store.stop();
      },
    };
  },
};

export const fileSync: Group = {
  rows: ['config-sync'],
  sizes: [100, 1_000],
  async prepare(checkout, size) {
    const store = await startWithDocuments(checkout, size);
    const directory = temporaryDirectory('bench-sync-');
    const line = [cliOf(checkout), 'config', 'sync', 'prod/app', directory, '--endpoints', store.endpoint];
    const sync = spawn(process.execPath, line);
    const kill = () => sync.kill('SIGKILL');
    process.once('exit', kill);
    const ended = once(sync, 'close');
    let output = '';
    for (const stream of [sync.stdout, sync.stderr]) stream.on('data', (chunk) => (output += chunk));
    const synced = async () => {
      await until('the files are synced', () => output.includes('synced'), waitMs);
      output = '';
    };
    await synced();
    const change = async () => {
      const mark = await store.change();
      await synced();
      if (readFileSync(path.join(directory, '0.yaml'), 'utf8') !== yamlOf(mark)) throw new Error('the file is stale');
    };
    return {
      measure: async () => ({ 'program CPU, ms': await cpuMsOf(sync.pid ?? 0, change) }),
      async close() {
        process.off('exit', kill);
        kill();
        await ended;
        await store.stop();
        await removeDirectory(directory);
      },
    };
  },
};
