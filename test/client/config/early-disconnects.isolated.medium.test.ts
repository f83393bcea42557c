/** Callers that leave before the disconnect threshold, with Node's own request objects and a fake clock. */
import { IncomingMessage, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { type RequestCounter, requestCounter } from '../../../src/client/config/request-counter.js';

type Handler = (response: ServerResponse) => unknown;

const socket = Object.defineProperty(new Socket(), 'readableEnded', { value: true });
let counter: RequestCounter;
let hung: number;

/** Closes the connection after `ms`. */
function serve(ms: number, handle?: Handler): void {
  const request = Object.assign(new IncomingMessage(socket), { httpVersionMajor: 1, complete: true });
  const response = new ServerResponse(request);
  handle?.(response);
  counter(request, response);
  if (ms > 0) vi.advanceTimersByTime(ms);
  response.emit('close');
}

function succeed(requests: number, ms: number): void {
  for (let n = 0; n < requests; n++) serve(ms, (response) => response.end());
}

const cancel: Handler = (response) => response.once('close', () => {});

beforeEach(() => {
  vi.useFakeTimers();
  hung = 0;
  counter = requestCounter(({ outcome }) => {
    if (outcome === 'hung') hung++;
  });
});
afterEach(() => vi.useRealTimers());

it.each<[string, number, Handler]>([
  ['never responds', 1, () => {}],
  ['responds later', 0, (response) => setTimeout(() => response.end(), 1_000)],
  ['starts a stream later', 0, (response) => setTimeout(() => response.writeHead(200), 1_000)],
  ['only sets a status', 0, (response) => setTimeout(() => Object.assign(response, { statusCode: 204 }), 1_000)],
  ['stops when the response closes', 0, cancel],
  ['stops when the request closes', 0, ({ req }) => req.on('close', () => {})],
])('a handler that %s leaves %i hung at the limit', (_, expected, handle) => {
  succeed(20, 50);
  serve(80, handle);
  vi.advanceTimersByTime(4_919);
  expect(hung).toBe(0);
  vi.advanceTimersByTime(1);
  expect(hung).toBe(expected);
});

it('callers that leave within the usual duration are harmless, however many they are', () => {
  succeed(20, 50);
  for (let n = 0; n < 200; n++) serve(60);
  vi.runAllTimers();
  expect(hung).toBe(0);
});

it('canceled requests are hung only while they are frequent', () => {
  const hungAmong = (successes: number) => {
    hung = 0;
    for (let n = 0; n < 50; n++) {
      succeed(successes, 50);
      serve(80, cancel);
    }
    return hung;
  };
  expect([hungAmong(20), hungAmong(2), hungAmong(20), hungAmong(20)]).toEqual([0, 39, 10, 0]);
});

it('tracks at most 1,000 abandoned requests at a time', () => {
  succeed(20, 0);
  for (let n = 0; n < 1_100; n++) {
    succeed(10, 0);
    serve(1);
  }
  expect(vi.getTimerCount()).toBe(1_000);
  vi.runAllTimers();
  serve(1);
  expect(vi.getTimerCount()).toBe(1);
});
