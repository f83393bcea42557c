/** A read that takes several turns of the event loop must not return data written after its caller lost access. */
import { Metadata } from '@grpc/grpc-js';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { configService } from '../../../src/wire/proto/gen/quorate.js';
import { document, publish, put } from '../../core/machine/builders.js';
import { HttpApi } from '../../support/http-api.js';
import { Users } from '../../support/users.js';
import { type Api, startApi } from '../api-client.js';

let api: Api;
let users: Users;
beforeEach(async () => {
  api = await startApi();
  users = new Users(api.replica).enable();
  for (const name of ['a/1', 'a/2', 'b/1', 'b/2']) {
    api.replica.apply(put(name, 'before'));
    api.replica.apply(publish([document(name, 'before')]));
  }
});
afterEach(() => {
  vi.restoreAllMocks();
  return api.stop();
});

const httpAs = (secret: string) => new HttpApi(`127.0.0.1:${api.server.port}`).as(secret);

/** Runs `change` after the first step of the next long read and before its second. */
function betweenSteps(change: () => void): void {
  const { longWork } = api.server.calls;
  vi.spyOn(longWork, 'add').mockImplementationOnce((step) => {
    change();
    longWork.add(step);
  });
}

it('rejects a list whose caller loses their role while it is being read', async () => {
  const { name, secret } = users.with('config read a/*');
  betweenSteps(() => users.change({ action: 'revokeRole', user: name, role: name }));
  const listed = api.client.call(
    configService.list,
    { namespace: 'a' },
    {},
    Metadata.fromHttp2Headers({ token: secret }),
  );
  await expect(listed).rejects.toMatchObject({ reason: 'PERMISSION_DENIED' });
});

it('completes a list if the permission is granted again while the member catches up', async () => {
  const { name, secret } = users.with('config read a/*');
  betweenSteps(() => users.revoke(name, 'config read a/*'));
  const catchUp = vi.spyOn(api.server.calls.authenticator, 'catchUp');
  catchUp.mockImplementationOnce(async () => users.grant(name, 'config read a/*'));
  const { documents } = await httpAs(secret).call('GET /documents', { namespace: 'a' });
  expect(documents).toMatchObject([{ key: '1' }, { key: '2' }]);
  expect(catchUp).toHaveBeenCalledOnce();
});

it('leaves out keys whose grant is revoked while other grants remain', async () => {
  const { name, secret } = users.with('key read a/*', 'key read b/*');
  betweenSteps(() => {
    users.revoke(name, 'key read b/*');
    api.replica.apply(put('b/2', 'after'));
  });
  const { keys } = await httpAs(secret).call('GET /keys', {});
  expect(keys).toMatchObject([{ key: { text: 'a/1' } }, { key: { text: 'a/2' } }]);
});

it('leaves out documents whose grant is revoked while other grants remain', async () => {
  const { name, secret } = users.with('config read a/*', 'config read b/*');
  betweenSteps(() => users.revoke(name, 'config read b/*'));
  const { documents } = await httpAs(secret).call('GET /documents', {});
  expect(documents).toMatchObject([{ namespace: 'a' }, { namespace: 'a' }]);
});
