import { expect, test } from 'vitest';
import { SendQueue } from '../../../src/net/grpc/send-queue.js';
import { message } from './raw-client.js';

test('a long queue keeps small and large messages in order while it drains', () => {
  const messages = Array.from({ length: 3_000 }, (_, i) => Buffer.alloc(i % 500 === 499 ? 9_000 : i % 90, i));
  const queue = new SendQueue();
  const sent: Buffer[] = [];
  for (const [i, each] of messages.entries()) {
    queue.push(each);
    if (i % 7 === 0) sent.push(queue.take(1 + (i % 200)));
  }
  let parts = 0;
  for (; queue.bytes > 0; parts++) sent.push(queue.take(16_384));
  expect(Buffer.concat(sent).equals(Buffer.concat(messages.map((each) => message(each))))).toBe(true);
  expect(parts).toBeLessThan(100);
});
