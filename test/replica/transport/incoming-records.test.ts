import { Socket } from 'node:net';
import { expect, test } from 'vitest';
import type { StreamCall } from '../../../src/net/grpc/call.js';
import { IncomingRecords } from '../../../src/replica/transport/incoming-records.js';

/** Creates a fake stream of `count` one-byte messages that are delivered while it is not paused. */
function streamOf(count: number) {
  const state = { handed: 0, over: () => {} };
  let paused = false;
  const call: StreamCall = {
    metadata: { get: () => [] },
    deadline: Number.POSITIVE_INFINITY,
    socket: new Socket(),
    isEncrypted: false,
    caller: '',
    queuedBytes: 0,
    accept() {},
    send() {},
    onSent() {},
    end() {},
    onClose(listener) {
      state.over = () => listener.onClose();
    },
    pause() {
      paused = true;
    },
    resume() {
      paused = false;
      while (!paused && state.handed < count) records.onMessage(Buffer.of(state.handed++));
      if (!paused && count < Number.POSITIVE_INFINITY) records.onEnd();
    },
  };
  const records: IncomingRecords = new IncomingRecords(call);
  return { records, state };
}

test('reads a message only on demand, and ends with the stream', async () => {
  const { records, state } = streamOf(3);
  const seen: number[] = [];
  for await (const message of records) {
    seen.push(...message);
    expect(state.handed).toBe(seen.length);
  }
  expect(seen).toEqual([0, 1, 2]);
  state.over();
  expect(await records.next()).toEqual({ done: true, value: undefined });
});

test('fails pending and later reads when the stream breaks', async () => {
  const { records, state } = streamOf(Number.POSITIVE_INFINITY);
  await records.next();
  state.handed = Number.POSITIVE_INFINITY;
  const waiting = records.next();
  state.over();
  await expect(waiting).rejects.toThrow('the stream was interrupted');
  await expect(records.next()).rejects.toThrow('the stream was interrupted');
});
