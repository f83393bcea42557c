// Reads a document and a service through cache files. See groups/data/caches.ts.
//   node caches.mjs [documents]     with "documents", for a release that does not cache services
import assert from 'node:assert/strict';
import { existsSync, readdirSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { connect } from 'quorate';
import * as z from 'zod';

async function untilWritten(isWritten) {
  for (const deadline = Date.now() + 60_000; !isWritten(); await pause(20)) assert.ok(Date.now() < deadline, 'no cache file');
}

const quorate = connect({ endpoints: process.env.QUORATE_ENDPOINTS, cacheDir: 'services' });
const limit = quorate.config.bind('cached', { key: 'limit' }, z.string(), { file: 'limit' });
const web = process.argv[2] === 'documents' ? undefined : quorate.registry.view('cached', 'web');
await Promise.all([limit.ready(), web?.ready()]);
assert.equal(limit.current, '42');
await untilWritten(() => existsSync('limit'));
if (web) {
  assert.deepEqual([...web.current.keys()], ['w1']);
  await untilWritten(() => existsSync('services') && readdirSync('services', { recursive: true }).some((file) => file.endsWith('.json')));
}
await quorate.close();
