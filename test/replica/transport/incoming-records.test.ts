import { Socket } from 'node:net';
import { expect, test } from 'vitest';
import type { StreamCall } from '../../../src/net/grpc/call.js';
import { IncomingRecords } from '../../../src/replica/transport/incoming-records.js';

/** A stream with so many messages, of one byte each, that hands over one when it is resumed. */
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

test('takes a message only when it is asked for one, and ends with the stream', async () => {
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

test('fails when the stream breaks, whether somebody waits or not', async () => {
  const { records, state } = streamOf(Number.POSITIVE_INFINITY);
  await records.next();
  state.handed = Number.POSITIVE_INFINITY;
  const waiting = records.next();
  state.over();
  await expect(waiting).rejects.toThrow('the stream was interrupted');
  await expect(records.next()).rejects.toThrow('the stream was interrupted');
});
