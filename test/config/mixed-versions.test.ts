/** While some members do not know secrets, layers or reviews. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { since } from '../../src/base/levels.js';
import { connect } from '../../src/client/index.js';
import { Call } from '../../src/server/call.js';
import { startApi } from '../server/api-client.js';
import { said } from './ruled-member.js';

async function amongOlderMembers() {
  const api = await startApi();
  api.replica.level = since.users;
  api.replica.advance(0);
  const client = connect({ endpoints: `127.0.0.1:${api.server.port}` });
  // No level will come.
  const patience = vi.spyOn(Call.prototype, 'waitAtMost').mockReturnValue(0);
  onTestFinished(async () => {
    patience.mockRestore();
    await client.close();
    await api.stop();
  });
  return client;
}

it('a grant waits until all members know its verb', async () => {
  const { auth } = await amongOlderMembers();
  for (const verb of ['override', 'approve', 'secrets'])
    expect(await said(auth.addRole('ops', [`config ${verb} prod`]))).toMatch(/^LEVEL_NOT_KNOWN/);
  expect(await said(auth.addRole('ops', ['config write prod']))).toBe('ok');
});
