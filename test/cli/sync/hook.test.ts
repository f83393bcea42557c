import { describe, expect, it } from 'vitest';
import { runHook } from '../../../src/cli/sync/hook.js';
import { Rejection } from '../../../src/cli/sync/rejection.js';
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
