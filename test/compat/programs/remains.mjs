// @ts-check
// Uses the client's API for what remains after a revocation.
//   node remains.mjs ENDPOINTS NAMESPACE     one line a step: "ok NAME" or "FAIL NAME: WHY"
import assert from 'node:assert/strict';
import { connect } from 'quorate';

const [list = '', namespace = ''] = process.argv.slice(2);
const endpoints = list.split(',');
const quorate = connect({ endpoints, timeoutMs: 60_000 });
const { audit, auth, cluster, config } = quorate;
const user = namespace;

/** @type {Record<string, () => Promise<void>>} */
const steps = {
  async remains() {
    await auth.addUser(user, {});
    const { secret } = await auth.createToken('ci', { user });
    const [token] = await auth.tokens({ user });
    assert.ok(token?.createdAt instanceof Date);
    assert.deepEqual(token.createdBy, { user: '' });
    const asUser = connect({ endpoints, timeoutMs: 60_000, token: secret });
    const { id } = await asUser.config.proposals.propose([{ name: `${namespace}/later`, put: 'x' }], { at: '+48h' }).finally(() => asUser.close());
    await auth.revokeToken('ci', { user });
    /** @type {import('quorate').RemainsSubject[]} */
    const subjects = [{ token: { user, name: 'ci' } }, { password: user }, { access: { users: [user], grants: ['admin'] } }];
    /** @type {import('quorate').Remains} */
    const { items, more, hidden, complete } = await auth.remains(subjects);
    /** @type {import('quorate').RemainingItem | undefined} */
    const item = items[0];
    assert.deepEqual([items.length, item?.kind, item?.name, item?.manual, more, hidden, complete], [1, 'proposal', String(id), false, 0, 0, true]);
    assert.equal((await config.proposals.resume(id)).state, 'WAITING');
    await config.proposals.withdraw(id);
    await assert.rejects(config.proposals.resume(id), { reason: 'PROPOSAL_ENDED' });
    await auth.deleteUser(user);
    assert.deepEqual((await audit.list(endpoints[0] ?? '', { tokenName: 'never used' })).entries, []);
  },
  async sessionKey() {
    await auth.rotateSessionKey();
  },
  async redaction() {
    const name = `${namespace}/app`;
    const { revision, version } = await config.put(name, 'leaked');
    await config.put(name, 'second');
    await config.rollback(name, version);
    await config.put(name, 'fourth');
    const page = await config.listPage(namespace, { revision });
    assert.deepEqual([page.revision, page.documents.map((each) => each.version)], [revision, [version]]);
    /** @type {import('quorate').Redacted} */
    const { copies, unlistedCopies = 0 } = await config.redact(name, version);
    /** @type {import('quorate').ValueCopy} */
    const copy = { namespace, key: 'app', version: version + 2, redacted: true, inUse: false, proposal: 0 };
    assert.deepEqual([copies, unlistedCopies], [[copy], 0]);
    /** @type {import('quorate').CompactOptions} */
    const options = { physical: true };
    assert.equal((await cluster.compact(revision, options)).compactedRevision, revision);
  },
  async types() {
    /** @type {(status: import('quorate').MemberStatus) => (number | undefined)[]} */
    const scarcity = ({ cpu, memory, recentSyncMs }) => [cpu?.waitShare, memory?.limitBytes, recentSyncMs];
    /** @type {(allowed: import('quorate').Allowed) => string[] | undefined} */
    const readers = ({ indirectReaders }) => indirectReaders?.flatMap(({ user, documents }) => [user, ...documents]);
    /** @type {(entry: import('quorate').AuditEntry, page: import('quorate').AuditList) => [true | undefined, number | undefined]} */
    const audited = ({ revoked }, { removedMembers }) => [revoked, removedMembers?.length];
    /** @type {(proposal: import('quorate').Proposal, version: import('quorate').ConfigDocument) => (boolean | undefined)[]} */
    const flags = ({ held }, { first }) => [held, first];
    /** @type {(test: import('quorate/testing').TemporaryCluster) => Promise<void>} */
    const silence = async (test) => {
      await test.resume(await test.pauseLeader());
      await test.pause('n1');
    };
    void [scarcity, readers, audited, flags, silence];
  },
};

let failed = 0;
for (const [name, step] of Object.entries(steps)) {
  try {
    await step();
    console.log(`ok ${name}`);
  } catch (error) {
    failed++;
    console.log(`FAIL ${name}: ${String(error).replaceAll('\n', ' ')}`);
  }
}
await quorate.close({ cause: 'orderly' });
console.log(`end ${failed}`);
