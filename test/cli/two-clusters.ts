/** Gives each test two in-process members, with a context for each in an empty home directory. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { withNewKey } from '../../src/server/secrets/key-file.js';
import { startApi } from '../server/api-client.js';
import { Users } from '../support/users.js';
import { FakeTerminal } from './fake-terminal.js';
import { runCli } from './run-cli.js';

export async function twoClusters() {
  const home = mkdtempSync(path.join(tmpdir(), 'quorate-'));
  onTestFinished(() => rmSync(home, { recursive: true }));

  async function quorate(line: string, more: Record<string, string> = {}, ...typed: string[]) {
    const terminal = new FakeTerminal();
    const environment = { HOME: home, PATH: process.env.PATH, ...more };
    return { ...(await runCli(line, { environment, typed, terminal })), questions: terminal.questions };
  }
  async function done(line: string, environment?: Record<string, string>): Promise<string> {
    const { code, output, errors } = await quorate(line, environment);
    expect(code, `${line}: ${errors}`).toBe(0);
    return output;
  }
  /** Each cluster has a user of its own name, whose token the other cluster rejects. */
  async function cluster(name: string) {
    const keyFile = path.join(home, `${name}.keys`);
    writeFileSync(keyFile, withNewKey('', 'k1'), { mode: 0o600 });
    const api = await startApi(undefined, { clusterName: `${name}-eu`, keyFile });
    onTestFinished(() => api.stop());
    const address = `127.0.0.1:${api.server.port}`;
    Object.assign(api.replica, { members: [{ ...api.replica.members[0], clientAddress: address }] });
    const users = new Users(api.replica).enable();
    users.change({ action: 'addUser', user: name, roles: ['root'], passwordHash: 'none' });
    const tokenFile = path.join(home, `${name}.token`);
    writeFileSync(tokenFile, users.token(name, 'cli', ['admin']), { mode: 0o600 });
    await done(`context set ${name} --endpoints ${address} --token-file ${tokenFile}`);
    return { api, address, users, tokenFile };
  }
  return { home, quorate, done, staging: await cluster('staging'), prod: await cluster('prod') };
}
