import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, it, onTestFinished } from 'vitest';
import { runHook } from '../../../src/programs/sync/hook.js';
import { Rejection } from '../../../src/programs/sync/rejection.js';
import { until } from '../../support/until.js';
import { documentsOf } from './documents.js';

async function failure(command: string, directory = '/staged', documents = documentsOf({}), timeoutMs = 60_000) {
  const hook = { name: 'check', command, timeoutMs, environment: { PATH: process.env.PATH } } as const;
  const error = await runHook(hook, directory, documents).catch((cause: unknown) => cause);
  if (!(error instanceof Rejection)) throw new Error(`expected a rejection, got ${error}`);
  return error;
}

describe('check and reload commands', () => {
  it.each(['{}', '"{}"', "'{}'", '"$(printf %s {})"', `"$(printf %s '{}')"`])(
    '%s is one literal word',
    async (word) => {
      const directory = `/a b/'"$(echo x);*`;
      const { message } = await failure(`printf '<%s>' ${word}; false`, directory);
      expect(message).toBe(`the check command exited with 1: <${directory}>`);
    },
  );

  it('kills a command that hangs', async () => {
    const { message } = await failure('sleep 600 | cat', '/staged', documentsOf({}), 50);
    expect(message).toBe('the check command timed out after 50ms');
  });

  it.each([0, 1])('leaves a daemon running after the sync has ended, if the command exits with %d', async (code) => {
    const directory = mkdtempSync(path.join(tmpdir(), 'quorate-hook-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    // The daemon writes more than a pipe holds. It gives up if the directory is removed.
    const daemon = `while [ -d {} ] && [ ! -e {}/go ]; do sleep 0.05; done; head -c 1000000 /dev/zero && echo x >&2 && touch {}/alive`;
    const hook = {
      name: 'reload',
      command: `{ ${daemon}; } & exit ${code}`,
      timeoutMs: 60_000,
      environment: { PATH: process.env.PATH },
    };
    const sync = `const { runHook } = await import('./src/programs/sync/hook.ts');
      await runHook(${JSON.stringify(hook)}, ${JSON.stringify(directory)}, new Map()).catch(() => {});`;
    await promisify(execFile)(process.execPath, ['--import', 'tsx', '--input-type=module', '-e', sync]);
    writeFileSync(path.join(directory, 'go'), '');
    await until('the daemon has written its output', () => existsSync(path.join(directory, 'alive')));
  });

  it('keeps the reported output short', async () => {
    const { details } = await failure('echo first; yes | head -n 500000; exit 3');
    expect(details.reason).toMatch(/^the check command exited with 3: first y/);
    expect(details.reason?.length).toBeLessThanOrEqual(256);
  });

  it('masks secrets locally, and reports no output to the cluster', async () => {
    const documents = documentsOf({ db: 'user=app\npassword=hunter2' }, { secret: true });
    const { message, details } = await failure('echo bad value hunter2; false', '/staged', documents);
    expect(message).toBe('the check command exited with 1: bad value ***');
    expect(details.reason).not.toContain('bad value');
  });
});
