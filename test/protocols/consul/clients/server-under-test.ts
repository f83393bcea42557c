import { afterAll, beforeAll } from 'vitest';
import { startQuorate } from '../quorate.js';
import type { Server } from '../server.js';

const startMs = 60_000;

/** The server that the clients are tried on, host:port: that of CONSUL_HTTP_ADDR, which Consul's own clients read, or a member that is started for them. */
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
