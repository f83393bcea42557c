import { afterAll, beforeAll } from 'vitest';
import { startQuorate } from '../quorate.js';
import type { Server } from '../server.js';

const startMs = 60_000;

/** Provides the address of the server under test: CONSUL_HTTP_ADDR if set, or else a member started for the tests. */
export function serverUnderTest(): { readonly address: string } {
  const server = { address: process.env.CONSUL_HTTP_ADDR ?? '' };
  let own: Server | undefined;
  beforeAll(async () => {
    if (server.address !== '') return;
    own = await startQuorate(1);
    server.address = new URL(own.url).host;
  }, startMs);
  afterAll(() => own?.stop());
  return server;
}
