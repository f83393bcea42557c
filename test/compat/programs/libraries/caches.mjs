// Uses the cache files of the TypeScript client of 0.5.0. It must run unchanged with every later version.
// groups/libraries.ts describes its arguments and environment.
import assert from 'node:assert/strict';
import { existsSync, readdirSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { connect } from 'quorate';
import * as z from 'zod';

const quorate = connect({ endpoints: process.env.QUORATE_ENDPOINTS, token: process.env.QUORATE_TOKEN, cacheDir: 'services' });
const limit = quorate.config.bind('cached', { key: 'limit' }, z.string(), { file: 'limit' });
const web = quorate.registry.view('cached', 'web');
await Promise.all([limit.ready(), web.ready()]);
assert.deepEqual([limit.current, [...web.current.keys()]], ['42', ['remote']]);

const areWritten = () =>
  existsSync('limit') && existsSync('services') && readdirSync('services', { recursive: true }).some((file) => file.endsWith('.json'));
for (const deadline = Date.now() + 60_000; !areWritten(); await pause(20)) assert.ok(Date.now() < deadline, 'no cache files');
await quorate.close();
console.log('ok caches\nend 0');
