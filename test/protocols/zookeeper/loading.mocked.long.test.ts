import { expect, test, vi } from 'vitest';
import { startMember } from './fixture.js';

vi.mock('../../../src/protocols/zookeeper/zookeeper.js', () => Promise.reject(new Error('the file is gone')));

test('a member whose files were replaced by an update rejects ZooKeeper clients and keeps running', async () => {
  const { open, warnings, address } = await startMember();
  await expect(open()).rejects.toThrow();
  await expect(open()).rejects.toThrow();
  expect(warnings).toEqual([expect.stringContaining('restart the member')]);
  expect((await fetch(`http://${address}/livez`)).status).toBe(200);
});
