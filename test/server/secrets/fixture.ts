import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { onTestFinished } from 'vitest';
import { silentLog } from '../../../src/base/log.js';
import { connect } from '../../../src/client/index.js';
import type { ApiOptions } from '../../../src/member/api.js';
import { withNewKey } from '../../../src/server/secrets/key-file.js';
import { FakeTerminal } from '../../cli/fake-terminal.js';
import { runCli } from '../../cli/run-cli.js';
import { HttpApi } from '../../support/http-api.js';
import { startApi } from '../api-client.js';
import { AuditFixture } from '../audit/fixture.js';

export const password = 'prod/db/password';
export const secret = { secret: true };

/** Starts a single member with authentication, read auditing, and the master key k1 in its key file. */
export async function startMember({ inUse = true } = {}) {
  const audited = new AuditFixture({ reads: true });
  const { replica, users, audit } = audited;
  Object.assign(replica, { members: replica.members.slice(0, 1) });
  const directory = path.dirname(audited.directory);
  const keyFile = path.join(directory, 'secrets.keys');
  writeFileSync(keyFile, withNewKey('', 'k1'), { mode: 0o600 });
  const rootToken = users.enable().token('root', 'tests', ['admin']);

  /** Starts another API server on the same state, with no unwrapped keys cached. */
  async function serve(file = keyFile, options: Partial<ApiOptions> = {}): Promise<string> {
    const api = await startApi(silentLog, { keyFile: file, audit, ...options }, replica);
    onTestFinished(() => api.stop());
    return `127.0.0.1:${api.server.port}`;
  }

  function callerOf(token: string, endpoints: string) {
    const client = connect({ endpoints, token });
    onTestFinished(() => client.close());
    const command = (line: string, input = '', interactive = false) =>
      runCli(line, {
        endpoints,
        token,
        input,
        typed: [input, input],
        terminal: Object.assign(new FakeTerminal(), { interactive }),
      });
    return { client, config: client.config, http: new HttpApi(endpoints).as(token), command };
  }

  const endpoint = await serve();
  const rootAt = (endpoints: string) => callerOf(rootToken, endpoints);
  const root = rootAt(endpoint);
  const userWith = (...grants: string[]) => {
    const { name, secret: session } = users.with(...grants);
    return { name, ...callerOf(session, endpoint) };
  };
  if (inUse) await root.client.secrets.use('k1');
  return { ...root, audited, replica, users, directory, keyFile, endpoint, serve, rootAt, userWith };
}
