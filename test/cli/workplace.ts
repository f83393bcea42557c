/** Gives each test an empty working directory and an in-process member. */

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach } from 'vitest';
import { type Api, startApi } from '../server/api-client.js';
import { FakeTerminal } from './fake-terminal.js';
import { runCli } from './run-cli.js';

export function workplace() {
  const home = process.cwd();
  let folder: string;
  let api: Api;
  const address = () => `127.0.0.1:${api.server.port}`;
  beforeEach(async () => {
    folder = mkdtempSync(path.join(tmpdir(), 'quorate-'));
    process.chdir(folder);
    api = await startApi(undefined, { clusterName: 'shop' });
    Object.assign(api.replica, { members: [{ ...api.replica.members[0], clientAddress: address() }] });
  });
  afterEach(async () => {
    process.chdir(home);
    await api.stop();
    rmSync(folder, { recursive: true });
  });
  const quorate = (line: string, like: Partial<FakeTerminal> = {}) =>
    runCli(line, {
      endpoints: address(),
      environment: { PATH: process.env.PATH },
      terminal: Object.assign(new FakeTerminal(), like),
    });
  return { quorate, address, api: () => api };
}

export function save(file: string, content: string | Uint8Array): void {
  mkdirSync(path.dirname(file), { recursive: true });
  writeFileSync(file, content);
}
