/** Whole answers over HTTP/1.1. An answer that comes too late, because another was sent or the caller is gone, is dropped. */

import type { ServerResponse } from 'node:http';
import { smallBufferBytes } from '../../base/buffer-budget.js';

export function sendText(response: ServerResponse, status: number, text: string): void {
  send(response, status, 'text/plain; charset=utf-8', text);
}

export function sendJson(response: ServerResponse, status: number, json: string): void {
  send(response, status, 'application/json', json);
}

/** A string would stay on V8's heap until the caller has read it, where there is less room than in the budget for responses. */
export function offHeap(text: string): string | Buffer {
  return text.length > smallBufferBytes ? Buffer.from(text) : text;
}

function send(response: ServerResponse, status: number, type: string, text: string): void {
  if (response.headersSent || response.destroyed) return;
  const length = Buffer.byteLength(text);
  response.writeHead(status, { 'content-type': type, 'content-length': length });
  response.end(offHeap(text));
}
