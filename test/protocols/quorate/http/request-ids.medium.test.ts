import { expect, it } from 'vitest';
import type { RouteName } from '../../../../src/wire/http/routes.js';
import { configService } from '../../../../src/wire/proto/gen/quorate.js';
import { api, compute, http, replica, withMember } from './member.js';

withMember();

const requestId = 'once';
const value = { text: '1' };
const document = { namespace: 'prod', key: 'a' };
const documentPath = '/documents/{namespace}/{key...}';
const instancePath = '/services/{namespace}/{service}/instances/{id}';
const instance = { ...compute, id: 'c1' };
const endpoint = { address: '127.0.0.1', port: 1 };
const schemaPath = '/schemas/{namespace}/{pattern...}';
const schema = { namespace: 'prod', pattern: 'b*' };
const quota = { scope: 'namespace', name: 'prod' };
const webhook = { name: 'chat', url: 'http://127.0.0.1:1/', events: ['release.started' as const] };

type Write = readonly [route: RouteName, input: object];

const putDocument: Write = [`PUT ${documentPath}`, { ...document, value }];
const setStatus = (status: string): Write => [`PUT ${instancePath}/status`, { ...instance, status }];
const grant = (text: string): Write => ['POST /roles/{role}/grants', { role: 'old', grants: [text] }];
const publish = (change: object): Write => [
  'POST /documents/{namespace}',
  { namespace: 'prod', changes: [{ key: 'a', ...change }] },
];
const pause = (paused: boolean): Write => ['PUT /webhooks/{name}', { name: 'chat', paused }];

const pairs: Record<string, [Write, Write]> = {
  'deletes the document': [putDocument, [`DELETE ${documentPath}`, document]],
  'puts another document': [putDocument, [`PUT ${documentPath}`, { ...document, key: 'b', value }]],
  'creates a schema': [putDocument, [`PUT ${schemaPath}`, { ...schema, text: '{}' }]],
  'deletes the document in a publication': [publish({ value }), publish({ delete: true })],
  'deletes the key': [
    ['PUT /key', { key: 'k', value }],
    ['DELETE /key', { key: 'k' }],
  ],
  'puts another key': [
    ['PUT /key', { key: 'k', value }],
    ['PUT /key', { key: 'l', value }],
  ],
  'deletes the schema': [
    [`PUT ${schemaPath}`, { ...schema, text: '{}' }],
    [`DELETE ${schemaPath}`, schema],
  ],
  'deletes the user': [
    ['POST /users', { user: 'bob' }],
    ['DELETE /users/{user}', { user: 'bob' }],
  ],
  'deletes the role': [
    ['POST /roles', { role: 'new', grants: [] }],
    ['DELETE /roles/{role}', { role: 'new' }],
  ],
  'adds another grant': [grant('config read a'), grant('config read b')],
  'removes the quota': [
    ['PUT /quotas/{scope}', { ...quota, limits: { documents: 9 } }],
    ['DELETE /quotas/{scope}', quota],
  ],
  'deletes the webhook': [
    ['POST /webhooks', { ...webhook, name: 'new' }],
    ['DELETE /webhooks/{name}', { name: 'new' }],
  ],
  'resumes the webhook': [pause(true), pause(false)],
  'registers another instance': [
    [`PUT ${instancePath}`, { ...instance, ...endpoint, id: 'c2' }],
    [`PUT ${instancePath}`, { ...instance, ...endpoint, id: 'c3' }],
  ],
  'sets another status': [setStatus('DOWN'), setStatus('UP')],
};

it.each(Object.entries(pairs))('rejects a request that reuses an ID and %s', async (_, [first, second]) => {
  await http.call(`PUT ${instancePath}`, { ...instance, ...endpoint });
  await http.call('POST /roles', { role: 'old', grants: [] });
  await http.call('POST /webhooks', webhook);
  const send = ([route, input]: Write, id = requestId) => http.call(route, { ...input, requestId: id } as never);
  await send(first);
  const { revision } = replica.machine;
  await expect(send(second)).rejects.toMatchObject({ status: 400, reason: 'REQUEST_ID_REUSED' });
  await send(first);
  expect(replica.machine.revision).toBe(revision);
  await send(second, 'another');
});

it('recognizes a retry that comes through gRPC, with another comment', async () => {
  const { version } = await http.call(`PUT ${documentPath}`, { ...document, value, requestId });
  const retry = { ...document, value: Buffer.from('1'), comment: 'second attempt', requestId };
  expect(await api.client.call(configService.put, retry)).toMatchObject({ version });
  expect(await api.client.failure(configService.delete, { ...document, requestId })).toMatchObject({
    reason: 'REQUEST_ID_REUSED',
  });
});
