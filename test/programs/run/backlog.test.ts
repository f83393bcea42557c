import { networkInterfaces } from 'node:os';
import { describe, expect, it } from 'vitest';
import { platform } from '../../../src/base/system/platform.js';
import { waitForEmptyBacklog } from '../../../src/programs/run/backlog.js';
import { startBusyServer } from '../../support/busy-server.js';

const loopback = Object.values(networkInterfaces())
  .flat()
  .filter((each) => each?.internal)
  .map((each) => each?.address);

describe.runIf(platform.hasProcFs)('waitForEmptyBacklog', () => {
  it.each(loopback)('counts the connections that a server on %s has not accepted in time', async (host) => {
    const server = await startBusyServer(11, host);
    expect(await waitForEmptyBacklog(server.port, 100)).toBe(11);
    server.release();
    expect(await waitForEmptyBacklog(server.port, 60_000)).toBe(0);
    expect(server.isAccepting()).toBe(true);
  });

  it('ignores the backlog of another port', async () => {
    const [, idle] = await Promise.all([startBusyServer(1), startBusyServer(0)]);
    expect(await waitForEmptyBacklog(idle.port, 60_000)).toBe(0);
  });
});
