/** Requests whose handlers leave the feature level to the command's declaration. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { since } from '../../../src/base/levels.js';
import { Call } from '../../../src/server/call/call.js';
import { authService, directoryService } from '../../../src/wire/proto/gen/quorate.js';
import { startApi } from '../api-client.js';

const rejected = { reason: 'LEVEL_NOT_KNOWN' };
const directory = { name: 'prod', token: 'mine' };

async function startAt(level: number, waitMs = 0) {
  const api = await startApi();
  api.replica.level = level;
  api.replica.advance(0);
  const waitLimit = vi.spyOn(Call.prototype, 'waitAtMost').mockReturnValue(performance.now() + waitMs);
  onTestFinished(async () => {
    waitLimit.mockRestore();
    await api.stop();
  });
  return api;
}

it.each([since.registryTxn - 1, since.directories - 1])(
  'directory writes replicate nothing at level %i',
  async (level) => {
    const { client, replica } = await startAt(level);
    const submit = vi.spyOn(replica, 'submit');
    expect(await client.failure(directoryService.lock, directory)).toMatchObject(rejected);
    expect(await client.failure(directoryService.unlock, directory)).toMatchObject(rejected);
    expect(await client.failure(directoryService.update, directory)).toMatchObject(rejected);
    expect(submit).not.toHaveBeenCalled();
  },
);

it('a txn that waits for its level succeeds once the level rises', async () => {
  const { client, replica } = await startAt(since.registryTxn - 1, 60_000);
  const polled = vi.spyOn(Call.prototype, 'proceed');
  onTestFinished(() => polled.mockRestore());
  const locked = client.call(directoryService.lock, directory);
  await vi.waitFor(() => expect(polled).toHaveBeenCalled(), 10_000);
  replica.level = since.directories;
  replica.advance(0);
  expect(await locked).toMatchObject({ held: true });
});

it('a token that reads secrets needs a higher level than other tokens', async () => {
  const { client } = await startAt(since.tokenExpiry - 1);
  const add = (secrets: boolean) =>
    client.failure(authService.change, { addToken: { user: 'nobody', name: 'ci', sha256: 'a'.repeat(64), secrets } });
  expect(await add(true)).toMatchObject(rejected);
  expect(await add(false)).toMatchObject({ reason: 'USER_NOT_FOUND' });
});
