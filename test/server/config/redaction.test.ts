/** Errors and records quote nothing that the caller may not read. */
import { expect, it } from 'vitest';
import { evidence } from '../../core/machine/release-builders.js';
import { password, startMember } from '../secrets/fixture.js';
import { configMember } from './config-member.js';

const member = configMember();

const [layer, dependent] = ['base/all.json', 'team/app.json'];

async function withDependent(schema: object) {
  const root = await startMember();
  await root.config.put(layer, { a: 'ok' });
  await root.config.put(dependent, { hiddenKey: 'hidden value' }, { layers: [layer] });
  await root.config.schemas.put(dependent, schema);
  return { root, outsider: root.userWith('config write base').config };
}

const everythingIn = (call: Promise<unknown>) =>
  call.then(
    () => 'ok',
    ({ reason, message, metadata }) => `${reason}: ${message} ${JSON.stringify(metadata)}`,
  );

it.each([
  { properties: { a: { enum: ['ok', 'hidden choice'] } } },
  { properties: { a: { pattern: '^(ok|hidden)$' } } },
  { anyOf: [{ properties: { a: { const: 'ok' } } }, { required: ['hiddenName'] }] },
  { $defs: { hiddenRule: { maxLength: 2 } }, properties: { a: { $ref: '#/$defs/hiddenRule' } } },
])("a layer's writer learns nothing about a dependent's schema %j", async (schema) => {
  const { root, outsider } = await withDependent(schema);
  const put = { a: 'wrong' };
  for (const write of [
    () => outsider.put(layer, put),
    () => outsider.check([{ name: layer, put }]),
    () => outsider.release(layer, put, { steps: [{ count: 1 }] }),
    () => outsider.proposals.propose([{ name: layer, put }], { at: '+1h' }),
  ]) {
    const error = await everythingIn(write());
    expect(error).toMatch(/^SCHEMA_MISMATCH: team\/app.json/);
    expect(error).not.toMatch(/hidden|"ok"/);
  }
  expect(await everythingIn(root.config.put(layer, put))).toContain('wrong');
});

it('naming an unreadable layer does not reveal that it is a secret', async () => {
  const { root, outsider } = await withDependent({});
  await root.config.put('team/password', password, { secret: true });
  expect(await everythingIn(outsider.put('base/mine', {}, { layers: ['team/password'] }))).toMatch(
    /^PERMISSION_DENIED/,
  );
});

it("a release's analysis result stops quoting a version once it is redacted", async () => {
  const { api, client } = member;
  const { config } = client();
  await config.put('prod/a', '1');
  const release = await config.release('prod/a', '2', { steps: [{ count: 1, forMs: 60_000 }] });
  const { id } = release;
  const { replica } = api();
  const seen = { namespace: 'prod', id, movedAt: id, round: 0, nextLimit: 0 };
  replica.apply({ kind: 'releaseJudge', ...seen, evidence: evidence({ refused: 1 }) });
  const finding = async () => (await config.releases.get(release)).why;
  expect(await finding()).toContain('too small');
  await config.redact('prod/a', 2);
  expect(await finding()).not.toContain('too small');
});
