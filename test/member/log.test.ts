import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Log } from '../../src/base/log.js';
import { createLog, type LogOptions } from '../../src/member/log.js';

function writeSamples(log: Log): void {
  log.debug({ a: 0 }, 'too fine');
  log.info({ term: 3 }, 'became leader');
  log.warn({}, 'slow disk');
  log.error({ error: new Error('no space') }, 'stopping');
}

describe('createLog', () => {
  let directory = '';
  beforeEach(() => {
    directory = mkdtempSync(path.join(tmpdir(), 'quorate-log-'));
  });
  afterEach(() => {
    rmSync(directory, { recursive: true, force: true });
  });

  /** Returns the file's contents right after close(), as at a fatal exit. */
  async function written(options: Partial<LogOptions>, write = writeSamples): Promise<string> {
    const fd = openSync(path.join(directory, 'log'), 'w');
    const log = createLog({ level: 'info', format: 'auto', name: 'n1', fd, ...options });
    write(log);
    await log.close();
    closeSync(fd);
    return readFileSync(path.join(directory, 'log'), 'utf8');
  }

  it('writes one JSON object per line if the output is not a terminal', async () => {
    const lines = (await written({}))
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as Record<string, unknown>);
    expect(lines).toEqual([
      { level: 'info', time: expect.stringMatching(/^\d{4}-.*Z$/), member: 'n1', term: 3, msg: 'became leader' },
      { level: 'warn', time: expect.any(String), member: 'n1', msg: 'slow disk' },
      { level: 'error', time: expect.any(String), member: 'n1', error: expect.anything(), msg: 'stopping' },
    ]);
  });

  it('writes human-readable text in the pretty format', async () => {
    const [first] = (await written({ format: 'pretty' })).split('\n');
    expect(first).toMatch(/^\[[\d-]{10}T\d\d:\d\d:\d\d\.\d{3}Z\] INFO: became leader \{"term":3\}$/);
  });

  it('escapes control characters in both formats without changing JSON values', async () => {
    const text = 'a\u001b[2J\u009b\r\u202e\nforged';
    const write = (log: Log) => log.warn({ [text]: text, list: [text], error: new Error(text) }, text);
    const [json, pretty] = [await written({}, write), await written({ format: 'pretty' }, write)];
    expect(JSON.parse(json)).toMatchObject({ msg: text, [text]: text });
    expect(pretty).toContain('WARN: a\\x1b[2J\\u009b\\x0d\\u202e\n    forged');
    expect(json + pretty).not.toMatch(/[^\P{Cc}\n]|\u202e|^forged/mu);
  });

  it('writes only lines at or above the log level', async () => {
    expect(await written({})).not.toContain('too fine');
    expect(await written({ level: 'debug' })).toContain('too fine');
  });

  it('keeps the message and the stack of an error', async () => {
    expect(await written({})).toMatch(/"message":"no space".*log\.test\.ts/);
    expect(await written({ format: 'pretty' })).toMatch(/ERROR: stopping[\s\S]*no space[\s\S]*log\.test\.ts/);
  });
});
