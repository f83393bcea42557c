import dns from 'node:dns';
import { expect, it, onTestFinished, vi } from 'vitest';
import { dial } from '../../../src/replica/transport/dial.js';
import { freePorts } from '../../support/ports.js';

it('DNS lookup time does not count toward the connect timeout', async () => {
  const [port = 0] = await freePorts(1);
  const { lookup } = dns;
  const held = vi.spyOn(dns, 'lookup').mockImplementation(() => {});
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => {
    vi.useRealTimers();
    held.mockRestore();
  });
  const dialled = new Promise((resolve) => dial({ host: 'localhost', port }, 1_000, resolve));
  vi.advanceTimersByTime(5_000);
  Reflect.apply(lookup, dns, ['127.0.0.1', ...(held.mock.calls[0]?.slice(1) ?? [])]);
  expect(await dialled).toBe('refused');
});
