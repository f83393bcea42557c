/** The stage of the scenario for 0.8.0. */
import * as z from 'zod';
import { until } from '../../support/until.js';
import { expectEqual } from '../checks.js';
import { expectContains } from '../difference.js';
import { unrecorded } from './added-in-060.js';
import { enableAuth, runAsRoot, type Steps } from './resume.js';
import type { Session } from './session.js';
import type { Stage } from './stages.js';
import { json } from './write.js';

const WithId = z.object({ id: z.number() });
const WithSecret = z.object({ secret: z.string() });
const Audit = z.object({ entries: z.array(z.unknown()) });

/** Two tokens schedule a change each, and then one of them is revoked. */
async function authorship(session: Session): Promise<void> {
  await session.http('POST /api/v1/roles', { role: 'yard', grants: ['config write yard'] });
  await session.http('POST /api/v1/users', { user: 'cem', roles: ['yard'] });
  for (const name of ['deploy', 'leaked']) {
    const token = WithSecret.parse(await session.http('POST /api/v1/tokens', { user: 'cem', name })).secret;
    const proposal = { namespace: 'yard', changes: [{ key: name, ...json({}) }], at: '+48h' };
    const { id } = WithId.parse(await session.http('POST /api/v1/proposals', proposal, { token }));
    session.values.set(`${name}Token`, token).set(`${name}Proposal`, String(id));
  }
  await session.http('DELETE /api/v1/tokens/cem/leaked', {});
}

/** The third version of each document is a rollback to the first. One document's first version is redacted. */
async function copies(session: Session): Promise<void> {
  for (const key of ['redacted', 'exposed']) {
    const put = (n: number) => session.http(`PUT /api/v1/documents/yard/${key}`, json({ n }));
    // It is above 1, because a namespace has been removed.
    const { version } = z.object({ version: z.number() }).parse(await put(1));
    session.values.set(key, String(version));
    await put(2);
    await session.http(`POST /api/v1/rollback/yard/${key}`, { toVersion: version });
    await put(4);
  }
  await redact(session, 'redacted');
}

async function redact(session: Session, key: string): Promise<void> {
  const version = Number(session.values.get(key));
  const redacted = await session.http(`POST /api/v1/forget/yard/${key}`, { version });
  expectContains(redacted, { copies: [{ key, version: version + 2, redacted: true }] });
}

const paths = ['tokens?user=cem', 'proposals/{deployProposal}', 'proposals/{leakedProposal}', 'history/yard/redacted'];

async function read(session: Session): Promise<void> {
  for (const path of paths) await session.http(`GET /api/v1/${path}`);
}

const steps: Steps = {
  async 'a scheduled change can be resumed, whether or not a restore has held it'(session) {
    const resumed = await session.http('POST /api/v1/proposals/{deployProposal}/resume', {});
    expectContains(resumed, { state: 'WAITING' });
    expectEqual(z.object({ held: z.boolean().default(false) }).parse(resumed).held, false, 'whether it is held');
  },

  async 'revoking a token lists only the change that it scheduled'(session) {
    const items = [{ kind: 'proposal', name: session.fill('{deployProposal}') }];
    expectContains(await session.cli('token revoke deploy --for cem --json'), { remains: { items, complete: true } });
  },

  'a redaction reaches the rollback of a version': (session) => redact(session, 'exposed'),
};

async function rest(session: Session): Promise<void> {
  await enableAuth(session);
  await session.http('GET /api/v1/config/yard/exposed', undefined, { token: '{leakedToken}', status: 401 });
  await runAsRoot(session, 'auth disable --yes --json');
  const audit = await until('the audit log names the revoked token', async () => {
    const { entries } = Audit.parse(await unrecorded(session, 'GET', '/api/v1/audit?tokenName=leaked&refused=true'));
    return entries[0];
  });
  expectContains(audit, { token: 'leaked', revoked: true });
  session.note('the audit entry of a revoked token', audit);

  await session.cli('secrets rotate --session-key --yes --json');
  await session.cli('user delete cem --json');
}

export const stage080: Stage = {
  since: '0.8.0',
  async write(session) {
    for (const write of [authorship, copies]) await write(session);
  },
  read,
  steps,
  rest,
};
